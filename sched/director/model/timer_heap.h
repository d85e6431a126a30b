/* What waits for a time: by the wall clock, soonest first. A heap of entries that belong to others; each knows its place
 * in it, so that any can leave.
 *
 * Invariant: nothing is due before what stands above it. */
#ifndef SCHED_DIRECTOR_MODEL_TIMER_HEAP_H
#define SCHED_DIRECTOR_MODEL_TIMER_HEAP_H

#include <stdint.h>

/* Embedded in what waits. All zero: waits for nothing. */
struct timer_node {
	uint64_t due_us;
	uint32_t index; /* its place in the heap, from 1 */
};

struct timer_heap {
	struct timer_node **nodes; /* from 1 */
	uint32_t count, capacity;
};

void timer_heap_fini(struct timer_heap *heap);
void timer_heap_add(struct timer_heap *heap, struct timer_node *node, uint64_t due_us);
void timer_heap_remove(struct timer_heap *heap,
		       struct timer_node *node); /* does nothing for one that does not wait */
struct timer_node *timer_heap_first(const struct timer_heap *heap); /* or NULL */

#endif
