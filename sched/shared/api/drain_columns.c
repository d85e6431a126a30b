/* The listing of drains. */
#include "sched/shared/api/drain_columns.h"

const struct column drain_columns[] = {DRAIN_COLUMNS(COLUMN_ENTRY)};
const struct column_view drain_view = {VIEW_OF(drain_columns)};
