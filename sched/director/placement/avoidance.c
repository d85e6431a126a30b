/* Decides whether failures keep a flow's jobs away from a worker. */
#include "sched/director/placement/avoidance.h"

enum avoidance avoidance_wanted(const struct job_flow *flow)
{
	if (!id_is_none(flow->job_class->failed_worker))
		return AVOID_FOR_RETRY;
	return flow->submitter->owner->streaks.suspected_count > 0 ? AVOID_PAUSED : AVOID_NONE;
}

const char *avoidance_reason(const struct job_flow *flow, enum avoidance avoidance,
			     const struct worker_entry *worker)
{
	if (avoidance == AVOID_NONE)
		return NULL;
	const struct id failed_worker = flow->job_class->failed_worker;
	const enum streak_state state =
		failure_streaks_state(&flow->submitter->owner->streaks, worker->id);

	/* A trial could cost a retry its last attempt. */
	if (state == STREAK_AWAITING_TRIAL ? !id_is_none(failed_worker) : state != STREAK_COUNTING)
		return "the owner's jobs fail quickly there";
	if (avoidance == AVOID_FOR_RETRY && id_equal(worker->id, failed_worker))
		return "the job's last attempt failed there";
	return NULL;
}

/* After a failover the workers attach one by one, and the first must not seem to be the only one. */
bool avoidance_is_alternative(const struct worker_table *table, const struct worker_entry *worker)
{
	if (worker_entry_is_disabled(worker) || worker_entry_is_draining(worker))
		return false;
	if (worker_entry_is_attached(worker))
		return worker_entry_status(table, worker) == WORKER_STATUS_CONNECTED;
	return worker->registered &&
	       (worker->used_slots > 0 || (worker->is_worker && worker_entry_is_live(worker)));
}
