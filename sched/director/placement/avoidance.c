/* Decides whether failures keep a flow's jobs away from a worker. */
#include "sched/director/placement/avoidance.h"

#include "sched/director/model/job_index.h"

enum avoidance avoidance_wanted(const struct job_flow *flow)
{
	if (!id_is_none(flow->job_class->failed_worker))
		return AVOID_FOR_RETRY;
	return flow->submitter->owner->streaks.paused_count > 0 ? AVOID_PAUSED : AVOID_NONE;
}

static bool starts_with_later_job(const struct job_flow *flow, const struct failure_streak *pause)
{
	const struct job_entry *first = (const struct job_entry *)TAILQ_FIRST(&flow->jobs);
	const bool is_array = !id_is_none(flow->array);

	if (!first)
		return false;
	/* The time of an element is that of its first start, but its class follows from its array's. */
	if (!is_array && (first->parent ? first->parent : first)->array_slot)
		return flow->job_class->later_than_us >= pause->latest.submitted_us;
	return job_origin_is_later((struct job_origin){first->submitted_us, is_array},
				   pause->latest);
}

static bool admits_trial(const struct job_flow *flow, const struct failure_streak *pause)
{
	return pause->state == STREAK_AWAITING_TRIAL ||
	       (pause->state == STREAK_AWAITING_LATER_JOB && starts_with_later_job(flow, pause));
}

bool avoidance_prolog_fails(const struct job_flow *flow, const struct worker_entry *worker)
{
	/* An admin's exec skips the hooks of such a worker. */
	return flow && worker->refused_owner_count > 0 && !flow->job_class->size.is_admin_exec &&
	       worker_entry_refuses_owner(worker, flow->submitter->owner->key);
}

const char *avoidance_reason(const struct job_flow *flow, enum avoidance avoidance,
			     const struct worker_entry *worker)
{
	if (avoidance_prolog_fails(flow, worker))
		return "its prolog fails for the owner's jobs";
	if (avoidance == AVOID_NONE)
		return NULL;
	const struct failure_streak *pause =
		failure_streaks_find_pause(&flow->submitter->owner->streaks, worker->id);

	if (avoidance == AVOID_FOR_RETRY && job_class_was_refused_by(flow->job_class, worker->id))
		return "the job's input does not fit there, or was damaged";
	if (pause && !admits_trial(flow, pause))
		return "the owner's jobs fail quickly there";
	if (avoidance == AVOID_FOR_RETRY && id_equal(worker->id, flow->job_class->failed_worker))
		return "the job's last attempt failed there";
	return NULL;
}

/* After a failover the workers attach one by one, and the first must not seem to be the only one. */
bool avoidance_is_alternative(const struct worker_table *table, const struct worker_entry *worker)
{
	if (worker_entry_is_disabled(worker) || worker_entry_is_draining(worker) ||
	    reboot_state_takes_no_jobs(worker->reboot.state))
		return false;
	if (worker_entry_is_attached(worker))
		return worker_entry_status(table, worker) == WORKER_STATUS_CONNECTED;
	return worker->registered &&
	       (worker->used_slots > 0 || (worker->is_worker && worker_entry_is_live(worker)));
}
