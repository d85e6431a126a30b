/* What the steps of planning have in common. */
#include "sched/director/placement/plan.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/placement/worker_set.h"

void plan_fini(struct queue_plan *plan)
{
	free(plan->starts);
	free(plan->workers);
	free(plan->reservations);
	free(plan->limit_waits);
	free(plan->victims);
	*plan = (struct queue_plan){0};
}

uint32_t plan_add_workers(struct queue_plan *plan, const uint32_t *workers, uint32_t count)
{
	GROW(plan->workers, plan->worker_capacity, plan->worker_count + count, 8);
	memcpy(&plan->workers[plan->worker_count], workers, count * sizeof(*workers));
	plan->worker_count += count;
	return plan->worker_count - count;
}

struct placement_requirements plan_requirements(const struct plan_flow *flow,
						const struct job_hints *hints)
{
	return (struct placement_requirements){.group = flow->flow->job_class->group,
					       .need = {*flow->size, flow->alone},
					       .flow = flow->flow,
					       .affinity_key = bytes_str(hints->affinity),
					       .preferred = hints->preferred};
}

bool plan_worker_is_ready(const struct plan_worker *worker, const struct plan_flow *flow)
{
	if (flow->is_pinned && worker->state & WORKER_RUNS_PINNED)
		return true;
	if (flow->size->is_admin_exec && worker->state & WORKER_RUNS_ADMIN_EXEC)
		return true;
	/* The tasks of a gang need the names and addresses of their workers. */
	return worker->state & WORKER_READY &&
	       (flow->size->nodes == 0 || worker->entry->has_node_info);
}

bool plan_awaits_worker(const struct snapshot *snapshot, const struct plan_flow *flow)
{
	return worker_set_next(flow->eligible->bits, snapshot->awaited, 0, snapshot->worker_count) <
	       snapshot->worker_count;
}
