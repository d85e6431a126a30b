/* Applies the placement filters to all the tasks that a gang runs on one worker. */
#include "sched/director/placement/gang_fit.h"

#include <stdio.h>
#include <sys/param.h>

/* The result borrows `named`. A gang never gets less than it asks for. */
static struct placement_requirements node_requirements(const struct job_flow *flow,
						       struct resource_set *named)
{
	struct placement_requirements req = placement_blocked_requirements(flow);

	req.allow_preassign = false;
	req.need.size =
		job_size_times(&flow->job_class->size, flow->job_class->size.tasks_per_node, named);
	req.need.alone = req.need.size.exclusive;
	return req;
}

enum avoidance gang_avoidance(const struct worker_table *table, const struct job_flow *flow)
{
	struct resource_set named;

	return placement_avoidance(table, node_requirements(flow, &named));
}

enum gang_fit gang_fit(const struct worker_table *table, const struct worker_entry *worker,
		       const struct job_flow *flow)
{
	struct resource_set named;
	const struct placement_requirements req = node_requirements(flow, &named);
	const enum placement_reject reject = placement_check(table, worker, &req);
	const uint32_t slots = req.need.size.tasks_per_node;

	if (!worker->has_node_info) /* the tasks need its name and address */
		return GANG_NEVER;
	if (!placement_is_eligible(reject) || !worker_entry_is_schedulable(table, worker) ||
	    worker->slots < slots)
		return GANG_NEVER;
	return reject == PLACEMENT_OK && worker->used_slots + slots <= worker->slots ? GANG_NOW
										     : GANG_LATER;
}

/* Higher is better, and 0 excludes the worker. */
static uint64_t score(const struct worker_table *table, const struct group_member *member,
		      const struct job_flow *flow, bool to_reserve)
{
	const struct worker_entry *worker = member->worker;
	const struct job_flow *holder = worker->allocations.gang;

	if (!to_reserve && worker->used_slots >= worker->slots)
		return 0;
	const enum gang_fit fit = gang_fit(table, worker, flow);

	if (fit < (to_reserve ? GANG_LATER : GANG_NOW) ||
	    (to_reserve && holder && holder->submitter->priority >= flow->submitter->priority))
		return 0;
	/* A failed job may not show which of its workers is broken. Other combinations do. */
	const struct failure_streak *streak =
		failure_streaks_find(&flow->submitter->owner->streaks, worker->id);
	const uint64_t failures = streak ? MIN(streak->count, 0xff) : 0;

	return (uint64_t)fit << 60 | (uint64_t)member->priority << 28 | (0xff - failures) << 20 |
	       (0xfffff - MIN(worker->used_slots, 0xfffff));
}

uint32_t gang_select(const struct worker_table *table, const struct job_flow *flow, bool to_reserve,
		     struct worker_entry *out[STEPS_MAX])
{
	struct worker_group *group = flow->job_class->group;
	const uint32_t nodes = flow->job_class->size.nodes;
	uint64_t scores[STEPS_MAX];
	uint32_t count = 0;

	worker_group_refresh(table, group);
	for (uint32_t i = 0; i < group->member_count; i++) {
		const uint64_t value = score(table, &group->members[i], flow, to_reserve);

		if (value == 0 || (count > 0 && count == nodes && value <= scores[count - 1]))
			continue;
		count += count < nodes;
		uint32_t at = count - 1;

		for (; at > 0 && scores[at - 1] < value; at--) {
			scores[at] = scores[at - 1];
			out[at] = out[at - 1];
		}
		scores[at] = value;
		out[at] = group->members[i].worker;
	}
	return count;
}

const char *gang_pending_reason(const struct worker_table *table, const struct job_flow *flow,
				char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &flow->job_class->size;
	struct resource_set named;
	const struct placement_requirements req = node_requirements(flow, &named);
	uint32_t counts[GANG_NOW + 1] = {0}, matching = 0, avoided = 0;
	char note[40] = "";

	for (uint32_t i = 0; i < table->count; i++) {
		const enum placement_reject reject =
			placement_check(table, table->entries[i], &req);

		counts[gang_fit(table, table->entries[i], flow)]++;
		matching += placement_is_eligible(reject) || reject == PLACEMENT_TOO_SMALL;
		avoided += reject == PLACEMENT_AVOIDED;
	}
	if (avoided > 0)
		snprintf(note, sizeof(note), "; avoids %u after failures", avoided);
	if (matching == 0 || counts[GANG_NOW] >= size->nodes || worker_group_is_full(req.group))
		return placement_pending_reason(table, &req, out);
	snprintf(out, PLACEMENT_REASON_MAX,
		 "needs %u worker%s with room for %u task%s each; connected and large enough: %u, "
		 "with room now: %u%s",
		 size->nodes, size->nodes == 1 ? "" : "s", size->tasks_per_node,
		 size->tasks_per_node == 1 ? "" : "s", counts[GANG_LATER] + counts[GANG_NOW],
		 counts[GANG_NOW], note);
	return out;
}
