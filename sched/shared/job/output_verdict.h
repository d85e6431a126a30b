/* Decides whether a job whose commands have all succeeded has left its results.
 *
 * It looks at the archives that a download would get (records/result_sources.h). Each required
 * download pattern must match in at least one of them, and none may be incomplete. Some attempt must
 * also have written a match, because the upload or the job's directory may have had an old one. */
#pragma once

#include "sched/shared/job/arrays/lines.h"
#include "sched/shared/job/job.h"

/* The largest job_spec_size() whose record has room for the gaps of all steps. It exceeds what is
 * admitted, because an element also has WITAN_LINE, WITAN_ARRAY and WITAN_INDEX. */
#define ELEMENT_SIZE_MAX (JOB_SIZE_MAX + LINE_LENGTH_MAX + 256u)

/* Call for each attempt that has ended. */
void output_verdict_add_attempt(struct job *job, struct output_gaps gaps, bool has_succeeded);
/* Call when all steps or tasks are to run again. */
void output_verdict_start_over(struct job *job);
/* Returns false, with the job's reason, if it has to fail. */
bool output_verdict_is_whole(const struct job *job, char reason[JOB_REASON_MAX]);
