/* Job records without an end reason, and without the state in which an archived job had ended.
 *
 * Releases 0.1.0 to 0.5.0 wrote them, and 0.6.0 did below level 9. Only the sentence in `reason` has
 * those facts. Today's records omit the two fields too, but only if this module derives the same values. */
#pragma once

#include "sched/shared/job/job.h"

/* Set `end_reason` and `archived_state` of a decoded record, unless it has known values. */
void old_job_reasons_complete(struct job *job);
/* The reason of a record that has this text and states none. */
enum end_reason old_job_reason_from_text(const char *text);
