/* Queries on the steps of a job_status. */
#include "sched/shared/api/job_steps.h"

#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/shared/job/parallel_steps.h"

/* `result` is the step's recorded one. */
static struct step_result latest_attempt(const struct job_status *status, uint32_t step,
					 struct step_result result)
{
	bool current = step == status->step && !id_is_none(status->worker) &&
		       (job_state_is_assigned(status->state) || status->step_count == 1);
	struct parallel_step parallel;

	if (parallel_steps_find(status->parallel_steps, step, &parallel)) {
		if (job_state_is_assigned(parallel.state) && parallel.attempt > result.attempt)
			result = (struct step_result){.worker = parallel.worker,
						      .attempt = parallel.attempt};
		return result;
	}
	if (current && status->attempt > result.attempt)
		result = (struct step_result){.worker = status->worker, .attempt = status->attempt};
	return result;
}

struct step_result job_status_last_attempt(const struct job_status *status, uint32_t step)
{
	return latest_attempt(status, step, step_results_at(status->step_results, step));
}

uint32_t job_status_last_attempts(const struct job_status *status,
				  struct step_result out[STEPS_MAX])
{
	const uint32_t recorded_count = step_results_list(status->step_results, out);
	const uint32_t count = MIN(status->step_count, STEPS_MAX);

	for (uint32_t step = 0; step < count; step++)
		out[step] = latest_attempt(
			status, step, step < recorded_count ? out[step] : (struct step_result){0});
	return count;
}

bool job_status_parallel_step_is_active(const struct job_status *status, uint32_t step)
{
	struct parallel_step parallel;

	return parallel_steps_find(status->parallel_steps, step, &parallel) &&
	       !job_state_is_ended(parallel.state);
}

uint32_t job_status_last_started_step(const struct job_status *status)
{
	uint32_t step = status->step < status->step_count ? status->step : 0;

	while (step > 0 && job_status_last_attempt(status, step).attempt == 0)
		step--;
	return step;
}

bool job_status_find_step(const struct job_status *status, const char *text, uint32_t *step)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t number;

	for (uint32_t i = 0; i < status->step_count; i++) {
		if (strcmp(job_status_step_name(status, i, name), text) == 0) {
			*step = i;
			return true;
		}
	}
	if (text_to_u32(text, &number) != OK || number == 0 || number > status->step_count)
		return false;
	*step = number - 1;
	return true;
}
