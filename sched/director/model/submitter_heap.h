/* Finds the first job of the queue's order without visiting every owner.
 *
 * The heap is lazy: it has a lower bound of each submitter's position, which is corrected only when it
 * comes to the top. So a change that moves a submitter back, such as growing use, needs no update. */
#pragma once

#include <stdint.h>

struct fair_queue;
struct job_flow;
struct owner_entry;
struct submitter;

/* Within one priority. Lower is earlier, field by field, as in sched/director/placement/order.h. */
struct queue_position {
	double rank; /* multiplied by the scale of fair share, so that it does not decay */
	uint64_t waits_since_us;
	uint64_t stamp;
};

/* Has each submitter with a placeable flow, and perhaps others. Zeroed, it is empty. */
struct submitter_heap {
	struct submitter **items; /* 1-based */
	uint32_t count, capacity;
};

/* Call when a waiting flow has become placeable, or has an older first job or an earlier turn. */
void submitter_heap_update_flow(const struct job_flow *flow);
/* Call when the owner's fair-share rank may have fallen. */
void submitter_heap_update_rank(struct fair_queue *queue, const struct owner_entry *owner);
/* Does nothing if it is not in the heap. */
void submitter_heap_remove(struct submitter_heap *heap, struct submitter *submitter);
/* The flow that a plan would visit first, or NULL if only a plan can tell. Adds the number of flows
 * that it has visited to `work`. */
struct job_flow *submitter_heap_first_flow(struct fair_queue *queue, uint64_t *work);
