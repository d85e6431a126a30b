/* Stamp-ordered lists and the priority queue built from them. */
#include "sched/director/model/queue.h"

#include <stddef.h>

#include "core/base/must.h"
#include "sched/director/model/tailq.h"

void job_queue_init(struct job_queue *queue)
{
	for (uint32_t priority = 0; priority <= PRIORITY_DEFERRED; priority++)
		TAILQ_INIT(&queue->by_priority[priority]);
	queue->count = 0;
	queue->deferred_version = 0;
}

/* The node after which `stamp` belongs, or NULL for the head. Searches from both ends at once,
 * because new jobs belong near the tail and requeued ones near the head. */
static struct queue_node *find_predecessor(const struct stamp_list *list, uint64_t stamp)
{
	struct queue_node *front = TAILQ_FIRST(list);
	struct queue_node *back = TAILQ_LAST_FAST(list, queue_node, link);

	while (back && stamp < back->stamp) {
		if (stamp < front->stamp)
			return TAILQ_PREV_FAST(front, list, queue_node, link);
		front = TAILQ_NEXT(front, link);
		back = TAILQ_PREV_FAST(back, list, queue_node, link);
	}
	return back;
}

void stamp_list_insert(struct stamp_list *list, struct queue_node *node, uint64_t stamp)
{
	struct queue_node *previous = find_predecessor(list, stamp);

	must(!node->linked);
	node->stamp = stamp;
	node->linked = true;
	if (previous)
		TAILQ_INSERT_AFTER(list, previous, node, link);
	else
		TAILQ_INSERT_HEAD(list, node, link);
	must(!previous || previous->stamp <= stamp);
	must(!TAILQ_NEXT(node, link) || TAILQ_NEXT(node, link)->stamp >= stamp);
}

void stamp_list_remove(struct stamp_list *list, struct queue_node *node)
{
	must(node->linked);
	TAILQ_REMOVE(list, node, link);
	node->linked = false;
}

void job_queue_add(struct job_queue *queue, struct queue_node *node, uint32_t priority,
		   uint64_t stamp)
{
	must(priority <= PRIORITY_DEFERRED);
	node->priority = priority;
	stamp_list_insert(&queue->by_priority[priority], node, stamp);
	queue->count++;
}

void job_queue_remove(struct job_queue *queue, struct queue_node *node)
{
	if (!node->linked)
		return;
	must(queue->count > 0);
	stamp_list_remove(&queue->by_priority[node->priority], node);
	queue->count--;
}

static struct queue_node *first_below(const struct job_queue *queue, uint32_t priority)
{
	while (priority-- > 0)
		if (!TAILQ_EMPTY(&queue->by_priority[priority]))
			return TAILQ_FIRST(&queue->by_priority[priority]);
	return TAILQ_FIRST(&queue->by_priority[PRIORITY_DEFERRED]);
}

struct queue_node *job_queue_first(const struct job_queue *queue)
{
	return queue->count > 0 ? first_below(queue, JOB_PRIORITY_MAX + 1) : NULL;
}

struct queue_node *job_queue_next(const struct job_queue *queue, const struct queue_node *node)
{
	must(node->linked);
	if (TAILQ_NEXT(node, link) || node->priority == PRIORITY_DEFERRED)
		return TAILQ_NEXT(node, link);
	return first_below(queue, node->priority);
}
