/* A sorted array of job entries with lazy deletion. */
#include "sched/director/model/job_order.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/model/job_index.h"

#define CAPACITY_MIN 64u

void job_order_fini(struct job_order *order)
{
	free(order->slots);
	free(order->block_active_us);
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
	order->block_count =
		MIN(order->block_count, rank / JOB_ORDER_BLOCK); /* the rest has moved */
}

void job_order_note_change(struct job_order *order, const struct job_entry *entry)
{
	if (order->block_count == 0)
		return;
	const uint32_t block =
		job_order_rank(order, entry->submitted_us, entry->id) / JOB_ORDER_BLOCK;

	if (block < order->block_count)
		order->block_active_us[block] = 0;
}

static void compact(struct job_order *order)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < order->count; i++)
		if (order->slots[i].entry)
			order->slots[kept++] = order->slots[i];
	order->count = kept;
	order->holes = 0;
	order->block_count = 0;
}

void job_order_remove(struct job_order *order, const struct job_entry *entry)
{
	const uint32_t rank = job_order_rank(order, entry->submitted_us, entry->id);

	must(rank < order->count && order->slots[rank].entry == entry);
	job_order_note_change(order, entry);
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

static uint64_t entry_active_us(const struct job_entry *entry)
{
	if (!entry || (entry->attempt == 0 && !entry->next_step))
		return 0;
	return entry->ended ? entry->ended_us : UINT64_MAX;
}

uint64_t job_order_block_active_us(struct job_order *order, uint32_t block, size_t *cost)
{
	must(block < order->count / JOB_ORDER_BLOCK);
	GROW(order->block_active_us, order->block_capacity, block + 1, CAPACITY_MIN);
	while (order->block_count <= block)
		order->block_active_us[order->block_count++] = 0;
	*cost += 1;
	if (order->block_active_us[block] > 0)
		return order->block_active_us[block];
	const struct job_order_slot *slots = order->slots + (size_t)block * JOB_ORDER_BLOCK;
	uint64_t active_us = 1;

	for (uint32_t i = 0; i < JOB_ORDER_BLOCK; i++)
		active_us = max_u64(active_us, entry_active_us(slots[i].entry));
	*cost += JOB_ORDER_BLOCK;
	order->block_active_us[block] = active_us;
	return active_us;
}
