/* Asks the director to copy unfetched results, and releases those that it has. */
#include "sched/worker/moves.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/proto/result_moves.h"
#include "sched/worker/internal.h"
#include "sched/worker/unfetched.h"

#define REQUEST_INTERVAL_US UINT64_C(100000)
/* Lets the client that began a drain count the results first. */
#define DRAIN_DELAY_US UINT64_C(1000000)
/* A node that leaves stops waiting for a director that does not answer. */
#define SILENCE_MAX_US UINT64_C(30000000)
/* Lets `witan node leave --wait` read the last states. */
#define LINGER_US       UINT64_C(500000)
#define LOGGED_JOBS_MAX 1000u

static bool reset_state(void *context, struct attempt attempt, uint64_t ended_wall_us,
			struct unfetched_results *results)
{
	(void)context, (void)attempt, (void)ended_wall_us;
	results->move_state = MOVE_PENDING;
	return true;
}

static void keep_moving(struct worker *w, uint64_t until_us)
{
	/* A failure from an earlier drain may have passed. */
	if (w->now_us >= w->moves.until_us || until_us == UINT64_MAX) {
		unfetched_for_each(&w->spool, reset_state, NULL);
		w->moves.answered_us = w->now_us;
		w->moves.next_request_us =
			w->now_us + (until_us == UINT64_MAX ? 0 : DRAIN_DELAY_US);
	}
	w->moves.until_us = max_u64(w->moves.until_us, until_us);
}

void worker_move_results(struct worker *w, uint64_t now_us)
{
	w->now_us = now_us;
	keep_moving(w, UINT64_MAX);
}

struct request_builder {
	const struct worker *w;
	struct result_moves moves;
	bool takes_pending; /* otherwise those that have failed */
};

static bool add_to_request(void *context, struct attempt attempt, uint64_t ended_wall_us,
			   struct unfetched_results *results)
{
	struct request_builder *b = context;
	const uint64_t keep_us = b->w->output_keep_us;
	const uint64_t age_us = b->w->wall_us - min_u64(ended_wall_us, b->w->wall_us);
	const uint64_t keep_s =
		keep_us == 0 ? UINT32_MAX : (keep_us - min_u64(age_us, keep_us)) / 1000000 + 1;

	if (b->moves.count == RESULT_MOVES_MAX)
		return false;
	if ((results->move_state == MOVE_PENDING) == b->takes_pending)
		b->moves.items[b->moves.count++] = (struct result_move){
			.attempt = attempt, .keep_s = (uint32_t)min_u64(keep_s, UINT32_MAX)};
	return true;
}

uint64_t moves_deadline_us(const struct worker *w)
{
	return w->moves.next_request_us < w->moves.until_us && w->now_us < w->moves.until_us &&
			       w->moves.is_supported && w->session.attached
		       ? w->moves.next_request_us
		       : UINT64_MAX;
}

void moves_turn(struct worker *w, struct outbox *outbox)
{
	if (w->now_us < moves_deadline_us(w))
		return;
	struct request_builder b = {.w = w,
				    .moves = {.fence = w->spool.highest_fence,
					      .is_leaving = w->moves.until_us == UINT64_MAX},
				    .takes_pending = true};

	unfetched_for_each(&w->spool, add_to_request, &b);
	const bool is_busy = b.moves.count > 0 || spool_held_count(&w->spool) > 0;

	w->moves.next_request_us = w->now_us + (is_busy ? REQUEST_INTERVAL_US : MOVE_REMINDER_US);
	b.takes_pending = false;
	unfetched_for_each(&w->spool, add_to_request, &b);
	if (b.moves.count == 0) {
		w->moves.answered_us = w->now_us; /* no answer is due */
		return;
	}
	buffer_clear(&w->scratch);
	enum err err = result_moves_encode(&b.moves, &w->scratch);
	must(err == OK);
	outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_MOVE_REQUEST, 0,
		     buffer_bytes(&w->scratch));
}

struct state_update {
	const struct result_move *move;
	bool has_changed;
};

static bool update_state(void *context, struct attempt attempt, uint64_t ended_wall_us,
			 struct unfetched_results *results)
{
	struct state_update *update = context;

	(void)ended_wall_us;
	if (!attempt_equal(attempt, update->move->attempt))
		return true;
	update->has_changed = results->move_state != update->move->state;
	results->move_state = (uint8_t)update->move->state;
	return false;
}

void moves_handle_states(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct result_moves moves;

	if (result_moves_decode(event->frame.body, &moves) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, moves.fence))
		return;
	if (moves.count == 0) {
		keep_moving(w, w->now_us + 2 * MOVE_REMINDER_US);
		return;
	}
	w->moves.answered_us = w->now_us;
	for (uint32_t i = 0; i < moves.count; i++) {
		struct state_update update = {.move = &moves.items[i]};

		unfetched_for_each(&w->spool, update_state, &update);
		if (update.has_changed)
			w->moves.changed_us = w->now_us;
		if (update.move->state == MOVE_DONE)
			unfetched_mark_sent(&w->spool, update.move->attempt, 0, UINT64_MAX, outbox);
	}
}

static bool append_state(void *context, struct attempt attempt, uint64_t ended_wall_us,
			 struct unfetched_results *results)
{
	(void)attempt, (void)ended_wall_us;
	return buffer_append(context, bytes_of(&results->move_state, 1)) == OK;
}

bool moves_list_states(const struct worker *w, struct buffer *out)
{
	if (w->now_us >= w->moves.until_us || !w->moves.is_supported)
		return false;
	unfetched_for_each(&w->spool, append_state, out);
	return true;
}

bool worker_is_moving_results(struct worker *w, uint64_t now_us)
{
	struct request_builder b = {.w = w, .takes_pending = true};

	if (!w->moves.is_supported || w->moves.until_us != UINT64_MAX)
		return false;
	unfetched_for_each(&w->spool, add_to_request, &b);
	if (b.moves.count > 0 && now_us < w->moves.answered_us + SILENCE_MAX_US) {
		w->moves.changed_us = now_us;
		return true;
	}
	return w->moves.changed_us > 0 && now_us < w->moves.changed_us + LINGER_US;
}

struct unmoved_log {
	struct outbox *outbox;
	uint32_t count;
};

static bool log_unmoved(void *context, struct attempt attempt, uint64_t ended_wall_us,
			struct unfetched_results *results)
{
	struct unmoved_log *log = context;

	(void)ended_wall_us;
	if (log->count++ < LOGGED_JOBS_MAX)
		outbox_log(log->outbox, LOG_LEVEL_WARN,
			   "result files were not moved: job=%s why=\"%s\"", id_text(attempt.job).s,
			   move_state_reason(results->move_state));
	return true;
}

void worker_log_unmoved_results(const struct worker *w, struct outbox *outbox)
{
	struct unmoved_log log = {.outbox = outbox};

	unfetched_for_each(&w->spool, log_unmoved, &log);
	if (log.count > LOGGED_JOBS_MAX)
		outbox_log(outbox, LOG_LEVEL_WARN, "further result files were not moved: jobs=%u",
			   log.count - LOGGED_JOBS_MAX);
}
