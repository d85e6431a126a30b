/* Insertion and removal in lists that are ordered by stamp. */
#include "sched/director/model/stamp_list.h"

#include <stddef.h>

#include "core/base/must.h"
#include "sched/director/model/tailq.h"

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
