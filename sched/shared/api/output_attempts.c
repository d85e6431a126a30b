/* The order in which a job's attempts are read. */
#include "sched/shared/api/output_attempts.h"

#include <stdio.h>
#include <sys/param.h>

#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"

static uint32_t reported_attempt(const struct output_attempts *a, uint32_t step)
{
	return job_status_last_attempt(a->status, step).attempt;
}

static uint32_t block_end(const struct job_status *status)
{
	return MAX(status->block_end, status->step + 1);
}

/* Once a job with several steps has ended, its status may name only the attempts that have a result. */
static bool may_lack_attempt(const struct output_attempts *a)
{
	const struct job_status *status = a->status;

	if (status->step_count == 1 || status->is_gang || !job_state_is_ended(status->state) ||
	    job_status_succeeded(status) || status->attempt == 0)
		return false;
	return status->block_end > 0 || job_status_lacks_output(status) ||
	       reported_attempt(a, status->step) < status->attempt;
}

/* A parallel step can end without a report while its job goes on. */
static struct unreported_attempt find_in_block(const struct output_attempts *a, uint32_t step)
{
	struct parallel_step parallel;

	if (a->status->is_gang || !parallel_steps_find(a->status->parallel_steps, step, &parallel))
		return (struct unreported_attempt){0};
	if (!job_state_is_ended(parallel.state) || id_is_none(parallel.worker) ||
	    parallel.attempt <= reported_attempt(a, step))
		return (struct unreported_attempt){0};
	return (struct unreported_attempt){parallel.attempt, parallel.worker};
}

/* A reader that is at the job's last attempt needs no history to know of it. */
static struct unreported_attempt find_unreported(const struct output_attempts *a, uint32_t step)
{
	const struct job_status *status = a->status;

	if (step >= STEPS_MAX)
		return (struct unreported_attempt){0};
	if (a->unreported[step].number > 0)
		return a->unreported[step];
	if (step == a->at.step && step == status->step && a->at.attempt == status->attempt &&
	    reported_attempt(a, step) < status->attempt && may_lack_attempt(a))
		return (struct unreported_attempt){status->attempt, status->worker};
	return find_in_block(a, step);
}

static uint32_t last_attempt(const struct output_attempts *a, uint32_t step)
{
	return MAX(reported_attempt(a, step), find_unreported(a, step).number);
}

/* last_attempt() for all steps. That decodes the earlier steps' results in each call. */
static uint32_t list_last_attempts(const struct output_attempts *a, uint32_t out[STEPS_MAX])
{
	struct step_result reported[STEPS_MAX];
	const uint32_t count = job_status_last_attempts(a->status, reported);

	for (uint32_t step = 0; step < count; step++) {
		const uint32_t unreported = find_unreported(a, step).number;

		out[step] = MAX(reported[step].attempt, unreported);
	}
	return count;
}

/* The highest among the last attempts of the steps before `end`. */
static uint32_t last_attempt_before(const struct output_attempts *a, uint32_t end)
{
	uint32_t last[STEPS_MAX], highest = 0;
	const uint32_t count = list_last_attempts(a, last);

	for (uint32_t step = 0; step < MIN(end, count); step++)
		highest = MAX(highest, last[step]);
	return highest;
}

static uint32_t highest_attempt(const struct output_attempts *a)
{
	const uint32_t of_steps = last_attempt_before(a, a->status->step_count);

	return MAX(a->status->attempt, of_steps);
}

static bool has_one_step(const struct output_attempts *a)
{
	return a->selection->step[0] != '\0' || a->status->step_count == 1;
}

static bool starts_at_last_step(const struct output_attempts *a)
{
	return a->selection->tail && !a->status->is_gang && !a->is_rewound;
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
	if (a->selection->attempt == 0)
		return !a->has_history && may_lack_attempt(a);
	if (a->has_history || has_one_step(a) || a->status->is_gang)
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

static uint64_t read_number(const struct table *history, uint32_t row, enum attempt_column column)
{
	return column_read(history, row, &attempt_columns[column]).number;
}

/* id_none if the history does not tell. */
static struct id read_worker(const struct table *history, uint32_t row)
{
	const struct bytes text =
		column_read(history, row, &attempt_columns[ATTEMPT_COLUMN_WORKER_ID]).text;
	struct id_text copy;
	struct id worker;

	snprintf(copy.s, sizeof(copy.s), "%.*s", BYTES_ARG(text));
	return id_parse(copy.s, &worker) == OK ? worker : id_none;
}

/* An attempt that is older than the last one of an earlier block dates from before the job started
 * over. The steps of one block have no such order. */
static void forget_replaced_attempts(struct output_attempts *a)
{
	const struct job_status *status = a->status;
	const uint32_t before_block = last_attempt_before(a, status->step);
	const uint32_t through_block = last_attempt_before(a, block_end(status));

	for (uint32_t step = status->step; step < MIN(status->step_count, STEPS_MAX); step++)
		if (a->unreported[step].number <
		    (step < block_end(status) ? before_block : through_block))
			a->unreported[step] = (struct unreported_attempt){0};
}

static bool is_known_attempt(const struct output_attempts *a, const struct table *history,
			     uint32_t rows, uint32_t number)
{
	for (uint32_t row = 0; row < rows; row++)
		if (read_number(history, row, ATTEMPT_COLUMN_NUMBER) == number)
			return true;
	for (uint32_t step = 0; step < a->status->step_count; step++)
		if (last_attempt(a, step) == number)
			return true;
	return false;
}

/* Whether an attempt of the current block may be missing from the history and from the status. */
static bool has_unknown_attempt(const struct output_attempts *a, const struct table *history,
				uint32_t rows)
{
	const struct job_status *status = a->status;

	if (rows == 0)
		return !id_is_none(status->worker) &&
		       reported_attempt(a, status->step) < status->attempt;
	if (rows < ATTEMPT_HISTORY_MAX || status->block_end == 0)
		return false;
	const uint32_t before_block = last_attempt_before(a, status->step);

	for (uint32_t number = status->attempt; number > before_block; number--)
		if (!is_known_attempt(a, history, rows, number))
			return true;
	return false;
}

/* Take the block's steps to have begun the job's last attempt, so that the reader reads that or fails. */
static void assume_last_attempt(struct output_attempts *a)
{
	const struct job_status *status = a->status;
	const uint32_t end = MIN(block_end(status), MIN(status->step_count, STEPS_MAX));

	for (uint32_t step = status->step; step < end; step++) {
		const bool is_skipped =
			step_results_at(status->step_results, step).state == STEP_SKIPPED;

		if (status->block_end == 0 || (last_attempt(a, step) == 0 && !is_skipped))
			a->unreported[step] =
				(struct unreported_attempt){status->attempt, status->worker};
	}
}

static void find_unreported_attempts(struct output_attempts *a, const struct table *history,
				     uint32_t rows)
{
	const struct job_status *status = a->status;

	for (uint32_t row = 0; row < rows; row++) {
		const uint64_t attempt = read_number(history, row, ATTEMPT_COLUMN_NUMBER);
		const uint64_t step = read_number(history, row, ATTEMPT_COLUMN_STEP);

		if (step > status->step && step <= MIN(status->step_count, STEPS_MAX) &&
		    attempt <= status->attempt &&
		    attempt > MAX(reported_attempt(a, (uint32_t)step - 1),
				  a->unreported[step - 1].number))
			a->unreported[step - 1] = (struct unreported_attempt){
				(uint32_t)attempt, read_worker(history, row)};
	}
	forget_replaced_attempts(a);
	if (status->step >= MIN(status->step_count, STEPS_MAX))
		return;
	if (has_unknown_attempt(a, history, rows))
		assume_last_attempt(a);
	if (a->at.attempt == 0 && starts_at_last_step(a) && !has_one_step(a) &&
	    a->unreported[status->step].number > 0)
		a->at.step = status->step;
}

static void find_steps_of_attempt(struct output_attempts *a, const struct table *history,
				  uint32_t rows)
{
	bool is_listed = false;

	for (uint32_t row = 0; row < rows; row++) {
		const uint64_t attempt = read_number(history, row, ATTEMPT_COLUMN_NUMBER);
		const uint64_t step = read_number(history, row, ATTEMPT_COLUMN_STEP);

		if (attempt != a->selection->attempt || step == 0 || step > STEPS_MAX)
			continue;
		a->ran_in_attempt[step - 1] = true;
		is_listed = true;
	}
	if (!is_listed)
		a->ran_in_attempt[guess_step(a)] = true;
}

void output_attempts_add_history(struct output_attempts *a, struct bytes listing)
{
	AUTO_TABLE table = {0};
	const uint32_t rows = table_decode(listing, &table) == OK ? table.row_count : 0;

	a->has_history = true;
	if (a->selection->attempt > 0)
		find_steps_of_attempt(a, &table, rows);
	else
		find_unreported_attempts(a, &table, rows);
}

static bool find_step_of_attempt(const struct output_attempts *a, uint32_t *out)
{
	const bool is_first = a->at.attempt == 0;
	bool found = false;

	*out = a->at.step;
	if (has_one_step(a))
		return is_first;
	for (uint32_t step = is_first ? a->at.step : a->at.step + 1; step < a->status->step_count;
	     step++) {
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
	uint32_t last[STEPS_MAX];
	const uint32_t count = list_last_attempts(a, last);

	for (uint32_t step = 0; step < MIN(a->at.step, count); step++)
		if (last[step] > a->highest_attempt)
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

/* Between two attempts, the status names none, but the last one's output tells why the job keeps failing.
 * A follower of a job that will end waits for the next instead, because `run` needs only that. */
static bool has_unread_ended_attempt(const struct output_attempts *a)
{
	const struct job_status *status = a->status;

	if (a->selection->attempt > 0 || status->step_count > 1 || last_attempt(a, 0) > 0)
		return false;
	if (a->at.attempt >= status->attempt || status->out_size + status->err_size == 0)
		return false;
	return status->output_is_log || (status->state == JOB_SCHEDULED && !a->selection->follow);
}

bool output_attempts_advance(struct output_attempts *a)
{
	const uint32_t selected = a->selection->attempt;
	uint32_t step;

	if (has_unread_ended_attempt(a)) {
		a->at = (struct output_position){.attempt = a->status->attempt};
		return true;
	}
	if (selected > 0 ? !find_step_of_attempt(a, &step) : !find_unread_step(a, &step))
		return false;
	a->at = (struct output_position){
		.step = step, .attempt = selected > 0 ? selected : last_attempt(a, step)};
	a->highest_attempt = highest_attempt(a);
	return true;
}

void output_attempts_rewind(struct output_attempts *a, uint32_t step)
{
	a->at = (struct output_position){.step = step};
	a->is_rewound = true;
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

struct id output_attempts_last_worker(const struct output_attempts *a)
{
	const struct unreported_attempt unreported = find_unreported(a, a->at.step);

	return unreported.number > 0 ? unreported.worker
				     : job_status_last_attempt(a->status, a->at.step).worker;
}

bool output_attempts_is_unreported(const struct output_attempts *a)
{
	return a->at.attempt > 0 && find_unreported(a, a->at.step).number == a->at.attempt;
}

bool output_attempts_is_superseded(const struct output_attempts *a)
{
	return last_attempt(a, a->at.step) != a->at.attempt;
}
