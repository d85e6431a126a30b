/* Jobs that wait for a worker: by priority, then by age. One list for each priority, oldest first; the links stand in
 * the entry that waits, so that nothing is allocated and any entry can leave from the middle.
 *
 * Invariant: along a list, age never falls. */
#ifndef SCHED_DIRECTOR_MODEL_QUEUE_H
#define SCHED_DIRECTOR_MODEL_QUEUE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/limits.h"

/* Embedded in what waits. All zero: waits nowhere. */
struct queue_node {
	TAILQ_ENTRY(queue_node) link;
	uint64_t stamp; /* stamp of the submit: smaller is older */
	uint32_t priority;
	bool linked;
};

TAILQ_HEAD(stamp_list, queue_node);

struct job_queue {
	struct stamp_list by_priority[JOB_PRIORITY_MAX + 1];
	uint32_t count;
};

/* A list by age alone, which is its two ends; who is of one age stays in the order in which they came. */
void stamp_list_insert(struct stamp_list *list, struct queue_node *node, uint64_t stamp);
void stamp_list_remove(struct stamp_list *list, struct queue_node *node);

void job_queue_init(struct job_queue *queue);
/* A job that comes back (its worker was lost) goes to where its age belongs. */
void job_queue_add(struct job_queue *queue, struct queue_node *node, uint32_t priority,
		   uint64_t stamp);
void job_queue_remove(struct job_queue *queue,
		      struct queue_node *node); /* harmless when it does not wait */
/* Whose turn it is: the oldest of the highest priority; NULL when nobody waits. */
struct queue_node *job_queue_first(const struct job_queue *queue);
/* Whose turn comes after that; NULL: nobody's. */
struct queue_node *job_queue_next(const struct job_queue *queue, const struct queue_node *node);

#endif
