/* An intrusive list of queued jobs, oldest first. Nothing is allocated, and any node can be removed. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

/* Embedded in the queued object. A zeroed node is not linked. */
struct queue_node {
	TAILQ_ENTRY(queue_node) link;
	uint64_t stamp; /* smaller is older */
	bool linked;
};

TAILQ_HEAD(stamp_list, queue_node);

/* Insert in stamp order. Equal stamps keep their order of insertion. */
void stamp_list_insert(struct stamp_list *list, struct queue_node *node, uint64_t stamp);
void stamp_list_remove(struct stamp_list *list, struct queue_node *node);
