/* The order in which a job's attempts are read. */
#include "sched/api/output_attempts.h"

#include <sys/param.h>

#include "sched/api/column_reader.h"
#include "sched/api/usage.h"
#include "sched/job/parallel_steps.h"

static uint32_t last_attempt(const struct output_attempts *a, uint32_t step)
{
	return job_status_last_attempt(a->status, step).attempt;
}

static uint32_t highest_attempt(const struct output_attempts *a)
{
	uint32_t highest = a->status->attempt;

	for (uint32_t step = 0; step < a->status->step_count; step++)
		highest = MAX(highest, last_attempt(a, step));
	return highest;
}

static bool has_one_step(const struct output_attempts *a)
{
	return a->selection->step[0] != '\0' || a->status->step_count == 1;
}

static bool starts_at_last_step(const struct output_attempts *a)
{
	return a->selection->tail && !a->status->is_gang;
}

enum output_refusal output_attempts_init(struct output_attempts *a,
					 const struct output_selection *selection,
					 const struct job_status *status)
{
	uint32_t step = 0;

	*a = (struct output_attempts){
		.selection = selection, .status = status, .at = selection->resume};
	a->highest_attempt = highest_attempt(a);
	if (a->at.attempt > 0 && a->at.step >= status->step_count)
		return OUTPUT_NO_SUCH_POSITION;
	if (selection->attempt > highest_attempt(a))
		return OUTPUT_NO_SUCH_ATTEMPT;
	if (selection->attempt == 0 && starts_at_last_step(a))
		step = job_status_last_started_step(status);
	if (selection->step[0] && !job_status_find_step(status, selection->step, &step))
		return OUTPUT_NO_SUCH_STEP;
	if (a->at.attempt == 0)
		a->at.step = step;
	return OUTPUT_ACCEPTED;
}

/* --- one attempt --- */

static bool ran_in_selected_attempt(const struct output_attempts *a, uint32_t step)
{
	return a->status->is_gang || a->ran_in_attempt[step] ||
	       last_attempt(a, step) == a->selection->attempt;
}

/* Whether the selected attempt can still go on to another step. */
static bool selected_attempt_continues(const struct output_attempts *a)
{
	return job_state_is_assigned(a->status->state) && a->status->parallel_steps.len == 0 &&
	       a->status->attempt == a->selection->attempt;
}

bool output_attempts_needs_history(const struct output_attempts *a)
{
	if (a->selection->attempt == 0 || a->has_history || has_one_step(a) || a->status->is_gang)
		return false;
	if (a->selection->attempt < highest_attempt(a))
		return true;
	/* Even the latest attempt leaves the status while its step waits to run again. */
	return !selected_attempt_continues(a) && !job_status_succeeded(a->status);
}

/* An attempt that has left the history most likely ran the step whose last attempt is next. */
static uint32_t guess_step(const struct output_attempts *a)
{
	uint32_t guess = MIN(a->status->step, a->status->step_count - 1);
	uint32_t nearest = UINT32_MAX;

	for (uint32_t step = 0; step < a->status->step_count; step++) {
		const uint32_t last = last_attempt(a, step);

		if (last >= a->selection->attempt && last < nearest) {
			nearest = last;
			guess = step;
		}
	}
	return guess;
}

void output_attempts_add_history(struct output_attempts *a, struct bytes listing)
{
	AUTO_TABLE table = {0};
	bool is_listed = false;
	const uint32_t rows = table_decode(listing, &table) == OK ? table.row_count : 0;

	for (uint32_t row = 0; row < rows; row++) {
		const uint64_t attempt =
			column_read(&table, row, &attempt_columns[ATTEMPT_COLUMN_NUMBER]).number;
		const uint64_t step =
			column_read(&table, row, &attempt_columns[ATTEMPT_COLUMN_STEP]).number;

		if (attempt != a->selection->attempt || step == 0 || step > STEPS_MAX)
			continue;
		a->ran_in_attempt[step - 1] = true;
		is_listed = true;
	}
	a->has_history = true;
	if (!is_listed)
		a->ran_in_attempt[guess_step(a)] = true;
}

static bool find_step_of_attempt(const struct output_attempts *a, uint32_t *out)
{
	const bool is_first = a->at.attempt == 0;
	bool found = false;

	*out = a->at.step;
	if (has_one_step(a))
		return is_first;
	for (uint32_t step = is_first ? 0 : a->at.step + 1; step < a->status->step_count; step++) {
		if (!ran_in_selected_attempt(a, step))
			continue;
		*out = step;
		found = true;
		if (!is_first || !starts_at_last_step(a))
			break;
	}
	return found;
}

/* --- the last attempts --- */

/* The step from which to look for an unread attempt. It is an earlier one if the job restarted. */
static uint32_t first_candidate(const struct output_attempts *a)
{
	const struct job_status *status = a->status;
	struct parallel_step parallel;

	if (has_one_step(a) || a->at.attempt == 0)
		return a->at.step;
	if (status->is_gang)
		return last_attempt(a, 0) > a->at.attempt ? 0 : a->at.step;
	/* The job may have started over, and caught up again, since the reader last looked. */
	for (uint32_t step = 0; step < a->at.step; step++)
		if (last_attempt(a, step) > a->highest_attempt)
			return step;
	if (job_state_is_ended(status->state) ||
	    parallel_steps_find(status->parallel_steps, a->at.step, &parallel))
		return a->at.step;
	return MIN(status->step, a->at.step);
}

static bool find_unread_step(const struct output_attempts *a, uint32_t *out)
{
	const bool waits = a->selection->follow && !job_state_is_ended(a->status->state);

	for (uint32_t step = first_candidate(a); step < a->status->step_count; step++) {
		if (last_attempt(a, step) > (step > a->at.step ? 0 : a->at.attempt)) {
			*out = step;
			return true;
		}
		/* A parallel step can still start or be retried, so do not go past it. */
		if (has_one_step(a) ||
		    (waits && job_status_parallel_step_is_active(a->status, step)))
			return false;
	}
	return false;
}

bool output_attempts_advance(struct output_attempts *a)
{
	const uint32_t selected = a->selection->attempt;
	uint32_t step;

	if (selected > 0 ? !find_step_of_attempt(a, &step) : !find_unread_step(a, &step))
		return false;
	a->at = (struct output_position){
		.step = step, .attempt = selected > 0 ? selected : last_attempt(a, step)};
	a->highest_attempt = highest_attempt(a);
	return true;
}

bool output_attempts_expects_more(const struct output_attempts *a)
{
	const struct job_status *status = a->status;

	if (!a->selection->follow || job_state_is_ended(status->state))
		return false;
	if (a->selection->attempt == 0)
		return true;
	return !has_one_step(a) && selected_attempt_continues(a);
}

bool output_attempts_is_live(const struct output_attempts *a)
{
	const struct step_result last = job_status_last_attempt(a->status, a->at.step);

	return last.attempt == a->at.attempt && last.state == STEP_PENDING &&
	       !job_state_is_ended(a->status->state) &&
	       (job_state_is_assigned(a->status->state) ||
		job_status_parallel_step_is_active(a->status, a->at.step));
}

bool output_attempts_is_superseded(const struct output_attempts *a)
{
	return last_attempt(a, a->at.step) != a->at.attempt;
}
