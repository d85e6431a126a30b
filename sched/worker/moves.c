/* Asks the director to copy needed results. The worker keeps them, but need not stay for them. */
#include "sched/worker/moves.h"

#include "core/base/minmax.h"
#include "sched/api/problem.h"
#include "sched/proto/results/result_moves.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_results.h"

#define REQUEST_INTERVAL_US UINT64_C(100000)
/* Lets the client that began a drain count the results first. */
#define DRAIN_DELAY_US UINT64_C(1000000)

/* The cause of a failure may have passed, and a copy may have been lost. */
static void forget_states(struct worker *w)
{
	for (struct needed_cursor held = {0}; needed_next(&w->spool, &held);)
		held.results->move_state = MOVE_PENDING;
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
}

/* Add the pending moves, or otherwise those that have failed. */
static void add_to_request(const struct worker *w, bool takes_pending, struct result_moves *moves)
{
	const uint64_t keep_us = w->output_keep_us;
	struct needed_cursor held = {0};

	while (moves->count < RESULT_MOVES_MAX && needed_next_unmoved(&w->spool, &held)) {
		const uint64_t age_us = w->wall_us - min_u64(held.ended_wall_us, w->wall_us);
		const uint64_t keep_s =
			keep_us == 0 ? UINT32_MAX
				     : (keep_us - min_u64(age_us, keep_us)) / 1000000 + 1;

		if ((held.results->move_state == MOVE_PENDING) == takes_pending)
			moves->items[moves->count++] = (struct result_move){
				.attempt = held.attempt,
				.state = held.results->move_state,
				.keep_s = (uint32_t)min_u64(keep_s, UINT32_MAX)};
	}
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
				     .is_leaving = w->moves.until_us == UINT64_MAX,
				     .round = w->moves.round};

	moves.is_leaving |= w->idle.leave_after_us > 0;
	add_to_request(w, true, &moves);
	const bool is_busy = moves.count > 0 || spool_held_count(&w->spool) > 0;

	w->moves.next_request_us = w->now_us + (is_busy ? REQUEST_INTERVAL_US : MOVE_REMINDER_US);
	add_to_request(w, false, &moves);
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
	if (moves.round ? moves.round != w->moves.round
			: w->moves.until_us == UINT64_MAX && !moves.is_leaving)
		return; /* it answers a request of an earlier round */
	w->moves.answered_us = w->now_us;
	w->moves.has_states = true;
	for (uint32_t i = 0; i < moves.count; i++) {
		const struct result_move *move = &moves.items[i];
		struct needed_cursor held;

		if (!needed_find(&w->spool, move->attempt, &held) ||
		    held.results->move_state == MOVE_DONE)
			continue;
		if (move->state == MOVE_PENDING && move_state_is_retried(held.results->move_state))
			continue; /* or requests that overlap would start retries without end */
		if (move->state == MOVE_UNREACHABLE && !has_been_unreachable_for_long(w))
			continue;
		/* The director knows of no archive, and so finds nothing to move. */
		const bool is_unpacked = held.results->end == RESULTS_UNPACKED;

		held.results->move_state = (uint8_t)(is_unpacked ? MOVE_UNREADABLE : move->state);
		if (held.results->move_state == MOVE_DONE)
			w->moves.unreachable_us = 0;
	}
}

bool moves_list_states(const struct worker *w, struct buffer *out)
{
	if (w->now_us >= w->moves.until_us)
		return false;
	for (struct needed_cursor held = {0}; needed_next_unmoved(&w->spool, &held);) {
		uint8_t state = held.results->move_state;

		if (state == MOVE_UNREADABLE && held.results->end == RESULTS_UNPACKED)
			state = MOVE_UNPACKED;
		if (buffer_append(out, bytes_of(&state, 1)) != OK)
			break;
	}
	return true;
}

void moves_list_problems(const struct worker *w, struct problem_list *list)
{
	if (w->now_us >= w->moves.until_us)
		return;
	for (struct needed_cursor held = {0}; needed_next_unmoved(&w->spool, &held);) {
		const uint32_t state = held.results->move_state;

		if (!move_state_is_retried(state) && state != MOVE_UNREADABLE)
			continue;
		problem_add(list, PROBLEM_JOB_OVERDUE, "",
			    "the results of job %.8s cannot be moved: %s",
			    id_text(held.attempt.job).s,
			    held.results->end == RESULTS_UNPACKED ? "they are not packed"
								  : move_state_reason(state));
		return;
	}
}

bool worker_holds_results(const struct worker *w)
{
	return needed_next_unmoved(&w->spool, &(struct needed_cursor){0});
}

bool worker_is_moving_results(const struct worker *w, uint64_t now_us)
{
	if (now_us >= w->moves.answered_us + MOVE_WAIT_US)
		return false;
	for (struct needed_cursor held = {0}; needed_next_unmoved(&w->spool, &held);)
		if (held.results->move_state == MOVE_PENDING)
			return true;
	return false;
}
