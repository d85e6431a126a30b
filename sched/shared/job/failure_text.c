/* Describes the end of an unsuccessful job. */
#include "sched/shared/job/failure_text.h"

#include <stdio.h>
#include <string.h>

#include "core/base/signal_name.h"
#include "core/base/text.h"
#include "sched/shared/job/records/step_results.h"

uint32_t job_failure_step(const struct job_failure *failure)
{
	if (failure->step_count == 1)
		return failure->step_count;
	for (uint32_t i = 0; i < failure->step_count; i++) {
		const struct step_result result = step_results_at(failure->step_results, i);

		/* The other tasks of a multi-node job fail too, because they are stopped. */
		if (result.state == STEP_FAILED &&
		    (!failure->is_gang || result.exit_code == failure->exit_code))
			return i;
	}
	return failure->step_count;
}

struct failure_text job_failure_text(const struct job_failure *failure, const char *step_name)
{
	struct failure_text text = {""};

	if (failure->reason[0]) {
		snprintf(text.s, sizeof(text.s), "%s", failure->reason);
		return text;
	}
	const uint32_t step = job_failure_step(failure);
	const bool has_step = step < failure->step_count;
	const int32_t code = has_step ? step_results_at(failure->step_results, step).exit_code
				      : failure->exit_code;
	/* Of several parallel steps that failed, the job has the signal of only one. */
	const int32_t signal = code == failure->exit_code ? failure->signal : 0;

	if (has_step && failure->is_gang)
		snprintf(text.s, sizeof(text.s), "task %u ended with code %d", step, code);
	else if (has_step)
		snprintf(text.s, sizeof(text.s), "step %u%s%s ended with code %d", step + 1,
			 step_name[0] ? ", " : "", step_name, code);
	else if (signal > 0)
		snprintf(text.s, sizeof(text.s), "killed by signal %d", signal);
	else if (code > 0)
		snprintf(text.s, sizeof(text.s), "exit code %d", code);
	else
		snprintf(text.s, sizeof(text.s), "ended without an exit code");
	if (signal > 0 && signal_abbreviation(signal))
		text_append(text.s, sizeof(text.s), " (SIG%s)", signal_abbreviation(signal));
	return text;
}

struct failure_text job_shown_reason(const struct job *job)
{
	struct failure_text text;

	if (!job_state_is_ended(job->state) || job_succeeded(job)) {
		memcpy(text.s, job->reason, sizeof(text.s));
		return text;
	}
	const struct job_failure failure = {.reason = job->reason,
					    .exit_code = job->exit_code,
					    .signal = job->signal,
					    .step_count = job_spec_step_count(&job->spec),
					    .is_gang = job_spec_is_gang(&job->spec),
					    .step_results = job->step_results};
	const uint32_t step = job_failure_step(&failure);

	if (step == failure.step_count)
		return job_failure_text(&failure, "");
	return job_failure_text(&failure, job_spec_step(&job->spec, step).name);
}
