/* Decides whether a job whose commands have all succeeded has left its results.
 *
 * It looks at the archives that a download would get (records/result_sources.h). Each required
 * download pattern must match in at least one of them, and none may be incomplete. */
#pragma once

#include "sched/job/job.h"

/* Returns false, with the job's reason, if it has to fail. */
bool output_verdict_is_whole(const struct job *job, char reason[JOB_REASON_MAX]);
