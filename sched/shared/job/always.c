/* The backoff of always.h. */
#include "sched/shared/job/always.h"

#include "core/base/backoff.h"
#include "core/base/minmax.h"
#include "sched/shared/job/job.h"

void always_count_end(struct job *job, uint64_t ran_us)
{
	if (ran_us >= ALWAYS_STEADY_US)
		job->failed_tries = 0;
	else if (job->failed_tries < UINT32_MAX)
		job->failed_tries++;
}

uint64_t always_delay_us(const struct job *job)
{
	const uint32_t backoff_ms = job_spec_step(&job->spec, 0).backoff_ms;
	const uint32_t first_ms = backoff_ms > 0 ? backoff_ms : STEP_BACKOFF_MS;
	const uint32_t max_ms = (uint32_t)max_u64(first_ms, ALWAYS_DELAY_MAX_MS);

	if (job->failed_tries < 2)
		return 0;
	return backoff_nth(first_ms, job->failed_tries - 2, max_ms) * UINT64_C(1000);
}
