/* Questions about a job and its steps, for the state machine in job.c and the rules that it uses. */
#include <stdio.h>

#include "sched/shared/job/job.h"

bool job_is_array(const struct job *job)
{
	return job->spec.array.step > 0;
}

bool job_is_element(const struct job *job)
{
	return !id_is_none(job->array_id);
}

bool job_succeeded(const struct job *job)
{
	return job->state == JOB_EXECUTED ||
	       (job->state == JOB_DONE && !job->archived_unsuccessful);
}

enum job_state job_final_state(const struct job *job)
{
	return job->archived_unsuccessful ? job->archived_state : job->state;
}

bool job_has_shared_workdir(const struct job *job)
{
	return job_spec_step_count(&job->spec) > 1;
}

const char *job_step_label(const struct job *job, uint32_t step, char out[STEP_LABEL_MAX])
{
	struct job_step definition = job_spec_step(&job->spec, step);

	if (definition.name[0])
		snprintf(out, STEP_LABEL_MAX, "%s", definition.name);
	else
		snprintf(out, STEP_LABEL_MAX, "%u", step + 1);
	return out;
}

static bool has_own_constraints(const struct job *job, uint32_t step)
{
	return job->spec.steps.len > 0 && job_spec_step(&job->spec, step).constraints.len > 1;
}

bool job_step_has_own_placement(const struct job *job, uint32_t step)
{
	return job_spec_is_gang(&job->spec) || has_own_constraints(job, step);
}

const char *job_step_group(const struct job *job, uint32_t step)
{
	return has_own_constraints(job, step) ? "" : job->spec.group;
}

struct bytes job_step_constraints(const struct job *job, uint32_t step)
{
	return has_own_constraints(job, step) ? job_spec_step(&job->spec, step).constraints
					      : job->spec.constraints;
}

uint32_t job_next_step(const struct job *job, uint32_t from_step)
{
	uint32_t count = job_spec_step_count(&job->spec);

	while (from_step < count &&
	       step_results_at(job->step_results, from_step).state == STEP_SKIPPED)
		from_step++;
	return from_step;
}

bool job_workdir_exists(const struct job *job)
{
	uint32_t count = job->step_results.len > 0 ? job_spec_step_count(&job->spec) : 0;

	for (uint32_t i = 0; i < count; i++) {
		struct step_result result = step_results_at(job->step_results, i);

		if (result.state != STEP_PENDING && result.attempt >= job->workdir_attempt &&
		    id_equal(result.worker, job->workdir_worker))
			return true;
	}
	return false;
}
