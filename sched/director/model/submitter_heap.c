/* A binary min-heap of submitters, by level and then by position. */
#include "sched/director/model/submitter_heap.h"

#include "core/base/grow.h"
#include "sched/director/model/fair_queue.h"

/* A plan divides by the scale, and so may order ranks differently that are equal or this close here. */
#define RANK_TOLERANCE 1e-9

static bool position_is_before(const struct queue_position *a, const struct queue_position *b)
{
	if (a->rank != b->rank)
		return a->rank < b->rank;
	if (a->waits_since_us != b->waits_since_us)
		return a->waits_since_us < b->waits_since_us;
	return a->stamp < b->stamp;
}

/* --- The heap --- */

static bool is_before(const struct submitter *a, const struct submitter *b)
{
	if (a->level != b->level)
		return a->level > b->level;
	return position_is_before(&a->earliest, &b->earliest);
}

static void put(struct submitter_heap *heap, struct submitter *submitter, uint32_t index)
{
	heap->items[index] = submitter;
	submitter->heap_index = index;
}

/* The index of the earlier child, or 0 for a leaf. */
static uint32_t first_child(const struct submitter_heap *heap, uint32_t index)
{
	const uint32_t left = 2 * index;

	if (left > heap->count)
		return 0;
	if (left < heap->count && is_before(heap->items[left + 1], heap->items[left]))
		return left + 1;
	return left;
}

/* Move the submitter up or down from the vacant `index`. */
static void sift(struct submitter_heap *heap, struct submitter *submitter, uint32_t index)
{
	for (; index > 1 && is_before(submitter, heap->items[index / 2]); index /= 2)
		put(heap, heap->items[index / 2], index);
	for (;;) {
		const uint32_t child = first_child(heap, index);

		if (child == 0 || !is_before(heap->items[child], submitter))
			break;
		put(heap, heap->items[child], index);
		index = child;
	}
	put(heap, submitter, index);
}

void submitter_heap_remove(struct submitter_heap *heap, struct submitter *submitter)
{
	if (submitter->heap_index == 0)
		return;
	struct submitter *last = heap->items[heap->count--];

	if (last != submitter)
		sift(heap, last, submitter->heap_index);
	submitter->heap_index = 0;
}

/* --- Positions --- */

static double scaled_rank(const struct owner_table *table, const struct owner_entry *owner)
{
	const struct fair_share *share = &table->share;

	if (!fair_share_is_on(share))
		return 0;
	return share->scale * fair_share_rank(share, fair_share_use_s(share, &owner->share),
					      &owner->ordinary, owner_weight(table, owner));
}

static struct queue_position position_of(const struct job_flow *flow, double rank)
{
	const uint64_t stamp = TAILQ_FIRST(&flow->jobs)->stamp;
	const uint64_t last_start_us = flow->submitter->turn.last_start_us;

	return (struct queue_position){rank, turn_waits_since_us(last_start_us, flow->kept, stamp),
				       stamp};
}

void submitter_heap_update_flow(const struct job_flow *flow)
{
	struct submitter_heap *heap = &flow->job_class->queue->order;
	struct submitter *submitter = flow->submitter;

	if (submitter->heap_index == 0) {
		GROW(heap->items, heap->capacity, heap->count + 2, 8);
		submitter->heap_index = ++heap->count;
		submitter->earliest =
			position_of(flow, scaled_rank(flow->owners, submitter->owner));
	} else {
		const struct queue_position position = position_of(flow, submitter->earliest.rank);

		if (!position_is_before(&position, &submitter->earliest))
			return;
		submitter->earliest = position;
	}
	sift(heap, submitter, submitter->heap_index);
}

void submitter_heap_update_rank(struct fair_queue *queue, const struct owner_entry *owner)
{
	const double rank = scaled_rank(&queue->owners, owner);
	struct submitter *submitter;

	LIST_FOREACH (submitter, &owner->submitters, owner_link) {
		if (submitter->heap_index == 0 || submitter->earliest.rank == rank)
			continue;
		submitter->earliest.rank = rank;
		sift(&queue->order, submitter, submitter->heap_index);
	}
}

/* Take the earliest position of any flow, because a plan may leave out the others. Returns that flow,
 * unless another is at least as old: a plan begins with the submitter's oldest. */
static struct job_flow *update_position(const struct fair_queue *queue, struct submitter *submitter,
					uint64_t *work)
{
	const double rank = scaled_rank(&queue->owners, submitter->owner);
	struct job_flow *flow, *first = NULL, *oldest = NULL;
	uint64_t oldest_stamp = UINT64_MAX;

	TAILQ_FOREACH (flow, &submitter->placeable_flows, placeable_link) {
		const struct queue_position position = position_of(flow, rank);

		if (!first || position_is_before(&position, &submitter->earliest)) {
			first = flow;
			submitter->earliest = position;
		}
		if (position.stamp <= oldest_stamp) {
			oldest = position.stamp < oldest_stamp ? flow : NULL;
			oldest_stamp = position.stamp;
		}
		(*work)++;
	}
	return first == oldest ? first : NULL;
}

static bool top_is_tied(const struct submitter_heap *heap)
{
	const uint32_t child = first_child(heap, 1);
	const struct submitter *top = heap->items[1];

	if (child == 0 || heap->items[child]->level != top->level)
		return false;
	const struct queue_position *next = &heap->items[child]->earliest;

	return next->rank < top->earliest.rank * (1 + RANK_TOLERANCE) ||
	       !position_is_before(&top->earliest, next);
}

struct job_flow *submitter_heap_first_flow(struct fair_queue *queue, uint64_t *work)
{
	struct submitter_heap *heap = &queue->order;

	while (heap->count > 0) {
		struct submitter *top = heap->items[1];

		if (TAILQ_EMPTY(&top->placeable_flows)) {
			submitter_heap_remove(heap, top);
			continue;
		}
		struct job_flow *flow = update_position(queue, top, work);

		sift(heap, top, 1);
		if (top->heap_index == 1)
			return top_is_tied(heap) ? NULL : flow;
	}
	return NULL;
}
