/* Keeps the list, and each flow's number of entries in it. */
#include "sched/director/model/postponed_starts.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/model/fair_queue.h"

void postponed_starts_add(struct fair_queue *queue, struct postponed_start start)
{
	struct postponed_starts *list = &queue->postponed;

	GROW(list->items, list->capacity, list->count + 1, 8);
	list->items[list->count++] = start;
	start.flow->ref_count++;
	start.flow->postponed_count++;
}

void postponed_starts_clear(struct fair_queue *queue)
{
	struct postponed_starts *list = &queue->postponed;

	for (uint32_t i = 0; i < list->count; i++) {
		list->items[i].flow->postponed_count--;
		fair_queue_unref_flow(queue, list->items[i].flow);
		free(list->items[i].workers);
	}
	free(list->items);
	*list = (struct postponed_starts){0};
}
