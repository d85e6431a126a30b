/* A binary min-heap of timers. */
#include "sched/director/model/timer_heap.h"

#include <stddef.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void timer_heap_fini(struct timer_heap *heap)
{
	free(heap->nodes);
	*heap = (struct timer_heap){0};
}

static void set_node(struct timer_heap *heap, struct timer_node *node, uint32_t index)
{
	heap->nodes[index] = node;
	node->index = index;
}

/* Sift `node` up or down from the vacant position `index`. */
static void sift(struct timer_heap *heap, struct timer_node *node, uint32_t index)
{
	for (; index > 1 && node->due_us < heap->nodes[index / 2]->due_us; index /= 2)
		set_node(heap, heap->nodes[index / 2], index);
	for (uint32_t child; (child = 2 * index) <= heap->count; index = child) {
		if (child < heap->count &&
		    heap->nodes[child + 1]->due_us < heap->nodes[child]->due_us)
			child++;
		if (node->due_us <= heap->nodes[child]->due_us)
			break;
		set_node(heap, heap->nodes[child], index);
	}
	set_node(heap, node, index);
}

void timer_heap_add(struct timer_heap *heap, struct timer_node *node, uint64_t due_us)
{
	must(node->index == 0);
	must(due_us > 0);
	GROW(heap->nodes, heap->capacity, heap->count + 2, 64);
	node->due_us = due_us;
	heap->count++;
	sift(heap, node, heap->count);
}

void timer_heap_remove(struct timer_heap *heap, struct timer_node *node)
{
	uint32_t index = node->index;

	if (index == 0)
		return;
	must(heap->nodes[index] == node);
	struct timer_node *last = heap->nodes[heap->count--];
	if (last != node)
		sift(heap, last, index);
	*node = (struct timer_node){0};
}

struct timer_node *timer_heap_first(const struct timer_heap *heap)
{
	return heap->count ? heap->nodes[1] : NULL;
}
