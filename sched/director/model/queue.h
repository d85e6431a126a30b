/* A job queue ordered by priority, then age, with one list per priority. The lists are intrusive:
 * nothing is allocated, and any node can be removed.
 *
 * Invariant: stamps never decrease along a list. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/limits.h"

/* Embedded in the queued object. A zeroed node is not linked. */
struct queue_node {
	TAILQ_ENTRY(queue_node) link;
	uint64_t stamp; /* smaller is older */
	uint32_t priority;
	bool linked;
};

TAILQ_HEAD(stamp_list, queue_node);

/* In place of a priority, for jobs that cannot start now. They come after all others. */
#define PRIORITY_DEFERRED (JOB_PRIORITY_MAX + 1)

struct job_queue {
	struct stamp_list by_priority[PRIORITY_DEFERRED + 1];
	uint64_t deferred_version; /* owner_table.version when those were last checked */
	uint32_t count;
};

/* Insert in stamp order. Equal stamps keep their order of insertion. */
void stamp_list_insert(struct stamp_list *list, struct queue_node *node, uint64_t stamp);
void stamp_list_remove(struct stamp_list *list, struct queue_node *node);

void job_queue_init(struct job_queue *queue);
/* A requeued job regains its position if it is added with its original stamp. */
void job_queue_add(struct job_queue *queue, struct queue_node *node, uint32_t priority,
		   uint64_t stamp);
/* Does nothing if the node is not linked. */
void job_queue_remove(struct job_queue *queue, struct queue_node *node);
/* The oldest node of the highest priority, or NULL. */
struct queue_node *job_queue_first(const struct job_queue *queue);
/* The following node in that order, or NULL. */
struct queue_node *job_queue_next(const struct job_queue *queue, const struct queue_node *node);
