/* Decides when a worker with idle_leave_s leaves. It does so only at a lease grant, which shows that
 * there is a director, and whether that has plans for the worker. */
#include "sched/proto/result_moves.h"
#include "sched/worker/internal.h"
#include "sched/worker/unfetched.h"

void worker_set_idle_leave(struct worker *w, uint32_t seconds)
{
	w->idle.leave_after_us = seconds * SECOND_US;
}

void idle_handle_grant(struct worker *w, const struct lease_grant *grant, struct outbox *outbox)
{
	struct unfetched_cursor held = {0};

	if (w->idle.leave_after_us == 0)
		return;
	if (grant->is_needed || w->workdirs.count > 0)
		w->idle.since_us = w->now_us;
	if (grant->sent_us < w->idle.since_us + w->idle.leave_after_us)
		return;
	if (!unfetched_next(&w->spool, &held)) {
		w->idle.expired_us = w->now_us;
		return;
	}
	if (held.results->move_state != MOVE_PENDING && w->idle.warned_us < w->idle.since_us) {
		w->idle.warned_us = w->now_us;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "idle, but staying until its results are fetched");
		worker_log_unmoved_results(w, outbox);
	}
	moves_continue(w, w->now_us + grant->lease_ms * UINT64_C(1000));
}

bool worker_has_idled(const struct worker *w)
{
	return w->idle.expired_us > w->idle.since_us;
}
