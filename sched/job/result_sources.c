/* Lists the attempts that hold a job's result files. */
#include "sched/job/result_sources.h"

#include "sched/job/attempt_history.h"

/* Every step saves the results, so of those that share a directory only the last to end counts. */
static uint32_t last_shared_step(const struct job *job, uint32_t count)
{
	uint32_t last = count, block_end = 0;
	uint64_t ended_us = 0;

	for (uint32_t i = 0; i < count; i++) {
		const struct step_result result = step_results_at(job->step_results, i);

		if (id_is_none(result.worker) || job_step_has_own_placement(job, i) ||
		    (i < block_end && result.ended_us < ended_us))
			continue;
		last = i;
		ended_us = result.ended_us;
		block_end = job_spec_block_end(&job->spec, i);
	}
	return last;
}

/* Returns `count` if the step has no source. */
static uint32_t find_step(const struct result_source *sources, uint32_t count, uint32_t step)
{
	uint32_t i = 0;

	while (i < count && sources[i].attempt.step != step)
		i++;
	return i;
}

/* A lost attempt leaves no step result. Without it, the files of the earlier steps or of the other
 * tasks would pass for complete. */
static uint32_t add_lost_attempts(const struct job *job, struct result_source *out, uint32_t found)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const uint32_t block_end = job_spec_block_end(&job->spec, job->step);
	bool is_seen[STEPS_MAX] = {false};

	for (uint32_t i = attempt_history_list(job->history, attempts); i-- > 0;) {
		const struct past_attempt *past = &attempts[i];

		if (past->step < job->step || past->step >= block_end || is_seen[past->step])
			continue;
		is_seen[past->step] = true;
		if (past->cause != ATTEMPT_LOST ||
		    step_results_at(job->step_results, past->step).attempt >= past->number)
			continue;
		const uint32_t position = find_step(out, found, past->step);

		out[position] =
			(struct result_source){.attempt = {job->id, past->step, past->number},
					       .worker = past->worker,
					       .index = job->array_index};
		if (position == found)
			found++;
	}
	return found;
}

uint32_t result_sources_list(const struct job *job, struct result_source out[STEPS_MAX])
{
	const uint32_t count = job_spec_step_count(&job->spec);
	uint32_t found = 0;

	if (count == 1) {
		if (!id_is_none(job->worker))
			out[found++] = (struct result_source){{job->id, 0, job->attempt},
							      job->worker,
							      job_succeeded(job),
							      job->array_index,
							      id_none};
		return found;
	}
	for (uint32_t i = 0, shared = last_shared_step(job, count); i < count; i++) {
		const struct step_result result = step_results_at(job->step_results, i);

		if (i == shared ||
		    (!id_is_none(result.worker) && job_step_has_own_placement(job, i)))
			out[found++] = (struct result_source){{job->id, i, result.attempt},
							      result.worker,
							      result.state == STEP_SUCCEEDED,
							      job->array_index,
							      id_none};
	}
	return job_succeeded(job) ? found : add_lost_attempts(job, out, found);
}
