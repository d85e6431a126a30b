/* Takes over the files of workers that are drained or leave. */
#include "sched/director/control/results/result_moves.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/output_moves.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/result_sources.h"
#include "sched/shared/proto/results/result_moves.h"

static void send_states(struct director *d, const struct peer *to, struct result_moves *moves)
{
	moves->fence = d->fence;
	outbox_frame(d->outbox, to, PURPOSE_RPC, FRAME_MOVE_STATES, 0,
		     ENCODE_BODY(d, result_moves_encode, moves));
}

void result_moves_remind(struct director *d, const struct worker_entry *worker)
{
	if (worker_entry_is_accepted(worker))
		send_states(d, &worker->peer, &(struct result_moves){0});
}

static enum move_state state_of_copy(const struct director *d, struct attempt attempt)
{
	struct result_copy copy;

	if (!result_copy_find(d->map, attempt, &copy) || !copy.needed)
		return MOVE_PENDING;
	return move_state_of_copy(&copy, d->config.self);
}

/* A worker forgets its failures when it begins a round. There may be room or a route by now. */
static enum move_state current_state(struct director *d, struct job_entry *entry,
				     const struct result_move *move)
{
	const enum move_state state = state_of_copy(d, move->attempt);

	if (!move_state_is_retried(state) || move->state != MOVE_PENDING)
		return state;
	if (result_copies_retry_once(d, entry, move->attempt))
		return MOVE_PENDING;
	entry->copy_retry = COPY_RETRY_NONE;
	return state;
}

static bool needs_copy(const struct director *d, const struct job_entry *entry)
{
	return file_is_needed(d, entry, FILE_RESULTS) ||
	       (entry->replicate && results_fate(d, entry) == RESULTS_CONFIRMED);
}

static enum move_state move_interim(struct director *d, struct job_entry *entry,
				    const struct result_move *move)
{
	const bool runs_again = job_state_is_assigned(entry->state);
	struct result_copy copy;

	if (runs_again && result_copy_find(d->map, move->attempt, &copy))
		return MOVE_DONE; /* whatever the outcome, because the new attempt has the files */
	result_copies_move_interim(d, entry);
	const enum move_state state = current_state(d, entry, move);

	/* Staying repairs no archive, and the checkpoint too is only on the director. */
	return state == MOVE_UNREADABLE || state == MOVE_NO_SCHEDULER ? MOVE_DONE : state;
}

static enum move_state move_results(struct director *d, const struct result_move *move,
				    const struct worker_entry *worker)
{
	struct job_entry *entry = job_index_find(&d->jobs, move->attempt.job);
	struct job job;

	if (!entry)
		return MOVE_DONE;
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return MOVE_PENDING;
	if (!entry->ended && job_has_shared_workdir(&job))
		return MOVE_NOT_ENDED;
	if (!entry->ended && id_equal(job.worker, worker->id) &&
	    attempt_equal(move->attempt, job_attempt(&job)))
		return MOVE_PENDING; /* its report is on the way */
	if (result_retention_record_return(d, entry, move->attempt, worker->id))
		return MOVE_PENDING;
	if (!result_sources_include(&job, move->attempt, worker->id))
		return MOVE_DONE;
	if (result_sources_are_interim(&job))
		return move_interim(d, entry, move);
	if (!needs_copy(d, entry))
		return MOVE_DONE;
	if (job.results_kept_until_us > 0)
		return current_state(d, entry, move);
	if (txn_has_capacity(d) && failover_may_commit(d)) {
		job.results_kept_until_us = d->wall_us + (move->keep_s + UINT64_C(1)) * 1000000;
		(void)txn_stage_job(d, entry, &job);
	}
	return MOVE_PENDING;
}

static enum move_state move_checkpoint(struct director *d, const struct result_move *move)
{
	struct job_entry *entry = job_index_find(&d->jobs, move->attempt.job);
	struct job job;

	if (!checkpoints_is_held_for(d, entry, move->attempt))
		return MOVE_DONE;
	if (txn_read_job(d, entry, &job) != OK)
		return MOVE_PENDING;
	if (move->state == MOVE_PENDING && entry->checkpoint_move != CHECKPOINT_MOVE_FAILED) {
		entry->checkpoint_move = CHECKPOINT_MOVE_QUEUED;
		result_copies_queue_checkpoint(d, entry, CHECKPOINT_LATER_TRY);
		return MOVE_PENDING;
	}
	entry->checkpoint_move = CHECKPOINT_MOVE_NONE;
	return job.checkpoint.outcome == CHECKPOINT_DISK_FAILED ? MOVE_DISK_FAILED : MOVE_NO_QUOTA;
}

static enum move_state advance(struct director *d, const struct result_move *move,
			       const struct worker_entry *worker)
{
	if (attempt_is_output(move->attempt))
		return output_moves_advance(d, move, worker->id);
	const enum move_state state = move_results(d, move, worker);

	return state == MOVE_DONE ? move_checkpoint(d, move) : state;
}

/* A move of results ends only while its job is committed, so that answer is certain. */
static bool may_need_output(const struct director *d, struct id job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	return entry && (!job_entry_is_committed(entry) || file_is_needed(d, entry, FILE_OUTPUT));
}

/* The outcome of a retry in an earlier round must not pass for that of a new one. */
static void forget_retries(struct director *d)
{
	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (entry && entry->copy_retry != COPY_RETRY_NONE)
			job_index_find(&d->jobs, entry->id)->copy_retry = COPY_RETRY_NONE;
		if (entry && entry->checkpoint_move == CHECKPOINT_MOVE_FAILED)
			job_index_find(&d->jobs, entry->id)->checkpoint_move = CHECKPOINT_MOVE_NONE;
	}
}

bool result_moves_can_commit(const struct director *d)
{
	return !txn_last_commit_failed(d) && txn_has_capacity(d) && failover_may_commit(d);
}

void result_moves_handle_request(struct director *d, const struct event *event)
{
	struct worker_entry *worker = worker_table_find(&d->workers, event->frame.peer.id);
	struct result_moves moves;

	if (result_moves_decode(event->frame.body, &moves) != OK || moves.count == 0)
		return;
	if (!worker || !worker_entry_is_accepted(worker) ||
	    !(worker_entry_is_draining(worker) || moves.is_leaving))
		return;
	if (moves.round != worker->move_round) {
		worker->move_round = moves.round;
		forget_retries(d);
	}
	bool is_pending = false;

	for (uint32_t i = 0; i < moves.count; i++) {
		moves.items[i].state = advance(d, &moves.items[i], worker);
		moves.items[i].is_output_needed = may_need_output(d, moves.items[i].attempt.job);
		is_pending |= moves.items[i].state == MOVE_PENDING;
	}
	/* A leave waits for as long as it hears that moves are pending. */
	if (!is_pending || result_moves_can_commit(d))
		send_states(d, &event->frame.peer, &moves);
}
