/* Asks the director to copy the worker's files. The worker keeps them, but need not stay for them. */
#include "sched/worker/moves.h"

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/proto/results/result_moves.h"
#include "sched/worker/internal.h"
#include "sched/worker/movable_files.h"

#define REQUEST_INTERVAL_US UINT64_C(100000)
/* Lets the client that began a drain count the results first. */
#define DRAIN_DELAY_US UINT64_C(1000000)

/* The cause of a failure may have passed, and a copy may have been lost. */
static void forget_states(struct worker *w)
{
	for (struct needed_cursor held = {0}; needed_next(&w->spool, &held);)
		held.results->move_state = MOVE_PENDING;
	for (struct output_cursor at = {0}; stored_output_next(&w->spool, true, &at);)
		*at.output.move = (struct output_move){.state = MOVE_PENDING};
	w->moves.has_states = false;
}

static void begin_round(struct worker *w, uint64_t delay_us)
{
	forget_states(w);
	/* From the wall clock, so that it differs after a restart. */
	w->moves.round = max_u64(w->moves.round + 1, w->wall_us);
	w->moves.answered_us = w->now_us;
	w->moves.unreachable_us = 0;
	w->moves.next_request_us = w->now_us + delay_us;
}

void moves_continue(struct worker *w, uint64_t until_us)
{
	if (w->now_us >= w->moves.until_us)
		begin_round(w, DRAIN_DELAY_US);
	w->moves.until_us = max_u64(w->moves.until_us, until_us);
}

void worker_move_results(struct worker *w, uint64_t now_us)
{
	w->now_us = now_us;
	w->moves.until_us = UINT64_MAX;
	begin_round(w, 0);
}

void worker_retry_moves(struct worker *w, uint64_t now_us)
{
	w->now_us = now_us;
	if (now_us < w->moves.until_us)
		begin_round(w, 0);
}

void worker_cancel_leave(struct worker *w, uint64_t now_us)
{
	w->moves.until_us = 0;
	w->idle.withdrawn_us = 0;
	w->idle.since_us = now_us;
	w->stopping = false;
	/* The leave may have replaced a stop that was under way. */
	w->restarting = false;
	w->gives_up_always = false;
}

static bool is_leaving(const struct worker *w)
{
	return w->moves.until_us == UINT64_MAX;
}

/* A drained worker goes on serving its cache. */
static enum movable_kind last_kind_to_move(const struct worker *w)
{
	/* UPGRADE_FROM(0.6.0): delete this case. Its director copies no output. */
	if (!w->session.knows_data_loss)
		return MOVABLE_ARCHIVE;
	return is_leaving(w) ? MOVABLE_CACHED_OUTPUT : MOVABLE_NEEDED_OUTPUT;
}

static uint32_t remaining_keep_s(const struct worker *w, const struct movable_file *file)
{
	const uint64_t keep_us = w->output_keep_us;
	const uint64_t age_us = w->wall_us - min_u64(file->ended_wall_us, w->wall_us);

	if (keep_us == 0)
		return UINT32_MAX;
	return (uint32_t)min_u64((keep_us - min_u64(age_us, keep_us)) / 1000000 + 1, UINT32_MAX);
}

/* Add the pending moves, or otherwise those that have failed. */
static void add_to_request(const struct worker *w, enum movable_kind last, bool takes_pending,
			   struct result_moves *moves)
{
	struct movable_cursor at = {0};

	while (moves->count < RESULT_MOVES_MAX && movable_next_unmoved(&w->spool, last, &at))
		if ((*at.file.state == MOVE_PENDING) == takes_pending)
			moves->items[moves->count++] =
				(struct result_move){.attempt = at.file.attempt,
						     .state = *at.file.state,
						     .keep_s = remaining_keep_s(w, &at.file),
						     .bytes = at.file.bytes};
}

uint64_t moves_deadline_us(const struct worker *w)
{
	return w->moves.next_request_us < w->moves.until_us && w->now_us < w->moves.until_us &&
			       w->session.attached
		       ? w->moves.next_request_us
		       : UINT64_MAX;
}

void moves_turn(struct worker *w, struct outbox *outbox)
{
	if (w->moves.has_states && w->now_us >= w->moves.until_us)
		forget_states(w);
	if (w->now_us < moves_deadline_us(w))
		return;
	struct result_moves moves = {.fence = w->spool.highest_fence,
				     .is_leaving = is_leaving(w),
				     .round = w->moves.round};

	moves.is_leaving |= w->idle.leave_after_us > 0;
	add_to_request(w, last_kind_to_move(w), true, &moves);
	const bool is_busy = moves.count > 0 || spool_held_count(&w->spool) > 0;

	w->moves.next_request_us = w->now_us + (is_busy ? REQUEST_INTERVAL_US : MOVE_REMINDER_US);
	add_to_request(w, MOVABLE_NEEDED_OUTPUT, false, &moves);
	if (moves.count == 0) {
		w->moves.answered_us = w->now_us; /* no answer is due */
		return;
	}
	outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_MOVE_REQUEST, 0,
		     OUTBOX_ENCODE(outbox, result_moves_encode, &moves));
}

/* A new director, or one that has just heard of this worker, may not reach it at once. */
static bool has_been_unreachable_for_long(struct worker *w)
{
	if (w->moves.unreachable_us == 0)
		w->moves.unreachable_us = w->now_us;
	return w->now_us >= w->moves.unreachable_us + MOVE_WAIT_US;
}

/* Returns true if the move has ended with this answer. */
static bool apply_state(struct worker *w, const struct result_move *move)
{
	const struct attempt attempt = attempt_itself(move->attempt);
	struct stored_output output;
	struct movable_file file;

	/* Its next check may be minutes away. An answer about results may be older than the mark. */
	if (attempt_is_output(move->attempt) && !move->is_output_needed)
		needed_output_release(&w->spool, attempt);
	if (!movable_find(&w->spool, move->attempt, &file) || *file.state == MOVE_DONE)
		return false;
	/* A failure stays, or requests that overlap would start retries without end. */
	if (move->state == MOVE_PENDING &&
	    (attempt_is_output(move->attempt) || move_state_is_retried(*file.state)))
		return false;
	if (move->state == MOVE_UNREACHABLE && !has_been_unreachable_for_long(w))
		return false;
	const bool was_pending = *file.state == MOVE_PENDING;

	if (move->state != MOVE_PENDING && stored_output_find(&w->spool, attempt, &output))
		output.move->is_needed = move->is_output_needed;
	/* The director knows of no archive, and so finds nothing to move. */
	*file.state = (uint8_t)(file.is_unpacked ? MOVE_UNREADABLE : move->state);
	if (*file.state == MOVE_DONE)
		w->moves.unreachable_us = 0;
	return was_pending && *file.state != MOVE_PENDING;
}

void moves_handle_states(struct worker *w, const struct event *event)
{
	struct result_moves moves;

	if (result_moves_decode(event->frame.body, &moves) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, moves.fence))
		return;
	if (moves.count == 0) {
		moves_continue(w, w->now_us + 2 * MOVE_REMINDER_US);
		return;
	}
	if (moves.round ? moves.round != w->moves.round : is_leaving(w) && !moves.is_leaving)
		return; /* it answers a request of an earlier round */
	w->moves.answered_us = w->now_us;
	w->moves.has_states = true;
	uint32_t ended_count = 0;

	for (uint32_t i = 0; i < moves.count; i++)
		ended_count += apply_state(w, &moves.items[i]);
	/* Most small output needs no copy, and a worker can have thousands of those. */
	if (ended_count >= RESULT_MOVES_MAX / 2)
		w->moves.next_request_us = w->now_us;
}

/* --- Reporting --- */

static uint8_t listed_state(const struct movable_file *file)
{
	if (*file->state == MOVE_UNREADABLE && file->is_unpacked)
		return MOVE_UNPACKED;
	if (*file->state != MOVE_PENDING && file->kind != MOVABLE_ARCHIVE)
		return *file->state | MOVE_OF_OUTPUT;
	return *file->state;
}

void moves_list_files(const struct worker *w, bool with_output, struct held_results *results,
		      struct buffer *jobs, struct buffer *states)
{
	const enum movable_kind last = with_output ? MOVABLE_NEEDED_OUTPUT : MOVABLE_ARCHIVE;
	bool has_unpacked = false;

	for (struct movable_cursor at = {0}; movable_next_unmoved(&w->spool, last, &at);) {
		const uint8_t state = listed_state(&at.file);

		results->bytes += at.file.bytes;
		has_unpacked |= at.file.is_unpacked;
		if (states->len == HELD_RESULTS_MAX) {
			results->unlisted++;
			continue;
		}
		buffer_must_append(jobs, bytes_of(&at.file.attempt.job, sizeof(struct id)));
		buffer_must_append(states, bytes_of(&state, 1));
	}
	if (has_unpacked) /* their size is not known, and 0 is not shown */
		results->bytes = 0;
	results->jobs = buffer_bytes(jobs);
	results->is_moving = w->now_us < w->moves.until_us;
	if (results->is_moving)
		results->move_states = buffer_bytes(states);
}

void moves_list_problems(const struct worker *w, struct problem_list *list)
{
	if (w->now_us >= w->moves.until_us)
		return;
	for (struct movable_cursor at = {0};
	     movable_next_unmoved(&w->spool, MOVABLE_NEEDED_OUTPUT, &at);) {
		const uint32_t state = *at.file.state;

		if (!move_state_is_retried(state) && state != MOVE_UNREADABLE)
			continue;
		problem_add(list, PROBLEM_JOB_OVERDUE, "", "the %s of job %.8s cannot be moved: %s",
			    at.file.kind == MOVABLE_ARCHIVE ? "results" : "output",
			    id_text(at.file.attempt.job).s,
			    at.file.is_unpacked ? "they are not packed" : move_state_reason(state));
		return;
	}
}

bool worker_holds_results(const struct worker *w)
{
	return movable_next_unmoved(&w->spool, MOVABLE_NEEDED_OUTPUT, &(struct movable_cursor){0});
}

static bool has_pending_move(const struct worker *w, enum movable_kind last, uint64_t now_us)
{
	if (now_us >= w->moves.answered_us + MOVE_WAIT_US)
		return false;
	for (struct movable_cursor at = {0}; movable_next_unmoved(&w->spool, last, &at);)
		if (*at.file.state == MOVE_PENDING)
			return true;
	return false;
}

bool worker_is_moving_results(const struct worker *w, uint64_t now_us)
{
	return has_pending_move(w, MOVABLE_NEEDED_OUTPUT, now_us);
}

bool worker_is_moving_cache(const struct worker *w, uint64_t now_us)
{
	return w->session.attached && has_pending_move(w, last_kind_to_move(w), now_us);
}

struct uncopied_output worker_find_uncopied_output(const struct worker *w)
{
	struct uncopied_output found = {0};

	for (struct movable_cursor at = {0};
	     movable_next_unmoved(&w->spool, MOVABLE_CACHED_OUTPUT, &at);) {
		const struct movable_file *file = &at.file;

		/* Only the director knows whether a record has all of a small output. */
		if (file->kind != MOVABLE_CACHED_OUTPUT ||
		    (*file->state == MOVE_PENDING && !file->exceeds_record))
			continue;
		if (found.count++ > 0)
			continue;
		found.job = file->attempt.job;
		found.state = *file->state;
		if (w->session.attached && last_kind_to_move(w) == MOVABLE_ARCHIVE)
			found.state = MOVE_OLD_SCHEMA;
	}
	return found;
}
