/* Which queued jobs a hold or a limit keeps from starting. */
#include <sys/param.h>

#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"

bool submitter_outranks(const struct submitter *a, const struct submitter *b)
{
	if (a->level != b->level)
		return a->level > b->level;
	return a->owner->share.rank * OUTRANK_FACTOR < b->owner->share.rank;
}

/* --- Workers --- */

bool worker_hold_binds(const struct worker_hold *hold, const struct submitter *submitter)
{
	if (!hold->flow || hold->is_preemptible != (submitter->level <= JOB_PRIORITY_MAX))
		return false;
	const struct submitter *holder = hold->flow->submitter;

	if (hold->is_weak && holder->level == submitter->level)
		return hold->rank < submitter->owner->share.rank;
	return !submitter_outranks(submitter, holder);
}

void fair_queue_set_hold(struct fair_queue *queue, struct worker_entry *worker,
			 const struct worker_hold *hold)
{
	struct job_flow *previous = worker->allocations.hold.flow;

	if (previous) {
		previous->hold_count--;
		queue->hold_count--;
		worker_entry_room_changed(worker);
	}
	if (hold->flow) {
		hold->flow->hold_count++;
		queue->hold_count++;
	}
	worker->allocations.hold = *hold;
}

void fair_queue_release_workers(struct fair_queue *queue, const struct job_flow *flow)
{
	if (queue->due_flow == flow)
		queue->due_flow = NULL;
	queue->has_lost_hold |= flow->hold_count > 0;
	queue->version += flow->hold_count > 0;
	for (uint32_t i = 0; flow->hold_count > 0 && i < queue->workers->count; i++)
		if (queue->workers->entries[i]->allocations.hold.flow == flow)
			fair_queue_set_hold(queue, queue->workers->entries[i],
					    &(struct worker_hold){0});
}

/* --- Limits --- */

bool limit_hold_binds(const struct limit_hold *hold, const struct submitter *submitter)
{
	if (!hold->flow || submitter_outranks(submitter, hold->flow->submitter))
		return false;
	return hold->binds_equals || submitter->level < hold->flow->submitter->level;
}

static bool is_behind(const struct job_flow *flow, const struct limit_hold *hold)
{
	return limit_hold_binds(hold, flow->submitter) &&
	       flow->plan_position < hold->flow->plan_position;
}

struct job_size job_flow_counted_size(const struct job_flow *flow)
{
	const struct job_size *size = &flow->job_class->size;

	return flow->whole_worker ? job_size_of_worker(size, flow->whole_worker) : *size;
}

struct limit_excess job_flow_find_excess(const struct job_flow *flow, uint32_t count)
{
	const struct owner_entry *owner = flow->submitter->owner;
	struct job_size size = job_flow_counted_size(flow);

	size.nodes = MAX(size.nodes, 1) * count;
	size.tasks_per_node = MAX(size.tasks_per_node, 1);
	if (!is_behind(flow, &owner->hold))
		return owner_find_excess(flow->owners, owner, &owner->running, &size, NULL);
	const struct job_size kept = job_flow_counted_size(owner->hold.flow);

	return owner_find_excess(flow->owners, owner, &owner->running, &size, &kept);
}

bool fair_queue_is_within_limits(const struct fair_queue *queue, const struct job_flow *flow)
{
	return !owner_has_limits(&queue->owners, flow->submitter->owner) ||
	       job_flow_find_excess(flow, 1).bound == BOUND_NONE;
}

static bool has_room(const struct worker_group *group, const struct job_flow *flow, uint32_t count)
{
	uint32_t active = group->active_jobs + count * job_size_tasks(&flow->job_class->size);

	if (is_behind(flow, &group->hold) && flow->job_class != group->hold.flow->job_class)
		active += job_size_tasks(&group->hold.flow->job_class->size);
	return worker_group_allows(group, active);
}

const struct worker_group *job_flow_full_group(const struct worker_table *table,
					       const struct job_flow *flow)
{
	if (!has_room(table->groups[0], flow, 1))
		return table->groups[0];
	return has_room(flow->job_class->group, flow, 1) ? NULL : flow->job_class->group;
}

bool fair_queue_allows(const struct fair_queue *queue, const struct job_flow *flow, uint32_t count)
{
	return job_flow_find_excess(flow, count).bound == BOUND_NONE &&
	       has_room(queue->workers->groups[0], flow, count) &&
	       has_room(flow->job_class->group, flow, count);
}
