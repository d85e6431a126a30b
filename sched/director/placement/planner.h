/* Plans the queue: pass.h has the policy, timeline.h the room, and preemption.h what is stopped.
 *
 * Ordinary jobs are planned first, as if preemptible ones did not exist. Those then get what is
 * really free. Each plan is made afresh from a snapshot. Only its starts are final, even if they are
 * postponed (postponed_starts.h); the rest leaves notes on the workers and flows, for explanations.
 * Plans take a bounded share of the director's time, so with a very long queue jobs start in batches. */
#pragma once

#include "sched/director/placement/plan.h"

/* In one plan, beside those that wait for preemptible jobs to exit. */
#define STARTS_PER_PLAN 256u

/* Zeroed at first. Times are monotonic. */
struct planner {
	bool has_planned;
	bool has_holds;                  /* perhaps; see worker_entry.holds */
	bool has_noted_use;              /* see share_account.planned_use_s */
	uint64_t version, table_version; /* the queue's and the workers', at the last plan */
	uint64_t review_us;              /* when that is out of date even without a change, or 0 */
	uint64_t charged_us;             /* plans have used their share of the time until then */
	uint64_t previews_charged_us;    /* likewise; they have a share of their own */
	uint64_t listings_charged_us;    /* and so have the plans that are only listed */
	uint64_t deadline_us;            /* when to call planner_is_due() again, or 0 */
};

bool planner_is_due(struct planner *planner, const struct fair_queue *queue, uint64_t now_us);
/* For plan_request.repeats_plan, in a preview or a forecast. */
bool planner_can_repeat(const struct planner *planner, const struct fair_queue *queue);
/* Plan, and note the result. The caller carries it out, and releases the snapshot and the plan. */
void planner_run(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		 struct snapshot *snapshot, struct queue_plan *plan);
/* Count work against the plans' share of the time, in the units of timeline.work. */
void planner_charge(struct planner *planner, uint64_t work, uint64_t now_us);
/* In place of planner_run(), if the plan is known and has no reservations. */
void planner_skip(struct planner *planner, const struct plan_request *request);
/* False while previews have used their share of the time. */
bool planner_may_preview(const struct planner *planner, uint64_t now_us);
/* Make a plan with all its reservations, for an explanation. */
void planner_preview(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		     struct snapshot *snapshot, struct queue_plan *plan);
/* Likewise for a listing. Clients poll those, so they must not use the share of the previews. */
bool planner_may_list(const struct planner *planner, uint64_t now_us);
void planner_list(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		  struct snapshot *snapshot, struct queue_plan *plan);
