/* Sums up the jobs with `always` that count towards a limit. */
#include "sched/director/placement/always_limits.h"

#include "sched/director/model/worker_group.h"

bool always_limits_is_between_attempts(const struct job_entry *entry)
{
	return entry->state == JOB_SCHEDULED && job_size_any(&entry->flow->job_class->size);
}

bool always_limits_has_place(const struct job_entry *entry)
{
	return entry->state != JOB_STOPPED && (entry->attempt > 0 || entry->inherits_place);
}

const struct job_entry *always_limits_find_placed(const struct job_index *index,
						  const struct job_flow *flow)
{
	for (uint32_t i = 0; i < index->always.count; i++) {
		const struct job_entry *entry = index->always.entries[i];

		if (entry->flow == flow && entry->state == JOB_QUEUED &&
		    always_limits_has_place(entry))
			return entry;
	}
	return nullptr;
}

static bool replaces(const struct job_index *index, const struct job_entry *entry,
		     const struct job_entry *old)
{
	for (const struct dependency_edge *edge =
		     dependency_index_first_edge(&index->dependencies, old->id);
	     edge; edge = TAILQ_NEXT(edge, link))
		if (id_equal(edge->dependent->job, entry->id))
			return true;
	return false;
}

static bool counts(const struct job_index *index, const struct job_entry *entry,
		   const struct job_flow *flow, const struct job_entry *self)
{
	if (entry == self)
		return false;
	if (!self || !always_limits_has_place(self))
		return always_limits_has_place(entry);
	if (self->flow == flow)
		return entry->worker || always_limits_is_between_attempts(entry);
	/* A changed replacement. It also replaces an earlier one that still waits for `self`. */
	return always_limits_has_place(entry) && !replaces(index, entry, self);
}

struct limit_excess always_limits_owner_excess(const struct job_index *index,
					       const struct job_flow *flow,
					       const struct job_entry *self)
{
	const struct owner_entry *owner = flow->submitter->owner;
	const struct job_size size = job_flow_counted_size(flow);
	struct resource_total running = {0};

	if (!owner_has_limits(flow->owners, owner))
		return (struct limit_excess){.bound = BOUND_NONE};
	for (uint32_t i = 0; i < index->always.count; i++) {
		const struct job_entry *other = index->always.entries[i];

		if (!counts(index, other, flow, self) || other->flow->submitter->owner != owner)
			continue;
		const struct job_size held = job_flow_counted_size(other->flow);

		resource_total_add(&running, 1, &held);
	}
	const struct limit_excess excess = owner_find_excess(flow->owners, owner, &running, &size);

	resource_total_fini(&running);
	return excess;
}

const struct worker_group *always_limits_full_group(const struct job_index *index,
						    const struct job_flow *flow,
						    const struct job_entry *self)
{
	const struct worker_group *all = index->workers->groups[0], *group = flow->job_class->group;
	uint32_t count = 1, count_in_group = 1;

	if (all->record.max_active == 0 && group->record.max_active == 0)
		return NULL;
	for (uint32_t i = 0; i < index->always.count; i++) {
		const struct job_entry *other = index->always.entries[i];

		if (!counts(index, other, flow, self))
			continue;
		count++;
		count_in_group += other->flow->job_class->group == group;
	}
	if (!worker_group_allows(all, count))
		return all;
	return worker_group_allows(group, count_in_group) ? NULL : group;
}

bool always_limits_allow(const struct job_index *index, const struct job_flow *flow,
			 const struct job_entry *self)
{
	return always_limits_owner_excess(index, flow, self).bound == BOUND_NONE &&
	       !always_limits_full_group(index, flow, self);
}
