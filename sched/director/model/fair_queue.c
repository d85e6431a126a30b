/* The fair queue's classes, flows and submitters, which are created on demand and freed with their
 * last job. */
#include "sched/director/model/fair_queue.h"

#include <search.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"

_Static_assert(offsetof(struct job_flow, node) == 0, "nodes are cast to flows");
_Static_assert(offsetof(struct submitter, node) == 0, "nodes are cast to submitters");

/* --- holds --- */

void fair_queue_set_hold(struct fair_queue *queue, struct worker_entry *worker,
			 const struct worker_hold *hold)
{
	struct job_flow *previous = worker->allocations.hold.flow;

	if (!previous && !hold->flow)
		return;
	if (previous) {
		previous->hold_count--;
		queue->hold_count--;
	}
	if (hold->flow) {
		hold->flow->hold_count++;
		queue->hold_count++;
	}
	worker->allocations.hold = *hold;
	worker->allocations.hold.size = hold->flow ? &hold->flow->job_class->size : NULL;
	worker_entry_refresh_room(worker);
}

static void release_holds(struct fair_queue *queue, const struct job_flow *flow)
{
	for (uint32_t i = 0; flow->hold_count > 0 && i < queue->workers->count; i++)
		if (queue->workers->entries[i]->allocations.hold.flow == flow)
			fair_queue_set_hold(queue, queue->workers->entries[i],
					    &(struct worker_hold){0});
}

/* --- ready lists (invariant 1) --- */

/* Link `node` at `stamp` if it is ready, otherwise unlink it. */
static void sync_node(struct stamp_list *list, struct queue_node *node, bool ready, uint64_t stamp)
{
	if (node->linked && (!ready || node->stamp != stamp))
		stamp_list_remove(list, node);
	if (ready && !node->linked)
		stamp_list_insert(list, node, stamp);
}

static struct flow_summary summarize_block(const struct class_block *block)
{
	const struct job_size *size = &block->need.size;
	struct flow_summary summary = {.wait_mask = block->wait_mask,
				       .duration_us = size->duration_us ? (int64_t)size->duration_us
									: INT64_MAX};
	int64_t units = 0;

	if (job_size_any(size) || block->needs_slot)
		summary.hold_mask = block->wait_mask;
	for (uint32_t i = 0; size->named && i < size->named->count; i++)
		units += size->named->items[i].count;
	for (int i = 0; i < BOTTLENECK_COUNT; i++)
		summary.least[i] = (struct least_need){INT64_MAX, INT32_MAX, INT32_MAX};
	if (block->wait_mask != 0)
		summary.least[block->bottleneck] = (struct least_need){
			size->memory, (int32_t)MIN(size->cpu_percent, INT32_MAX),
			(int32_t)MIN(units, INT32_MAX)};
	return summary;
}

static void link_flow(struct fair_queue *queue, struct job_flow *flow, struct flow_tree *tree)
{
	const struct job_class *job_class = flow->job_class;
	struct submitter *submitter = flow->submitter;

	flow->tree = tree;
	flow->node.stamp = TAILQ_FIRST(&flow->jobs)->stamp;
	flow->node.own =
		job_class->blocked ? summarize_block(&job_class->block) : (struct flow_summary){0};
	flow->node.own.serial = ++queue->last_flow_serial;
	flow_tree_insert(tree, &flow->node);
	if (!job_class->blocked)
		return;
	queue->last_blocked_serial = queue->last_flow_serial;
	job_class->group->blocked_flows += flow->node.own.wait_mask == WAIT_BIT_GROUP;
	if (!submitter->in_blocked_list)
		LIST_INSERT_HEAD(&queue->blocked, submitter, blocked_link);
	submitter->in_blocked_list = true;
}

static void sync_flow(struct fair_queue *queue, struct job_flow *flow)
{
	struct submitter *submitter = flow->submitter;
	const struct queue_node *first = TAILQ_FIRST(&flow->jobs);
	struct flow_tree *tree = flow->job_class->blocked ? &submitter->blocked : &submitter->flows;

	if (flow->tree && (!first || flow->tree != tree || flow->node.stamp != first->stamp)) {
		flow_tree_remove(flow->tree, &flow->node);
		flow->tree = NULL;
		flow->job_class->group->blocked_flows -= flow->node.own.wait_mask == WAIT_BIT_GROUP;
	}
	if (!first)
		release_holds(queue, flow);
	else if (!flow->tree)
		link_flow(queue, flow, tree);
	sync_node(&queue->ready[submitter->priority], &submitter->node,
		  submitter->flows.root != NULL, submitter->node.stamp);
}

static void sync_class(struct fair_queue *queue, struct job_class *job_class)
{
	struct job_flow *flow;

	SLIST_FOREACH (flow, &job_class->flows, class_link)
		sync_flow(queue, flow);
}

/* --- classes, submitters and flows --- */

static int compare_classes(const void *a, const void *b)
{
	const struct job_class *x = a, *y = b;
	int order = strcmp(x->group->name, y->group->name);

	if (order == 0)
		order = bytes_cmp(x->constraints, y->constraints);
	if (order == 0)
		order = job_size_compare(&x->size, &y->size);
	return order ? order
		     : (x->required_capabilities > y->required_capabilities) -
			       (x->required_capabilities < y->required_capabilities);
}

static struct job_class *find_or_add_class(struct fair_queue *queue, const char *group,
					   struct bytes constraints, uint32_t required_capabilities,
					   const struct job_size *size)
{
	const size_t named_len = size->named ? sizeof(*size->named) : 0;
	struct job_class key = {.group = worker_group_ref(queue->workers, group),
				.constraints = constraints,
				.required_capabilities = required_capabilities,
				.size = *size};
	struct job_class *job_class;
	struct job_class **found = tfind(&key, &queue->classes, compare_classes);

	if (found) {
		worker_group_unref(queue->workers, key.group);
		return *found;
	}
	job_class = malloc(sizeof(*job_class) + named_len + constraints.len);
	must(job_class);
	*job_class = key;
	job_class->serial = ++queue->last_class_serial;
	uint8_t *tail = (uint8_t *)(job_class + 1);
	if (size->named)
		job_class->size.named = memcpy(tail, size->named, named_len);
	job_class->constraints = bytes_of(tail + named_len, constraints.len);
	if (constraints.len)
		memcpy(tail + named_len, constraints.data, constraints.len);
	found = tsearch(job_class, &queue->classes, compare_classes);
	must(found && *found == job_class);
	return job_class;
}

static void free_class(struct fair_queue *queue, struct job_class *job_class)
{
	must(SLIST_EMPTY(&job_class->flows));
	tdelete(job_class, &queue->classes, compare_classes);
	worker_group_unref(queue->workers, job_class->group);
	free(job_class);
}

/* A new submitter joins the end of the rotation. */
static struct submitter *find_or_add_submitter(struct fair_queue *queue, uint32_t uid,
					       uint32_t priority)
{
	struct submitter *submitter;

	SLIST_FOREACH (submitter, &queue->submitters[priority], link)
		if (submitter->uid == uid)
			return submitter;
	submitter = malloc(sizeof(*submitter));
	must(submitter);
	*submitter = (struct submitter){
		.node.stamp = ++queue->round_stamp, .uid = uid, .priority = priority};
	SLIST_INSERT_HEAD(&queue->submitters[priority], submitter, link);
	return submitter;
}

static void free_submitter(struct fair_queue *queue, struct submitter *submitter)
{
	must(!submitter->node.linked);
	if (submitter->in_blocked_list)
		LIST_REMOVE(submitter, blocked_link);
	SLIST_REMOVE(&queue->submitters[submitter->priority], submitter, submitter, link);
	free(submitter);
}

static void free_flow(struct fair_queue *queue, struct job_flow *flow)
{
	must(!flow->tree);
	SLIST_REMOVE(&flow->job_class->flows, flow, job_flow, class_link);
	if (--flow->submitter->ref_count == 0)
		free_submitter(queue, flow->submitter);
	if (SLIST_EMPTY(&flow->job_class->flows))
		free_class(queue, flow->job_class);
	free(flow);
}

struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const char *group,
				     struct bytes constraints, uint32_t required_capabilities,
				     const struct job_size *size, uint32_t uid, uint32_t priority)
{
	struct job_class *job_class =
		find_or_add_class(queue, group, constraints, required_capabilities, size);
	struct job_flow *flow = SLIST_FIRST(&job_class->flows);

	must(priority <= JOB_PRIORITY_MAX);
	while (flow && (flow->submitter->uid != uid || flow->submitter->priority != priority))
		flow = SLIST_NEXT(flow, class_link);
	if (!flow) {
		flow = malloc(sizeof(*flow));
		must(flow);
		*flow = (struct job_flow){.submitter = find_or_add_submitter(queue, uid, priority),
					  .job_class = job_class};
		TAILQ_INIT(&flow->jobs);
		flow->submitter->ref_count++;
		SLIST_INSERT_HEAD(&job_class->flows, flow, class_link);
	}
	flow->ref_count++;
	return flow;
}

void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow)
{
	must(flow->ref_count > 0);
	if (--flow->ref_count == 0)
		free_flow(queue, flow);
}

/* --- jobs --- */

void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp)
{
	stamp_list_insert(&flow->jobs, node, stamp);
	sync_flow(queue, flow);
	flow->job_class->queued_count++;
	queue->count++;
}

void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node)
{
	must(queue->count > 0);
	stamp_list_remove(&flow->jobs, node);
	sync_flow(queue, flow);
	queue->count--;
	if (--flow->job_class->queued_count == 0)
		fair_queue_unblock(queue, flow->job_class);
}

struct queue_node *fair_queue_first(const struct fair_queue *queue)
{
	for (uint32_t i = 0; queue->count > 0 && i <= JOB_PRIORITY_MAX; i++) {
		const struct stamp_list *ready = &queue->ready[JOB_PRIORITY_MAX - i];

		if (!TAILQ_EMPTY(ready)) {
			const struct submitter *submitter = (void *)TAILQ_FIRST(ready);
			const struct job_flow *flow = (void *)flow_tree_first(&submitter->flows);

			return TAILQ_FIRST(&flow->jobs);
		}
	}
	return NULL;
}

void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow)
{
	struct submitter *submitter = flow->submitter;

	flow->served_us = queue->workers->stamp_us;
	release_holds(queue, flow);
	if (submitter->node.linked)
		sync_node(&queue->ready[submitter->priority], &submitter->node, true,
			  ++queue->round_stamp);
	else
		submitter->node.stamp = ++queue->round_stamp;
}

/* --- blocked classes --- */

void fair_queue_block(struct fair_queue *queue, struct job_class *job_class,
		      const struct class_block *block)
{
	must(!job_class->blocked);
	job_class->blocked = true;
	job_class->block = *block;
	sync_class(queue, job_class);
}

void fair_queue_unblock(struct fair_queue *queue, struct job_class *job_class)
{
	if (!job_class->blocked)
		return;
	job_class->blocked = false;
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
	for (uint32_t priority = 0; priority <= JOB_PRIORITY_MAX; priority++)
		TAILQ_INIT(&queue->ready[priority]);
}

void fair_queue_fini(struct fair_queue *queue)
{
	while (queue->classes) {
		struct job_class *root = *(struct job_class **)queue->classes;
		struct job_flow *flow = SLIST_FIRST(&root->flows);

		TAILQ_INIT(&flow->jobs);
		sync_flow(queue, flow);
		free_flow(queue, flow);
	}
	fair_queue_init(queue, queue->workers);
}
