/* A worker repeats its request until each move has ended, so this module only keeps a short queue. */
#include "sched/director/control/results/output_moves.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/copy_queue.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/output_sources.h"

#define MOVES_MAX (4 * RESULT_MOVES_MAX)
#define TASKS_MAX 8u
/* A worker that has not asked for this long has gone, or is no longer drained. */
#define ABANDON_US (3 * MOVE_REMINDER_US)

enum phase { PHASE_QUEUED, PHASE_COPYING, PHASE_ENDED };

struct output_move_task {
	struct copy_task task;
	enum phase phase;
	enum move_state outcome;
	uint64_t batch_token; /* of its record, or 0 */
	uint64_t asked_us;
	uint64_t expires_us; /* for its record */
};

struct output_moves_state {
	struct output_move_task *moves; /* in the order of the requests */
	uint32_t count, capacity;
	uint32_t copying_count;
};

static void output_moves_fini(struct director *d)
{
	free(d->output_moves->moves);
}

static void output_moves_start(struct director *d)
{
	d->output_moves->count = d->output_moves->copying_count = 0;
}

static struct output_move_task *find_move(const struct output_moves_state *state,
					  struct attempt attempt)
{
	for (uint32_t i = 0; i < state->count; i++)
		if (attempt_equal(state->moves[i].task.copy.attempt, attempt))
			return &state->moves[i];
	return NULL;
}

/* Cache leaves half of the queue and of the tasks to needed output, whose worker may have a deadline. */
static uint32_t share_of(const struct copy_task *task, uint32_t limit)
{
	return task->spare_action == SPARE_MAKE ? limit / 2 : limit;
}

bool output_moves_include(const struct director *d, struct attempt attempt)
{
	return find_move(d->output_moves, attempt) != NULL;
}

/* --- Requests --- */

/* `--results` stores an element's output with its files, even if it has been printed. */
static bool was_taken_with_array(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	return array && array->results.is_output_unwanted &&
	       !file_need(d, entry, FILE_RESULTS).for_owner;
}

/* Cache has no audit, and that of a pinned copy may be a minute away. So the copy may be gone, unless a
 * task has just confirmed it. */
static bool is_enough(const struct director *d, const struct result_copy *copy, bool is_needed,
		      bool is_new)
{
	if (!copy_state_is_stored(copy->state))
		return false;
	if (is_needed && (!copy->needed || copy->is_spare ||
			  move_state_of_copy(copy, d->config.self) != MOVE_DONE))
		return false;
	return is_new || result_copies_is_on_director(d, copy);
}

static bool has_settled(const struct director *d, const struct output_move_task *move)
{
	return move->phase == PHASE_ENDED && !txn_is_uncommitted(d, move->batch_token);
}

static enum move_state queue_move(struct director *d, const struct result_move *move,
				  struct copy_task task)
{
	struct output_moves_state *state = d->output_moves;

	if (state->count >= share_of(&task, MOVES_MAX))
		return MOVE_PENDING;
	if (task.spare_action == SPARE_MAKE && !copy_records_take_spare_room(d, move->bytes))
		return MOVE_NO_QUOTA;
	GROW(state->moves, state->capacity, state->count + 1, 16);
	state->moves[state->count++] = (struct output_move_task){
		.task = task,
		.asked_us = d->now_us,
		.expires_us =
			move->keep_s == UINT32_MAX ? 0 : d->wall_us + move->keep_s * SECOND_US};
	return MOVE_PENDING;
}

enum move_state output_moves_advance(struct director *d, const struct result_move *move,
				     struct id worker)
{
	struct output_moves_state *state = d->output_moves;
	const struct job_entry *entry = job_index_find(&d->jobs, move->attempt.job);
	struct output_move_task *queued = find_move(state, move->attempt);
	struct job job;

	if (queued && !has_settled(d, queued)) {
		queued->asked_us = d->now_us;
		return MOVE_PENDING;
	}
	const enum move_state outcome = queued ? queued->outcome : move->state;

	if (queued)
		REMOVE_AT(state->moves, state->count, (uint32_t)(queued - state->moves));
	if (!entry || outcome == MOVE_UNREADABLE) /* staying would not bring it back */
		return MOVE_DONE;
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return outcome == MOVE_DONE ? MOVE_PENDING : outcome;
	const bool is_needed = file_is_needed(d, entry, FILE_OUTPUT);

	if (!output_sources_include(&job, move->attempt, worker) ||
	    (!is_needed && was_taken_with_array(d, entry)))
		return MOVE_DONE;
	if (!d->config.spare_room || !schema_upgrade_reached(d, SCHEMA_OUTPUT_COPIES))
		return MOVE_OLD_SCHEMA;
	struct copy_task task = result_copies_make_task(d, &job, move->attempt, worker);

	if (is_enough(d, &task.copy, is_needed, outcome == MOVE_DONE))
		return MOVE_DONE;
	if (outcome != MOVE_PENDING && outcome != MOVE_DONE)
		return outcome;
	task.spare_action = is_needed ? SPARE_NONE : SPARE_MAKE;
	return queue_move(d, move, task);
}

/* --- Tasks --- */

static void finish_move(struct director *d, struct output_move_task *move,
			const struct copy_outcome *outcome)
{
	struct result_copy copy = copy_task_record(&move->task, outcome);

	copy.needed = move->task.spare_action == SPARE_NONE;
	copy.expires_us = move->expires_us;
	move->phase = PHASE_ENDED;
	move->outcome = move_state_of_copy(&copy, d->config.self);
	d->output_moves->copying_count--;
	if (!copy_state_is_stored(copy.state))
		return;
	copy_records_stage_outcome(d, &move->task, &copy);
	move->batch_token = pending_batches_current(&d->batches)->token;
}

static void drop_abandoned(struct director *d)
{
	struct output_moves_state *state = d->output_moves;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < state->count; i++) {
		const struct output_move_task *move = &state->moves[i];

		if (d->serving && d->now_us < move->asked_us + ABANDON_US)
			state->moves[kept++] = *move;
		else if (move->phase == PHASE_COPYING)
			state->copying_count--;
	}
	state->count = kept;
}

static bool can_start(const struct director *d, const struct output_move_task *move)
{
	return move->phase == PHASE_QUEUED &&
	       d->output_moves->copying_count < share_of(&move->task, TASKS_MAX) &&
	       copy_records_may_stage(d);
}

void output_moves_run_tasks(struct director *d, copy_lookup *lookup, void *context)
{
	struct output_moves_state *state = d->output_moves;

	drop_abandoned(d);
	for (struct output_move_task *move = state->moves; move < state->moves + state->count;
	     move++) {
		if (can_start(d, move)) {
			move->phase = PHASE_COPYING;
			state->copying_count++;
		}
		if (move->phase != PHASE_COPYING)
			continue;
		const struct copy_outcome outcome =
			result_copies_run_task(d, &move->task, lookup, context);

		if (outcome.state != COPY_PENDING && copy_records_may_stage(d))
			finish_move(d, move, &outcome);
	}
}

static uint64_t output_moves_deadline_us(const struct director *d)
{
	const struct output_moves_state *state = d->output_moves;
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < state->count; i++) {
		if (can_start(d, &state->moves[i]))
			return d->now_us;
		deadline_us = min_u64(deadline_us, state->moves[i].asked_us + ABANDON_US);
	}
	return deadline_us;
}

const struct director_module output_moves_module = {
	.state = MODULE_STATE(output_moves),
	.close = output_moves_fini,
	.start = output_moves_start,
	.deadline_us = output_moves_deadline_us,
};
