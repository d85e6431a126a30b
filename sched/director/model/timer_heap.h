/* An intrusive min-heap of wall-clock timers. Each node stores its position, so any node can be
 * removed. The heap does not own the nodes.
 *
 * Invariant: no node is due before its parent. */
#pragma once

#include <stdint.h>

struct timer_node {
	uint64_t due_us;
	uint32_t index; /* 1-based position; 0 if not in the heap */
};

struct timer_heap {
	struct timer_node **nodes; /* 1-based */
	uint32_t count, capacity;
};

void timer_heap_fini(struct timer_heap *heap);
void timer_heap_add(struct timer_heap *heap, struct timer_node *node, uint64_t due_us);
/* Does nothing if the node is not in the heap. */
void timer_heap_remove(struct timer_heap *heap, struct timer_node *node);
struct timer_node *timer_heap_first(const struct timer_heap *heap); /* NULL if empty */
