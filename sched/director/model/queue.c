#include "sched/director/model/queue.h"

#include <stddef.h>

#include "core/base/must.h"

void job_queue_init(struct job_queue *queue)
{
	*queue = (struct job_queue){0};
}

/* Behind whom `age` belongs; NULL: at the head. What is new stands near the newest, what comes back near the oldest: both
 * ends are looked at in turns. */
static struct queue_node *find_predecessor(struct queue_node *old, struct queue_node *new,
					   uint64_t stamp)
{
	while (new &&stamp < new->stamp) {
		if (stamp < old->stamp)
			return old->older;
		old = old->newer;
		new = new->older;
	}
	return new;
}

void stamp_list_insert(struct queue_node **oldest, struct queue_node **newest,
		       struct queue_node *node, uint64_t stamp)
{
	must(!node->linked);
	node->stamp = stamp;
	node->linked = true;
	node->older = find_predecessor(*oldest, *newest, stamp);
	node->newer = node->older ? node->older->newer : *oldest;
	*(node->older ? &node->older->newer : oldest) = node;
	*(node->newer ? &node->newer->older : newest) = node;
	must(!node->older || node->older->stamp <= node->stamp);
	must(!node->newer || node->newer->stamp >= node->stamp);
}

void stamp_list_remove(struct queue_node **oldest, struct queue_node **newest,
		       struct queue_node *node)
{
	must(node->linked);
	*(node->older ? &node->older->newer : oldest) = node->newer;
	*(node->newer ? &node->newer->older : newest) = node->older;
	node->older = node->newer = NULL;
	node->linked = false;
}

void job_queue_add(struct job_queue *queue, struct queue_node *node, uint32_t priority,
		   uint64_t stamp)
{
	must(priority <= JOB_PRIORITY_MAX);
	node->priority = priority;
	stamp_list_insert(&queue->oldest[priority], &queue->newest[priority], node, stamp);
	queue->count++;
}

void job_queue_remove(struct job_queue *queue, struct queue_node *node)
{
	if (!node->linked)
		return;
	must(queue->count > 0);
	stamp_list_remove(&queue->oldest[node->priority], &queue->newest[node->priority], node);
	queue->count--;
}

struct queue_node *job_queue_first(const struct job_queue *queue)
{
	if (queue->count == 0)
		return NULL;
	for (uint32_t priority = JOB_PRIORITY_MAX; priority > 0; priority--)
		if (queue->oldest[priority])
			return queue->oldest[priority];
	must(queue->oldest[0]);
	return queue->oldest[0];
}

struct queue_node *job_queue_next(const struct job_queue *queue, const struct queue_node *node)
{
	must(node->linked);
	if (node->newer)
		return node->newer;
	for (uint32_t priority = node->priority; priority-- > 0;)
		if (queue->oldest[priority])
			return queue->oldest[priority];
	return NULL;
}
