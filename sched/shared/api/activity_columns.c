/* The listing of what ran, runs and is planned on each worker. */
#include "sched/shared/api/activity_columns.h"

const char *const activity_state_names[] = {"reserved", "running", "ended", NULL};

const struct column activity_columns[] = {ACTIVITY_COLUMNS(COLUMN_ENTRY)};
const struct column_view activity_view = {VIEW_OF(activity_columns)};
