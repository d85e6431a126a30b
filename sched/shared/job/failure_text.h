/* Says how an unsuccessful job ended, for people.
 *
 * A command that ends by itself leaves no reason in the job's record or in its job_status, and
 * nodes and clients of every version rely on that. So the text is derived where it is shown. */
#pragma once

#include "sched/shared/job/job.h"

struct job_failure {
	const char *reason; /* as stored */
	int32_t exit_code, signal;
	uint32_t step_count;
	bool is_gang;
	struct bytes step_results;
};

struct failure_text {
	char s[JOB_REASON_MAX];
};

/* The step or task that failed the job, or step_count if there is none to name. */
uint32_t job_failure_step(const struct job_failure *failure);
/* Never empty. `step_name` is that of job_failure_step(), or "". */
struct failure_text job_failure_text(const struct job_failure *failure, const char *step_name);
/* The job's reason as users see it. It is never empty for a job that has ended without success. */
struct failure_text job_shown_reason(const struct job *job);
