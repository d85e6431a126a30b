/* Applies the placement filters to all the tasks that a gang runs on one worker. */
#include "sched/director/placement/gang_fit.h"

#include <stdio.h>

/* The tasks need the names and addresses of their workers. */
static bool could_run_tasks(const struct worker_table *table, const struct worker_entry *worker,
			    const struct placement_requirements *req)
{
	return worker->has_node_info && worker->slots >= req->need.size.tasks_per_node &&
	       worker_entry_is_schedulable(table, worker) &&
	       placement_check_attributes(table, worker, req) == PLACEMENT_OK;
}

const char *gang_pending_reason(const struct worker_table *table,
				const struct placement_requirements *req,
				char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	uint32_t matching = 0, avoided = 0, gpu_only = 0, suitable = 0, with_room = 0;
	char note[40] = "";

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;
		const enum placement_reject reject = placement_check_attributes(table, worker, req);
		const enum fit fit = fit_check(worker, &req->need, req->flow);

		matching += reject == PLACEMENT_OK || reject == PLACEMENT_TOO_SMALL;
		avoided += reject == PLACEMENT_AVOIDED;
		gpu_only += reject == PLACEMENT_GPU_ONLY;
		if (!could_run_tasks(table, worker, req))
			continue;
		suitable++;
		with_room += fit == FIT_OK;
		if (fit == FIT_HELD)
			snprintf(note, sizeof(note), "; %.36s", fit_reason(worker, size, fit).s);
	}
	if (gpu_only > 0 && !note[0])
		snprintf(note, sizeof(note), "; kept for GPU jobs: %u", gpu_only);
	if (avoided > 0)
		snprintf(note, sizeof(note), "; avoids %u after failures", avoided);
	if (matching == 0 || with_room >= size->nodes || job_flow_full_group(table, req->flow))
		return placement_pending_reason(table, req, out);
	snprintf(out, PLACEMENT_REASON_MAX,
		 "needs %u worker%s with room for %u task%s each; connected and large enough: %u, "
		 "with room now: %u%s",
		 size->nodes, size->nodes == 1 ? "" : "s", size->tasks_per_node,
		 size->tasks_per_node == 1 ? "" : "s", suitable, with_room, note);
	return out;
}
