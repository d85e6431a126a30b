/* Merges the submitters' flows into one short list. */
#include "sched/director/placement/candidates.h"

#include <sys/param.h>

#include "sched/director/model/worker_group.h"

/* With fair share, an owner gets one more reservation for each such lead of the others. A smaller
 * value gives more exact shares, and leaves more idle. */
#define RANK_GAP    0.015
#define LIMITED_MAX 2u

struct list {
	struct candidate *items;
	uint32_t count, max;
};

static bool is_ahead(const struct candidate *a, const struct candidate *b)
{
	if (a->flow->submitter->level != b->flow->submitter->level)
		return a->flow->submitter->level > b->flow->submitter->level;
	if (a->sort_rank != b->sort_rank)
		return a->sort_rank < b->sort_rank;
	return a->since_us != b->since_us ? a->since_us < b->since_us
					  : a->job->stamp < b->job->stamp;
}

/* Returns false if the list is full of earlier ones. */
static bool insert(struct list *list, struct candidate candidate)
{
	if (list->count == list->max && !is_ahead(&candidate, &list->items[list->max - 1]))
		return false;
	list->count = MIN(list->count + 1, list->max);
	uint32_t at = list->count - 1;

	for (; at > 0 && is_ahead(&candidate, &list->items[at - 1]); at--)
		list->items[at] = list->items[at - 1];
	list->items[at] = candidate;
	return true;
}

/* Holds on limits do not count here, because they belong to the last plan. */
static bool is_at_limit(const struct job_flow *flow)
{
	const struct owner_entry *owner = flow->submitter->owner;
	const struct job_size size = job_flow_counted_size(flow);

	return worker_group_is_full(flow->job_class->group) ||
	       owner_find_excess(flow->owners, owner, &owner->running, &size, NULL).bound !=
		       BOUND_NONE;
}

static bool could_hold_limit(const struct job_flow *flow)
{
	return flow->is_large && owner_find_excess(flow->owners, flow->submitter->owner, NULL,
						   &flow->job_class->size, NULL)
						 .bound == BOUND_NONE;
}

static void add_flows(struct list *list, const struct flow_tree *tree, uint32_t per_flow)
{
	struct flow_node *node = NULL;
	uint32_t limited = 0, limited_large = 0;

	while (limited < list->max && (node = flow_tree_next(tree, node, flow_may_start, NULL))) {
		struct job_flow *flow = (struct job_flow *)node;
		struct candidate candidate = {.flow = flow, .job = TAILQ_FIRST(&flow->jobs)};
		const bool is_limited = is_at_limit(flow);

		limited += is_limited;
		if (is_limited && (!could_hold_limit(flow) || limited_large++ >= LIMITED_MAX))
			continue;
		if (!insert(list, candidate))
			return;
		for (uint32_t i = 1; i < MIN(per_flow, flow->job_count) && !is_limited; i++) {
			candidate.job = TAILQ_NEXT(candidate.job, link);
			if (!insert(list, candidate))
				break;
		}
	}
}

static void add_submitter(struct list *all, const struct submitter *submitter, uint32_t max,
			  uint32_t per_flow)
{
	struct candidate items[PLAN_DEPTH];
	struct list own = {.items = items, .max = max};
	double earlier_rank = 0;

	add_flows(&own, &submitter->blocked, per_flow);
	add_flows(&own, &submitter->flows, per_flow);
	for (uint32_t i = 0; i < own.count; i++) {
		struct candidate next = own.items[i];
		const bool is_holder =
			next.flow->hold_count > 0 && next.job == TAILQ_FIRST(&next.flow->jobs);

		next.rank = submitter->owner->share.rank * (1 + i * RANK_GAP);
		next.sort_rank =
			MAX(earlier_rank, is_holder ? next.rank / OUTRANK_FACTOR : next.rank);
		next.since_us = MAX(next.job->stamp, submitter->turn_us);
		earlier_rank = next.sort_rank;
		if (!insert(all, next))
			return;
	}
}

uint32_t candidates_list(const struct fair_queue *queue, uint32_t per_submitter, uint32_t per_flow,
			 struct candidate out[PLAN_DEPTH])
{
	struct list all = {.items = out, .max = PLAN_DEPTH};

	for (uint32_t i = 0; i < queue->owners.count; i++) {
		const struct owner_entry *owner = queue->owners.entries[i];
		const struct submitter *submitter;

		if (owner_limit(&queue->owners, owner, LIMIT_RUNNING) == 0)
			continue;
		LIST_FOREACH (submitter, &owner->submitters, owner_link)
			add_submitter(&all, submitter, per_submitter, per_flow);
	}
	return all.count;
}
