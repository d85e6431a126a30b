/* Applies the placement filters to all the tasks that a gang runs on one worker. */
#include "sched/director/placement/gang_fit.h"

#include <stdio.h>

#include "sched/director/placement/window_fit.h"

/* The tasks need the names and addresses of their workers. */
static bool could_run_tasks(const struct worker_table *table, const struct worker_entry *worker,
			    const struct placement_requirements *req)
{
	return worker->has_node_info && worker->slots >= req->need.size.tasks_per_node &&
	       worker_entry_is_schedulable(table, worker) &&
	       placement_check_attributes(table, worker, req) == PLACEMENT_OK;
}

/* The most that it runs on one of its fewest workers. Slurm's supervisor is one task of the gang
 * whatever it starts, so the result is 1 for a Slurm job with a fixed layout. */
static uint32_t tasks_on_worker(const struct job_size *size)
{
	if (size->layouts.processes == 0)
		return size->tasks_per_node;
	return (size->layouts.processes + size->nodes - 1) / size->nodes;
}

const char *gang_pending_reason(const struct worker_table *table,
				const struct placement_requirements *req,
				char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	uint32_t matching = 0, avoided = 0, gpu_only = 0, suitable = 0, with_room = 0;
	uint32_t out_of_service = 0, in_window = 0, failed_prologs = 0, not_isolating = 0;
	char note[40] = "", each[32] = "";

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;
		const enum placement_reject reject = placement_check_attributes(table, worker, req);
		const enum fit fit = fit_check(worker, &req->need, req->flow);

		matching += reject == PLACEMENT_OK || reject == PLACEMENT_TOO_SMALL;
		avoided += reject == PLACEMENT_AVOIDED;
		failed_prologs +=
			reject == PLACEMENT_AVOIDED && avoidance_prolog_fails(req->flow, worker);
		not_isolating += reject == PLACEMENT_CANNOT_ISOLATE;
		gpu_only += reject == PLACEMENT_GPU_ONLY;
		out_of_service += reject == PLACEMENT_OK && worker_entry_is_listed(worker) &&
				  !worker_entry_is_schedulable(table, worker);
		if (!could_run_tasks(table, worker, req))
			continue;
		if (window_find_obstacle(table, worker, req->flow)) {
			in_window++;
			continue;
		}
		suitable++;
		with_room += fit == FIT_OK;
		if (fit == FIT_HELD)
			snprintf(note, sizeof(note), "; %.36s", fit_reason(worker, size, fit).s);
	}
	if (in_window > 0 && !note[0])
		snprintf(note, sizeof(note), "; kept for maintenance: %u", in_window);
	if (out_of_service > 0 && suitable < size->nodes)
		snprintf(note, sizeof(note), "; out of service: %u", out_of_service);
	if (gpu_only > 0 && !note[0])
		snprintf(note, sizeof(note), "; kept for GPU jobs: %u", gpu_only);
	if (avoided > 0)
		snprintf(note, sizeof(note), "; avoids %u after failures", avoided);
	if (failed_prologs > 0)
		snprintf(note, sizeof(note), "; its prolog fails on %u", failed_prologs);
	if (not_isolating > 0 && suitable < size->nodes)
		snprintf(note, sizeof(note), "; unable to isolate it: %u", not_isolating);
	if (matching == 0 || with_room >= size->nodes || job_flow_full_group(table, req->flow))
		return placement_pending_reason(table, req, out);
	if (tasks_on_worker(size) > 1)
		snprintf(each, sizeof(each), " for %u tasks each", tasks_on_worker(size));
	snprintf(out, PLACEMENT_REASON_MAX,
		 "needs %u worker%s with room%s; in service and large enough: %u, "
		 "with room now: %u%s",
		 size->nodes, size->nodes == 1 ? "" : "s", each, suitable, with_room, note);
	return out;
}
