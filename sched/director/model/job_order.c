/* A sorted array of job entries with lazy deletion. */
#include "sched/director/model/job_order.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/model/job_index.h"

#define CAPACITY_MIN 64u

void job_order_fini(struct job_order *order)
{
	free(order->slots);
	*order = (struct job_order){0};
}

uint32_t job_order_rank(const struct job_order *order, uint64_t submitted_us, struct id id)
{
	const struct job_order_slot *slots = order->slots;
	uint32_t i;

	if (order->count == 0 || slots[order->count - 1].submitted_us < submitted_us)
		return order->count;
	LOWER_BOUND(i, 0, order->count, slots[i].submitted_us < submitted_us);
	/* Only different directors can issue the same stamp, so this run is short. */
	while (i < order->count && slots[i].submitted_us == submitted_us &&
	       (!slots[i].entry || id_cmp(slots[i].entry->id, id) < 0))
		i++;
	return i;
}

uint64_t job_order_latest_us(const struct job_order *order)
{
	uint32_t count = order->count;

	while (count > 0 && !order->slots[count - 1].entry)
		count--;
	return count > 0 ? order->slots[count - 1].submitted_us : 0;
}

void job_order_add(struct job_order *order, const struct job_entry *entry)
{
	const uint32_t rank = job_order_rank(order, entry->submitted_us, entry->id);
	const struct job_order_slot slot = {entry->submitted_us, entry};

	GROW(order->slots, order->capacity, order->count + 1, CAPACITY_MIN);
	INSERT_AT(order->slots, order->count, rank, slot);
}

static void compact(struct job_order *order)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < order->count; i++)
		if (order->slots[i].entry)
			order->slots[kept++] = order->slots[i];
	order->count = kept;
	order->holes = 0;
}

void job_order_remove(struct job_order *order, const struct job_entry *entry)
{
	const uint32_t rank = job_order_rank(order, entry->submitted_us, entry->id);

	must(rank < order->count && order->slots[rank].entry == entry);
	order->slots[rank].entry = NULL;
	if (++order->holes > order->count / 2)
		compact(order);
}

static int compare_slots(const void *a, const void *b)
{
	const struct job_order_slot *x = a, *y = b;

	if (x->submitted_us != y->submitted_us)
		return x->submitted_us < y->submitted_us ? -1 : 1;
	return id_cmp(x->entry->id, y->entry->id);
}

void job_order_load(struct job_order *order, struct job_entry *const *entries, uint32_t count)
{
	must(order->count == 0);
	GROW(order->slots, order->capacity, count + 1, CAPACITY_MIN);
	for (uint32_t i = 0; i < count; i++)
		order->slots[i] = (struct job_order_slot){entries[i]->submitted_us, entries[i]};
	order->count = count;
	qsort(order->slots, count, sizeof(*order->slots), compare_slots);
}
