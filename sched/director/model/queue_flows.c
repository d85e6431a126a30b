/* The fair queue's classes, flows and submitters, which are created on demand and freed with their
 * last job. */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"

static int compare_classes(const void *a, const void *b)
{
	const struct job_class *x = a, *y = b;
	int order = strcmp(x->group->name, y->group->name);

	if (order == 0)
		order = bytes_cmp(x->constraints, y->constraints);
	if (order == 0)
		order = job_size_compare(&x->size, &y->size);
	if (order == 0)
		order = id_cmp(x->failed_worker, y->failed_worker);
	return order ? order
		     : (x->required_capabilities > y->required_capabilities) -
			       (x->required_capabilities < y->required_capabilities);
}

static struct job_class *find_or_add_class(struct fair_queue *queue, const char *group,
					   struct bytes constraints, uint32_t required_capabilities,
					   const struct job_size *size, struct id failed_worker)
{
	const size_t named_len = size->named ? (size->nodes ? 2 : 1) * sizeof(*size->named) : 0;
	struct job_class key = {.group = worker_group_ref(queue->workers, group),
				.constraints = constraints,
				.required_capabilities = required_capabilities,
				.size = *size,
				.failed_worker = failed_worker};
	struct job_class *job_class;
	struct job_class **found = tfind(&key, &queue->classes, compare_classes);

	if (found) {
		worker_group_unref(queue->workers, key.group);
		return *found;
	}
	job_class = must_malloc(sizeof(*job_class) + named_len + constraints.len);
	*job_class = key;
	job_class->serial = ++queue->last_class_serial;
	uint8_t *tail = (uint8_t *)(job_class + 1);
	if (size->named)
		job_class->size.named = memcpy(tail, size->named, sizeof(*size->named));
	job_class->node_size = job_size_per_node(&job_class->size, (void *)(tail + named_len / 2));
	job_class->constraints = bytes_of(tail + named_len, constraints.len);
	if (constraints.len)
		memcpy(tail + named_len, constraints.data, constraints.len);
	found = tsearch(job_class, &queue->classes, compare_classes);
	must(found && *found == job_class);
	return job_class;
}

static void free_class(struct fair_queue *queue, struct job_class *job_class)
{
	must(!job_class->is_open);
	tdelete(job_class, &queue->classes, compare_classes);
	worker_group_unref(queue->workers, job_class->group);
	free(job_class);
}

/* A new submitter joins the end of the rotation. */
static struct submitter *find_or_add_submitter(struct fair_queue *queue, const char *owner_key,
					       uint32_t level)
{
	struct owner_entry *owner = owner_table_add(&queue->owners, owner_key);
	struct submitter *submitter;

	LIST_FOREACH (submitter, &owner->submitters, owner_link)
		if (submitter->level == level)
			return submitter;
	submitter = must_malloc(sizeof(*submitter));
	*submitter =
		(struct submitter){.round = ++queue->round_stamp, .owner = owner, .level = level};
	LIST_INSERT_HEAD(&owner->submitters, submitter, owner_link);
	return submitter;
}

static void free_submitter(struct fair_queue *queue, struct submitter *submitter)
{
	must(!submitter->is_ready);
	if (submitter->in_blocked_list)
		LIST_REMOVE(submitter, blocked_link);
	LIST_REMOVE(submitter, owner_link);
	owner_table_remove_if_unused(&queue->owners, submitter->owner);
	free(submitter);
}

static int compare_flows(const void *a, const void *b)
{
	const struct job_flow *x = a, *y = b;

	if (x->shared_class != y->shared_class)
		return x->shared_class->serial < y->shared_class->serial ? -1 : 1;
	if (x->submitter->owner != y->submitter->owner)
		return strcmp(x->submitter->owner->key, y->submitter->owner->key);
	return (int)x->submitter->level - (int)y->submitter->level;
}

static void free_flow(struct fair_queue *queue, struct job_flow *flow)
{
	must(flow->state == FLOW_EMPTY);
	tdelete(flow, &queue->flows, compare_flows);
	LIST_REMOVE(flow, submitter_link);
	if (LIST_EMPTY(&flow->submitter->all_flows))
		free_submitter(queue, flow->submitter);
	queue->avoiding_flows -= !id_is_none(flow->shared_class->failed_worker);
	queue->avoiding_flows -= flow->private_class != NULL;
	if (--flow->shared_class->ref_count == 0)
		free_class(queue, flow->shared_class);
	free(flow->private_class);
	free(flow->whole_worker);
	free(flow);
}

static struct job_flow *ref_flow(struct fair_queue *queue, struct job_class *job_class,
				 struct submitter *submitter)
{
	const struct job_flow key = {
		.job_class = job_class, .shared_class = job_class, .submitter = submitter};
	struct job_flow **found = tfind(&key, &queue->flows, compare_flows);

	if (found) {
		(*found)->ref_count++;
		return *found;
	}
	struct job_flow *flow = must_malloc(sizeof(*flow));
	*flow = key;
	flow->ref_count = 1;
	flow->owners = &queue->owners;
	TAILQ_INIT(&flow->jobs);
	LIST_INSERT_HEAD(&flow->submitter->all_flows, flow, submitter_link);
	job_class->ref_count++;
	queue->avoiding_flows += !id_is_none(job_class->failed_worker);
	found = tsearch(flow, &queue->flows, compare_flows);
	must(found && *found == flow);
	return flow;
}

struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const char *group,
				     struct bytes constraints, uint32_t required_capabilities,
				     const struct job_size *size, const char *owner_key,
				     uint32_t priority)
{
	must(priority <= JOB_PRIORITY_MAX);
	struct job_class *job_class =
		find_or_add_class(queue, group, constraints, required_capabilities, size, id_none);
	const uint32_t level = size->preemptible ? priority : JOB_PRIORITY_MAX + 1 + priority;

	return ref_flow(queue, job_class, find_or_add_submitter(queue, owner_key, level));
}

struct job_flow *fair_queue_ref_retry_flow(struct fair_queue *queue, const struct job_flow *flow,
					   struct id failed_worker)
{
	const struct job_class *like = flow->shared_class;
	struct job_class *job_class =
		find_or_add_class(queue, like->group->name, like->constraints,
				  like->required_capabilities, &like->size, failed_worker);

	return ref_flow(queue, job_class, flow->submitter);
}

void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow)
{
	must(flow->ref_count > 0);
	if (--flow->ref_count == 0)
		free_flow(queue, flow);
}
