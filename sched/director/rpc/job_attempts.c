/* The getter of the attempt columns. */
#include "sched/director/rpc/job_attempts.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/parallel_steps.h"

#define NOTE_PREFIX "but the job failed: "

struct attempt_row {
	const struct director *d;
	struct past_attempt attempt; /* ended_us is 0 while it runs */
	const char *missing_output;  /* the job's reason, if it failed after this success */
};

static struct listing_cell note_cell(struct buffer *scratch, const struct attempt_row *row)
{
	char note[JOB_REASON_MAX + sizeof(NOTE_PREFIX)];

	if (!row->missing_output)
		return cell_nil();
	snprintf(note, sizeof(note), NOTE_PREFIX "%s", row->missing_output);
	return cell_text(scratch, note);
}

static struct listing_cell attempt_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct attempt_row *row = data;
	const struct past_attempt *attempt = &row->attempt;
	const bool has_ended = attempt->ended_us != 0;

	switch ((enum attempt_column)column) {
	case ATTEMPT_COLUMN_NUMBER:
		return cell_number(attempt->number);
	case ATTEMPT_COLUMN_STEP:
		return cell_number(attempt->step + 1);
	case ATTEMPT_COLUMN_WORKER:
		return job_rows_worker(scratch, row->d, attempt->worker);
	case ATTEMPT_COLUMN_STARTED:
		return cell_time(attempt->started_us);
	case ATTEMPT_COLUMN_ENDED:
		return cell_time(attempt->ended_us);
	case ATTEMPT_COLUMN_DURATION:
		return cell_if(has_ended, cell_duration(attempt->started_us, attempt->ended_us));
	case ATTEMPT_COLUMN_CAUSE:
		return cell_if(has_ended, cell_text(scratch, attempt_cause_names[attempt->cause]));
	case ATTEMPT_COLUMN_EXIT_CODE:
		return cell_if(has_ended && attempt->exit_code >= 0,
			       cell_number((uint64_t)attempt->exit_code));
	case ATTEMPT_COLUMN_WORKER_ID:
		return cell_id(scratch, attempt->worker);
	case ATTEMPT_COLUMN_NOTE:
		return note_cell(scratch, row);
	}
	return cell_nil();
}

/* The job's latest attempt, or that of the parallel step that `job` is a view of. */
static struct past_attempt latest_attempt(const struct job *job, uint64_t started_us)
{
	return (struct past_attempt){.number = job->attempt,
				     .step = job->step,
				     .worker = job->worker,
				     .started_us = started_us ? started_us : job->assigned_us};
}

uint32_t job_attempts_ended(const struct job *job, struct past_attempt out[ATTEMPT_HISTORY_MAX])
{
	const uint32_t count = attempt_history_list(job->history, out);

	if (count > 0 || !job_succeeded(job) || job->started_us == 0)
		return count;
	out[0] = latest_attempt(job, job->started_us);
	out[0].ended_us = job_ended_us(job);
	return 1;
}

/* A result has only an exit code, so the cause of a failure is taken from the job. */
static enum attempt_cause cause_of_result(const struct job *job, const struct step_result *result)
{
	const enum end_cause cause = job_end_cause(job);

	if (result->state == STEP_SUCCEEDED)
		return ATTEMPT_SUCCEEDED;
	if (job_spec_is_gang(&job->spec) && cause != END_CAUSE_CANCELLED &&
	    result->exit_code != job->exit_code)
		return ATTEMPT_ABORTED; /* because another task failed */
	/* The job may have gone on, after a retry or by skipping the step. */
	if (cause == END_CAUSE_SUCCEEDED || cause == END_CAUSE_NONE)
		return ATTEMPT_EXIT_CODE;
	return cause_of_job_end(cause);
}

static bool history_has(const struct past_attempt history[ATTEMPT_HISTORY_MAX], uint32_t step,
			uint32_t number)
{
	for (uint32_t i = 0; i < ATTEMPT_HISTORY_MAX; i++)
		if (history[i].step == step && history[i].number == number)
			return true;
	return false;
}

uint32_t job_attempts_dropped(const struct job *job,
			      const struct past_attempt history[ATTEMPT_HISTORY_MAX],
			      struct past_attempt out[STEPS_MAX])
{
	struct step_result results[STEPS_MAX];
	const uint32_t result_count = step_results_list(job->step_results, results);
	uint64_t last_end_us = 0;
	uint32_t count = 0;

	for (uint32_t i = 0; i < ATTEMPT_HISTORY_MAX; i++)
		last_end_us = max_u64(last_end_us, history[i].ended_us);
	for (uint32_t step = 0; step < result_count; step++) {
		const struct step_result *result = &results[step];
		/* The times of a result are by its worker's clock, which may be ahead. */
		const uint64_t ended_us = min_u64(result->ended_us, last_end_us);
		const uint64_t duration_us = result->ended_us - result->started_us;

		if (result->started_us == 0 || duration_us >= ended_us ||
		    history_has(history, step, result->attempt))
			continue;
		out[count++] = (struct past_attempt){.number = result->attempt,
						     .step = step,
						     .worker = result->worker,
						     .started_us = ended_us - duration_us,
						     .ended_us = ended_us,
						     .cause = cause_of_result(job, result),
						     .exit_code = result->exit_code};
	}
	return count;
}

bool job_attempts_running(const struct job_entry *entry, const struct job *job,
			  struct past_attempt *out)
{
	const bool has_parallel_steps = !entry->parent && entry->next_step;
	struct job step = *job;

	if (has_parallel_steps || entry->delivery == DELIVERY_PREASSIGNED ||
	    (entry->parent && !parallel_select_step(&step, entry->step)) ||
	    !job_state_is_assigned(step.state))
		return false;
	*out = latest_attempt(&step, entry->worker ? entry->started_us : 0);
	return true;
}

void job_attempts_listing(const struct director *d, const struct rpc_request *request,
			  const struct job_entry *entry, const struct job *job,
			  struct listing_builder *listing)
{
	struct past_attempt past[ATTEMPT_HISTORY_MAX];
	const uint32_t count = job_attempts_ended(job, past);
	struct attempt_row running = {.d = d};

	listing_init_view(listing, &attempt_view, request, FRAME_MAX / 2);
	for (uint32_t i = 0; i < count; i++) {
		struct attempt_row row = {.d = d, .attempt = past[i]};

		if (i + 1 == count && past[i].cause == ATTEMPT_SUCCEEDED &&
		    job->end_reason == END_REASON_MISSING_OUTPUT)
			row.missing_output = job->reason;
		listing_add_row(listing, attempt_cell, &row);
	}
	for (; entry; entry = entry->next_step)
		if (job_attempts_running(entry, job, &running.attempt))
			listing_add_row(listing, attempt_cell, &running);
}
