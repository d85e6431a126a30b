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

struct score {
	uint64_t rank, fit;
};

static struct score score_of(const struct group_member *member,
			     const struct placement_requirements *req)
{
	const struct worker_entry *worker = member->worker;
	/* A failed job may not show which of its workers is broken. Other combinations do. */
	const struct failure_streak *streak =
		failure_streaks_find(&req->flow->submitter->owner->streaks, worker->id);

	return (struct score){.rank = (uint64_t)member->priority << 32 |
				      (UINT32_MAX - (streak ? streak->count : 0)),
			      .fit = (uint64_t)placement_gpu_score(req, worker) << 32 |
				     (UINT32_MAX - worker->used_slots)};
}

static bool is_better(struct score a, struct score b)
{
	return a.rank != b.rank ? a.rank > b.rank : a.fit > b.fit;
}

uint32_t placement_select_all(const struct worker_table *table,
			      const struct placement_requirements *req,
			      struct worker_entry *out[STEPS_MAX])
{
	const uint32_t nodes = req->need.size.nodes;
	struct score scores[STEPS_MAX];
	uint32_t count = 0;

	if (nodes == 0) {
		out[0] = placement_select(table, req);
		return out[0] != NULL;
	}
	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		struct worker_entry *worker = req->group->members[i].worker;

		if (fit_check(table, worker, &req->need, req->flow) != FIT_OK ||
		    !could_run_tasks(table, worker, req))
			continue;
		const struct score score = score_of(&req->group->members[i], req);

		if (count == nodes && !is_better(score, scores[count - 1]))
			continue;
		count += count < nodes;
		uint32_t at = count - 1;

		for (; at > 0 && is_better(score, scores[at - 1]); at--) {
			scores[at] = scores[at - 1];
			out[at] = out[at - 1];
		}
		scores[at] = score;
		out[at] = worker;
	}
	return count == nodes ? nodes : 0;
}

const char *gang_pending_reason(const struct worker_table *table,
				const struct placement_requirements *req,
				char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	uint32_t matching = 0, avoided = 0, suitable = 0, with_room = 0;
	char note[40] = "";

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;
		const enum placement_reject reject = placement_check_attributes(table, worker, req);
		const enum fit fit = fit_check(table, worker, &req->need, req->flow);

		matching += reject == PLACEMENT_OK || reject == PLACEMENT_TOO_SMALL;
		avoided += reject == PLACEMENT_AVOIDED;
		if (!could_run_tasks(table, worker, req))
			continue;
		suitable++;
		with_room += fit == FIT_OK;
		if (fit == FIT_HELD)
			snprintf(note, sizeof(note), "; %.36s", fit_reason(worker, size, fit).s);
	}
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
