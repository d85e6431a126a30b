/* Lists the attempts that hold a job's output. */
#include "sched/shared/job/records/output_sources.h"

#include "core/proto/rpc.h"

/* A job that was cancelled or aborted, or that witan has failed, may lack the report with its sizes. */
static bool record_has_all(const struct job *job)
{
	const bool is_reported = job_succeeded(job) ||
				 (job->state == JOB_FAILED && job->exit_code != EXIT_RUN_FAILED);

	return is_reported && job->out_size <= job->out_tail.len &&
	       job->err_size <= job->err_tail.len;
}

static uint32_t list_only_step(const struct job *job, struct result_source *out)
{
	if (id_is_none(job->worker) || job_state_is_assigned(job->state) || record_has_all(job))
		return 0;
	*out = (struct result_source){.attempt = attempt_output(job_attempt(job)),
				      .worker = job->worker};
	return 1;
}

uint32_t output_sources_list(const struct job *job, struct result_source out[STEPS_MAX])
{
	const uint32_t step_count = job_spec_step_count(&job->spec);
	uint32_t count = 0;

	if (job_is_array(job))
		return 0;
	if (step_count == 1)
		return list_only_step(job, out);
	for (uint32_t step = 0; step < step_count; step++) {
		const struct step_result result = step_results_at(job->step_results, step);
		const struct attempt attempt = {job->id, step, result.attempt};

		if (!id_is_none(result.worker) && result.out_size + result.err_size > 0)
			out[count++] = (struct result_source){.attempt = attempt_output(attempt),
							      .worker = result.worker};
	}
	return count;
}

bool output_sources_include(const struct job *job, struct attempt attempt, struct id worker)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = output_sources_list(job, sources); i-- > 0;)
		if (attempt_equal(sources[i].attempt, attempt))
			return id_equal(sources[i].worker, worker);
	return false;
}
