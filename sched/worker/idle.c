/* Decides when a worker with idle_leave_s leaves. That takes two lease grants that allow it. After the
 * first, the worker withdraws its slots. The second then proves that no assignment is on its way. */
#include "sched/shared/proto/results/result_moves.h"
#include "sched/worker/internal.h"
#include "sched/worker/movable_files.h"

void worker_set_idle_leave(struct worker *w, uint32_t seconds)
{
	w->idle.leave_after_us = seconds * SECOND_US;
}

/* Not once for each idle period, because every failed move reads the files and so begins another. */
static void warn_once(struct worker *w, struct id job, const char *reason, struct outbox *outbox)
{
	if (id_equal(job, w->idle.warned_job))
		return;
	w->idle.warned_job = job;
	outbox_log(outbox, LOG_LEVEL_WARN, "idle, but keeping a job's files: job=%s why=\"%s\"",
		   id_text(job).s, reason);
}

/* Starts to move the results. Returns true once the worker has no files that a job needs. */
static bool release_files(struct worker *w, uint32_t lease_ms, struct outbox *outbox)
{
	if (movable_next(&w->spool, MOVABLE_NEEDED_OUTPUT, &(struct movable_cursor){0}))
		moves_continue(w, w->now_us + lease_ms * UINT64_C(1000));
	struct movable_cursor at = {0};
	const bool has_results = movable_next_unmoved(&w->spool, MOVABLE_NEEDED_OUTPUT, &at);
	const bool is_stuck = has_results && *at.file.state != MOVE_PENDING;

	if (is_stuck)
		warn_once(w, at.file.attempt.job, move_state_reason(*at.file.state), outbox);
	else if (w->workdirs.count > 0 && !has_results)
		warn_once(w, w->workdirs.items[0].job, "it can continue here", outbox);
	return !has_results && w->workdirs.count == 0;
}

bool idle_handle_grant(struct worker *w, const struct lease_grant *grant, struct outbox *outbox)
{
	if (!w->accepting) /* it is leaving or stopping already */
		return false;
	const bool is_due = w->idle.leave_after_us > 0 &&
			    grant->sent_us >= w->idle.since_us + w->idle.leave_after_us;
	const bool may_leave =
		is_due && release_files(w, grant->lease_ms, outbox) && grant->may_leave;

	if (may_leave != (w->idle.withdrawn_us > 0)) {
		w->idle.withdrawn_us = may_leave ? w->now_us : 0;
		return true;
	}
	if (may_leave && grant->sent_us > w->idle.withdrawn_us)
		w->accepting = false;
	return false;
}

bool worker_has_idled(const struct worker *w)
{
	return w->idle.withdrawn_us > 0 && !w->accepting && !hooks_are_running(w);
}
