/* The order in which the fair queue serves its submitters and flows. */
#include "sched/director/model/fair_queue.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"

_Static_assert(offsetof(struct job_flow, node) == 0, "nodes are cast to flows");
_Static_assert(offsetof(struct submitter, node) == 0, "nodes are cast to submitters");
_Static_assert(offsetof(struct job_class, node) == 0, "nodes are cast to classes");

/* The flows of a blocked class that stay active, for unblocking and the planner to find. */
#define ACTIVE_FLOWS 8u
/* A position in `ready` is the level, then the rank if fair share is on, then the round. */
#define LEVEL_SHIFT 56
#define RANK_SHIFT  25
#define LEVEL_MAX   (2 * JOB_PRIORITY_MAX + 1)
/* Wide jobs that run back to back need the workers emptied only once. */
#define GANGS_PER_TURN          16u
#define SMALLEST_SUBMITTERS_MAX 16u

/* --- the order of submitters --- */

static uint64_t position_of(const struct fair_queue *queue, const struct submitter *submitter)
{
	const uint64_t level = (uint64_t)(LEVEL_MAX - submitter->level) << LEVEL_SHIFT;

	if (!fair_share_is_on(&queue->owners.share))
		return level | submitter->round;
	/* Floats that are not negative have the same order as their bits. */
	const float rank = (float)submitter->owner->share.rank;
	uint32_t bits;

	memcpy(&bits, &rank, sizeof(bits));
	return level | (uint64_t)bits << RANK_SHIFT | submitter->round % (1u << RANK_SHIFT);
}

static void insert_node(struct fair_queue *queue, struct flow_tree *tree, struct flow_node *node,
			uint64_t stamp)
{
	node->stamp = stamp;
	node->own.serial = ++queue->last_flow_serial;
	flow_tree_insert(tree, node);
}

/* Have `node` in the tree at `stamp` if it is wanted, and otherwise not. */
static void sync_node(struct fair_queue *queue, struct flow_tree *tree, struct flow_node *node,
		      bool *linked, bool wanted, uint64_t stamp)
{
	if (*linked && (!wanted || node->stamp != stamp)) {
		flow_tree_remove(tree, node);
		*linked = false;
	}
	if (wanted && !*linked)
		insert_node(queue, tree, node, stamp);
	*linked = wanted;
}

static void sync_submitter(struct fair_queue *queue, struct submitter *submitter)
{
	sync_node(queue, &queue->ready, &submitter->node, &submitter->is_ready,
		  submitter->flows.root && !submitter->at_limit, position_of(queue, submitter));
}

/* --- owners' limits --- */

/* Some of the owner's jobs may now be within its limits. */
static void wake_owner(struct fair_queue *queue, const struct owner_entry *owner)
{
	struct submitter *submitter;

	queue->owners.version += owner_has_limits(&queue->owners, owner);
	LIST_FOREACH (submitter, &owner->submitters, owner_link) {
		submitter->at_limit = false;
		sync_submitter(queue, submitter);
	}
}

/* Call when the flow's first job no longer waits. */
static void release_limits(struct fair_queue *queue, struct job_flow *flow)
{
	struct owner_entry *owner = flow->submitter->owner;

	flow->plan_position = flow->passed_count = 0;
	if (queue->workers->groups[0]->hold.flow == flow)
		queue->workers->groups[0]->hold = (struct limit_hold){0};
	if (flow->job_class->group->hold.flow == flow)
		flow->job_class->group->hold = (struct limit_hold){0};
	if (owner->hold.flow != flow)
		return;
	owner->hold = (struct limit_hold){0};
	wake_owner(queue, owner);
}

void fair_queue_clear_plan(struct fair_queue *queue)
{
	for (uint32_t i = 0; i < queue->workers->count; i++) {
		struct worker_entry *worker = queue->workers->entries[i];

		if (worker->allocations.hold.flow)
			fair_queue_set_hold(queue, worker, &(struct worker_hold){0});
		if (worker->allocations.is_claimed)
			worker_entry_room_changed(worker);
		worker->allocations.is_claimed = false;
	}
	for (uint32_t i = 0; i < queue->workers->group_count; i++)
		queue->workers->groups[i]->hold = (struct limit_hold){0};
	for (uint32_t i = 0; i < queue->owners.count; i++) {
		if (queue->owners.entries[i]->hold.flow)
			wake_owner(queue, queue->owners.entries[i]);
		queue->owners.entries[i]->hold = (struct limit_hold){0};
	}
	queue->due_flow = NULL;
	queue->has_lost_hold = false;
}

/* In a submitter's `flows`, the mask has a bit for each enum owner_bound. */
static struct flow_summary summarize_excess(const struct limit_excess *excess,
					    const struct job_size *size)
{
	struct flow_summary summary = {.wait_mask = UINT64_C(1) << excess->bound,
				       .duration_us = INT64_MAX,
				       .least = {{INT64_MAX, INT32_MAX, INT32_MAX}}};

	if (excess->bound == BOUND_MEMORY)
		summary.least[0].memory = (int64_t)excess->needed;
	else if (excess->bound == BOUND_CPU)
		summary.least[0].cpu_percent = (int32_t)MIN(excess->needed, INT32_MAX);
	else if (excess->bound != BOUND_NONE)
		summary.least[0].units = (int32_t)MIN(excess->needed, INT32_MAX);
	else if (size->duration_us > 0 && size->duration_us < INT64_MAX / STEPS_MAX)
		summary.duration_us = (int64_t)size->duration_us * job_size_tasks(size);
	return summary;
}

struct limit_search {
	const struct owner_table *table;
	const struct owner_entry *owner;
	const struct job_size *kept;
};

static bool may_be_within_limits(const struct flow_summary *summary, const void *context)
{
	const struct limit_search *search = context;
	const struct least_need *least = &summary->least[0];

	for (uint64_t mask = summary->wait_mask; mask; mask &= mask - 1) {
		const enum owner_bound bound = (enum owner_bound)__builtin_ctzll(mask);
		const int64_t needed = bound == BOUND_MEMORY ? least->memory
				       : bound == BOUND_CPU  ? least->cpu_percent
							     : least->units;

		if (bound == BOUND_NONE ||
		    (uint64_t)needed <=
			    owner_remaining(search->table, search->owner, bound, search->kept))
			return true;
	}
	return false;
}

/* The submitter's first flow that is not known to exceed a limit, or NULL. */
static struct job_flow *first_candidate(const struct fair_queue *queue,
					const struct submitter *submitter)
{
	struct limit_search search = {.table = &queue->owners, .owner = submitter->owner};
	struct job_size kept;

	if (!owner_has_limits(search.table, search.owner))
		return (struct job_flow *)flow_tree_first(&submitter->flows);
	if (owner_remaining(search.table, search.owner, BOUND_RUNNING, NULL) == 0)
		return NULL;
	/* This hides the holder too, and the flows ahead of it. The planner checks those. */
	if (limit_hold_binds(&search.owner->hold, submitter)) {
		kept = job_flow_counted_size(search.owner->hold.flow);
		search.kept = &kept;
	}
	return (struct job_flow *)flow_tree_next(&submitter->flows, NULL, may_be_within_limits,
						 &search);
}

/* --- the trees of flows (invariants 1 and 4) --- */

static struct flow_summary summarize_block(const struct class_block *block)
{
	const struct job_size *size = &block->need.size;
	struct flow_summary summary = {.wait_mask = block->wait_mask,
				       .duration_us = size->duration_us ? (int64_t)size->duration_us
									: INT64_MAX};
	int64_t units = 0;

	for (uint32_t i = 0; size->named && i < size->named->count; i++)
		units += size->named->items[i].count;
	for (int i = 0; i < BOTTLENECK_COUNT; i++)
		summary.least[i] = (struct least_need){INT64_MAX, INT32_MAX, INT32_MAX};
	if (block->wait_mask & ~WAIT_BIT_GANG)
		summary.least[block->need.alone ? BOTTLENECK_ALONE : block->bottleneck] =
			(struct least_need){size->memory,
					    (int32_t)MIN(size->cpu_percent, INT32_MAX),
					    (int32_t)MIN(units, INT32_MAX)};
	return summary;
}

static void unlink_flow(struct job_flow *flow)
{
	struct job_class *job_class = flow->job_class;

	if (flow->state == FLOW_EMPTY)
		return;
	flow_tree_remove(flow->tree, &flow->node);
	if (flow->tree == &flow->submitter->blocked)
		job_class->group->blocked_flows -= flow->node.own.wait_mask == WAIT_BIT_GROUP;
	if (flow->state == FLOW_ACTIVE) {
		LIST_REMOVE(flow, class_link);
		job_class->active_count--;
	}
	flow->state = FLOW_EMPTY;
	flow->tree = NULL;
}

/* Add an unlinked flow that has a job to its submitter, as active or limited. */
static void link_flow(struct fair_queue *queue, struct job_flow *flow)
{
	const struct limit_excess excess = job_flow_find_excess(flow, 1);
	struct job_class *job_class = flow->job_class;
	struct submitter *submitter = flow->submitter;
	const bool blocked = excess.bound == BOUND_NONE && job_class->blocked;

	flow->state = excess.bound == BOUND_NONE ? FLOW_ACTIVE : FLOW_LIMITED;
	flow->tree = blocked ? &submitter->blocked : &submitter->flows;
	flow->node.own = blocked ? summarize_block(&job_class->block)
				 : summarize_excess(&excess, &job_class->size);
	insert_node(queue, flow->tree, &flow->node, TAILQ_FIRST(&flow->jobs)->stamp);
	if (flow->state == FLOW_LIMITED)
		return;
	LIST_INSERT_HEAD(&job_class->active, flow, class_link);
	job_class->active_count++;
	if (!blocked) {
		submitter->at_limit = false;
		return;
	}
	queue->last_blocked_serial = queue->last_flow_serial;
	job_class->group->blocked_flows += flow->node.own.wait_mask == WAIT_BIT_GROUP;
	if (!submitter->in_blocked_list)
		LIST_INSERT_HEAD(&queue->blocked, submitter, blocked_link);
	submitter->in_blocked_list = true;
}

/* The caller then calls sync_class(), as after the next three. */
static void relink_flow(struct fair_queue *queue, struct job_flow *flow)
{
	const struct job_class *job_class = flow->job_class;
	const bool is_large =
		flow->job_count > 0 && (job_size_any(&job_class->size) ||
					job_class->size.nodes > 0 || job_class->block.needs_slot);

	queue->large_flows += (uint32_t)is_large - flow->is_large;
	flow->is_large = is_large;
	unlink_flow(flow);
	if (TAILQ_EMPTY(&flow->jobs))
		release_limits(queue, flow);
	else
		link_flow(queue, flow);
	if (flow->state != FLOW_ACTIVE)
		fair_queue_release_workers(queue, flow);
	sync_submitter(queue, flow->submitter);
}

static void relink_active_flows(struct fair_queue *queue, const struct job_class *job_class)
{
	/* A flow is added at the head, so it is not visited again. */
	for (struct job_flow *flow = LIST_FIRST(&job_class->active), *next; flow; flow = next) {
		next = LIST_NEXT(flow, class_link);
		relink_flow(queue, flow);
	}
}

static void move_to_overflow(struct fair_queue *queue, struct job_flow *flow)
{
	unlink_flow(flow);
	flow->state = FLOW_OVERFLOW;
	flow->tree = &flow->job_class->overflow;
	insert_node(queue, flow->tree, &flow->node, position_of(queue, flow->submitter));
	sync_submitter(queue, flow->submitter);
}

/* Take the first flow out of the overflow, or only correct its stamp if that is out of date. */
static void advance_overflow(struct fair_queue *queue, const struct job_class *job_class)
{
	struct job_flow *flow = (struct job_flow *)flow_tree_first(&job_class->overflow);

	if (flow->node.stamp == position_of(queue, flow->submitter))
		relink_flow(queue, flow);
	else
		move_to_overflow(queue, flow);
}

/* Move all active flows to the overflow, from which sync_class() takes the first few back. */
static void overflow_active_flows(struct fair_queue *queue, const struct job_class *job_class)
{
	for (struct job_flow *flow = LIST_FIRST(&job_class->active), *next; flow; flow = next) {
		next = LIST_NEXT(flow, class_link);
		if (flow->hold_count == 0)
			move_to_overflow(queue, flow);
	}
}

static void set_blocked(struct fair_queue *queue, struct job_class *job_class, bool blocked)
{
	if (job_class->size.nodes > 0 && blocked && !job_class->blocked) {
		TAILQ_INSERT_TAIL(&queue->blocked_gangs, job_class, gang_link);
		queue->blocked_gang_count++;
	} else if (job_class->size.nodes > 0 && !blocked && job_class->blocked) {
		TAILQ_REMOVE(&queue->blocked_gangs, job_class, gang_link);
		queue->blocked_gang_count--;
	}
	job_class->blocked = blocked;
}

static void sync_class(struct fair_queue *queue, struct job_class *job_class)
{
	if (job_class->blocked && job_class->active_count > 2 * ACTIVE_FLOWS)
		overflow_active_flows(queue, job_class);
	while (job_class->blocked && job_class->active_count < ACTIVE_FLOWS &&
	       job_class->overflow.root)
		advance_overflow(queue, job_class);
	if (job_class->active_count == 0)
		set_blocked(queue, job_class, false);
	const struct flow_node *first = flow_tree_first(&job_class->overflow);
	sync_node(queue, &queue->open_classes, &job_class->node, &job_class->is_open,
		  first && !job_class->blocked, first ? first->stamp : 0);
}

/* Call after a change to the flow's jobs. */
static void sync_flow(struct fair_queue *queue, struct job_flow *flow)
{
	const struct queue_node *first = TAILQ_FIRST(&flow->jobs);

	if (first && flow->state != FLOW_EMPTY &&
	    (flow->state == FLOW_OVERFLOW || flow->node.stamp == first->stamp))
		return;
	queue->version++;
	relink_flow(queue, flow);
	sync_class(queue, flow->job_class);
}

/* --- jobs --- */

void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp)
{
	stamp_list_insert(&flow->jobs, node, stamp);
	queue->waiting_flows += flow->job_count == 0;
	queue->preemptible_count += flow->job_class->size.preemptible;
	queue->version += queue->preemptible_running > 0;
	flow->job_count++;
	sync_flow(queue, flow);
	queue->count++;
}

void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node)
{
	must(queue->count > 0);
	stamp_list_remove(&flow->jobs, node);
	flow->job_count--;
	queue->waiting_flows -= flow->job_count == 0;
	queue->preemptible_count -= flow->job_class->size.preemptible;
	sync_flow(queue, flow);
	queue->count--;
}

struct queue_node *fair_queue_first(struct fair_queue *queue)
{
	for (;;) {
		struct submitter *submitter = (void *)flow_tree_first(&queue->ready);
		struct job_class *open = (void *)flow_tree_first(&queue->open_classes);

		if (open && (!submitter || open->node.stamp <= submitter->node.stamp)) {
			advance_overflow(queue, open);
			sync_class(queue, open);
			continue;
		}
		if (!submitter)
			return NULL;
		struct job_flow *flow = first_candidate(queue, submitter);
		if (!flow) {
			submitter->at_limit = true;
			sync_submitter(queue, submitter);
			continue;
		}
		if (fair_queue_is_ready(queue, flow))
			return TAILQ_FIRST(&flow->jobs);
		fair_queue_recheck_limits(queue, flow);
	}
}

bool fair_queue_is_ready(const struct fair_queue *queue, const struct job_flow *flow)
{
	return flow->state == FLOW_ACTIVE && !flow->job_class->blocked &&
	       fair_queue_is_within_limits(queue, flow);
}

void fair_queue_recheck_limits(struct fair_queue *queue, struct job_flow *flow)
{
	if (fair_queue_is_within_limits(queue, flow)) /* no worker has searched for this flow */
		fair_queue_unblock(queue, flow->job_class);
	relink_flow(queue, flow);
	sync_class(queue, flow->job_class);
}

bool flow_may_start(const struct flow_summary *summary, const void *context)
{
	(void)context;
	return summary->wait_mask != 0;
}

static bool is_as_small(const struct flow_summary *summary, const void *least)
{
	return summary->duration_us <= ((const struct flow_summary *)least)->duration_us;
}

struct job_flow *fair_queue_smallest(const struct fair_queue *queue, struct job_flow *first)
{
	struct submitter *submitter = first->submitter;
	struct job_flow *best = first;

	for (uint32_t i = 0; i < SMALLEST_SUBMITTERS_MAX; i++) {
		struct job_flow *flow = (void *)flow_tree_next(&submitter->flows, NULL, is_as_small,
							       &submitter->flows.root->subtree);

		if (flow->node.own.duration_us < best->node.own.duration_us &&
		    fair_queue_is_ready(queue, flow))
			best = flow;
		/* Submitters have no summaries, so each passes this filter. */
		submitter = (void *)flow_tree_next(&queue->ready, &submitter->node, is_as_small,
						   &submitter->node.own);
		if (!submitter || submitter_outranks(first->submitter, submitter))
			break;
	}
	return best;
}

/* A job that is backfilled ahead of the submitter's own does not use up its turn. */
static void count_turn(const struct fair_queue *queue, const struct job_flow *flow)
{
	struct submitter *submitter = flow->submitter;
	const struct flow_node *blocked =
		flow_tree_next(&submitter->blocked, NULL, flow_may_start, NULL);

	if (blocked && blocked->stamp < flow->node.stamp &&
	    (flow->hold_count == 0 || ((const struct job_flow *)blocked)->hold_count > 0))
		return;
	if (flow_tree_first(&submitter->flows) != &flow->node && flow->hold_count == 0)
		return;
	if ((flow->job_class->size.nodes > 1) && ++submitter->turn_gangs < GANGS_PER_TURN)
		return;
	submitter->turn_gangs = 0;
	submitter->turn_us = queue->workers->stamp_us;
}

void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow)
{
	count_turn(queue, flow);
	flow->job_class->has_waited = false;
	flow->job_class->plan_position = 0;
	release_limits(queue, flow);
	/* Fair share holds workers for several jobs of a flow. Those are partly empty by now. */
	if (flow->hold_count <= MAX(flow->job_class->size.nodes, 1))
		fair_queue_release_workers(queue, flow);
	if (queue->due_flow == flow)
		queue->due_flow = NULL;
	flow->submitter->round = ++queue->round_stamp;
	sync_submitter(queue, flow->submitter);
}

/* --- owners --- */

void fair_queue_charge(struct fair_queue *queue, struct owner_entry *owner)
{
	struct owner_table *owners = &queue->owners;
	struct submitter *submitter;

	if (fair_share_is_on(&owners->share))
		fair_share_charge(&owners->share, &owner->share, &owner->running,
				  owner_weight(owners, owner));
	LIST_FOREACH (submitter, &owner->submitters, owner_link)
		sync_submitter(queue, submitter);
}

void fair_queue_add_running(struct fair_queue *queue, const struct job_flow *flow,
			    const struct job_size *held)
{
	struct owner_entry *owner = flow->submitter->owner;

	resource_total_add(&owner->running, 1, held);
	queue->preemptible_running += flow->job_class->size.preemptible;
	queue->version++;
	fair_queue_charge(queue, owner);
}

void fair_queue_remove_running(struct fair_queue *queue, const struct job_flow *flow,
			       const struct job_size *held)
{
	struct owner_entry *owner = flow->submitter->owner;

	resource_total_remove(&owner->running, held);
	queue->preemptible_running -= flow->job_class->size.preemptible;
	queue->version++;
	queue->limits_eased |= owner->waits_for_whole_worker;
	owner->waits_for_whole_worker &= owner->queued > 0;
	wake_owner(queue, owner);
	fair_queue_charge(queue, owner);
}

void fair_queue_reorder(struct fair_queue *queue, struct owner_entry *owner)
{
	const struct submitter *submitter;
	struct job_flow *flow;

	queue->version++;
	fair_queue_charge(queue, owner);
	LIST_FOREACH (submitter, &owner->submitters, owner_link)
		LIST_FOREACH (flow, &submitter->all_flows, submitter_link) {
			free(flow->whole_worker);
			flow->whole_worker = NULL;
			fair_queue_unblock(queue, flow->job_class);
			relink_flow(queue, flow);
			sync_class(queue, flow->job_class);
		}
}

/* It borrows from the shared class, to which the flow keeps its reference. */
static void add_private_class(struct fair_queue *queue, struct job_flow *flow)
{
	const struct job_class *shared = flow->shared_class;

	flow->private_class = must_malloc(sizeof(*flow->private_class));
	*flow->private_class =
		(struct job_class){.group = shared->group,
				   .constraints = shared->constraints,
				   .required_capabilities = shared->required_capabilities,
				   .size = shared->size,
				   .node_size = shared->node_size,
				   .failed_worker = shared->failed_worker,
				   .serial = ++queue->last_class_serial};
	queue->avoiding_flows++;
}

bool fair_queue_update_class(struct fair_queue *queue, struct job_flow *flow)
{
	const bool is_private = flow->submitter->owner->streaks.suspected_count > 0 ||
				flow->whole_worker ||
				(queue->workers->has_full_owner &&
				 (flow->shared_class->required_capabilities & NEEDS_RESULT_ROOM));
	struct job_class *old = flow->job_class;

	if (is_private == (old != flow->shared_class))
		return false;
	if (!flow->private_class)
		add_private_class(queue, flow);
	fair_queue_release_workers(queue, flow);
	fair_queue_unblock(queue, old); /* it may be blocked on behalf of this flow */
	unlink_flow(flow);
	sync_class(queue, old);
	queue->version++; /* the new class has no position in the plan */
	flow->job_class = is_private ? flow->private_class : flow->shared_class;
	fair_queue_unblock(queue, flow->job_class); /* no worker has searched for this flow */
	relink_flow(queue, flow);
	sync_class(queue, flow->job_class);
	return true;
}

void fair_queue_reconsider(struct fair_queue *queue, const struct owner_entry *owner)
{
	const struct submitter *submitter;
	const struct job_flow *flow;

	queue->version++;
	LIST_FOREACH (submitter, &owner->submitters, owner_link)
		LIST_FOREACH (flow, &submitter->all_flows, submitter_link)
			if (flow->job_class->block.avoidance != AVOID_NONE ||
			    flow->job_class == flow->private_class)
				fair_queue_unblock(queue, flow->job_class);
}

/* --- blocked classes --- */

void fair_queue_block(struct fair_queue *queue, struct job_class *job_class,
		      const struct class_block *block)
{
	must(!job_class->blocked);
	set_blocked(queue, job_class, true);
	job_class->has_waited = true;
	job_class->block = *block;
	if (job_class->overflow.root || job_class->active_count > ACTIVE_FLOWS)
		overflow_active_flows(queue, job_class);
	relink_active_flows(queue, job_class);
	sync_class(queue, job_class);
}

void fair_queue_unblock(struct fair_queue *queue, struct job_class *job_class)
{
	if (!job_class->blocked)
		return;
	set_blocked(queue, job_class, false);
	relink_active_flows(queue, job_class);
	sync_class(queue, job_class);
}

void fair_queue_unblock_all(struct fair_queue *queue)
{
	const struct submitter *submitter;
	const struct job_flow *flow;

	LIST_FOREACH (submitter, &queue->blocked, blocked_link)
		while ((flow = (const void *)flow_tree_first(&submitter->blocked)))
			fair_queue_unblock(queue, flow->job_class);
}

void fair_queue_prune_blocked(struct fair_queue *queue)
{
	for (struct submitter *submitter = LIST_FIRST(&queue->blocked), *next; submitter;
	     submitter = next) {
		next = LIST_NEXT(submitter, blocked_link);
		submitter->in_blocked_list = submitter->blocked.root != NULL;
		if (!submitter->in_blocked_list)
			LIST_REMOVE(submitter, blocked_link);
	}
}

/* --- lifetime --- */

void fair_queue_init(struct fair_queue *queue, struct worker_table *workers)
{
	*queue = (struct fair_queue){.workers = workers};
	TAILQ_INIT(&queue->blocked_gangs);
}

void fair_queue_fini(struct fair_queue *queue)
{
	while (queue->flows) {
		struct job_flow *flow = *(struct job_flow **)queue->flows;

		set_blocked(queue, flow->job_class, false); /* so that no other flow is relinked */
		TAILQ_INIT(&flow->jobs);
		sync_flow(queue, flow);
		flow->ref_count = 1;
		fair_queue_unref_flow(queue, flow);
	}
	owner_table_fini(&queue->owners);
	fair_queue_init(queue, queue->workers);
}
