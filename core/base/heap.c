/* An indexed binary min-heap of deadlines. */
#include "core/base/heap.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"

#define INITIAL_CAPACITY 16u

void heap_init(struct heap *h, uint32_t limit)
{
	must(limit > 0);
	must(limit < UINT32_MAX / 2);

	*h = (struct heap){.limit = limit};
}

void heap_fini(struct heap *h)
{
	free(h->entries);
	free(h->positions);
	*h = (struct heap){.limit = h->limit};
}

static bool is_earlier(struct heap_entry a, struct heap_entry b)
{
	return a.deadline_us < b.deadline_us || (a.deadline_us == b.deadline_us && a.slot < b.slot);
}

static void set_entry(struct heap *h, uint32_t index, struct heap_entry entry)
{
	h->entries[index] = entry;
	h->positions[entry.slot] = index + 1;
}

/* Store `entry` at `index` or, if heap order requires it, closer to the root. */
static void sift_up(struct heap *h, uint32_t index, struct heap_entry entry)
{
	while (index > 0 && is_earlier(entry, h->entries[(index - 1) / 2])) {
		set_entry(h, index, h->entries[(index - 1) / 2]);
		index = (index - 1) / 2;
	}
	set_entry(h, index, entry);
}

/* Store `entry` at `index` or, if heap order requires it, closer to the leaves. */
static void sift_down(struct heap *h, uint32_t index, struct heap_entry entry)
{
	for (;;) {
		uint32_t child = 2 * index + 1;

		if (child + 1 < h->count && is_earlier(h->entries[child + 1], h->entries[child]))
			child++;
		if (child >= h->count || !is_earlier(h->entries[child], entry))
			break;
		set_entry(h, index, h->entries[child]);
		index = child;
	}
	set_entry(h, index, entry);
}

static void sift(struct heap *h, uint32_t index, struct heap_entry entry)
{
	if (index > 0 && is_earlier(entry, h->entries[(index - 1) / 2]))
		sift_up(h, index, entry);
	else
		sift_down(h, index, entry);
}

/* Make `slot` a valid index. Both arrays share one capacity, as a slot has at most one entry. */
static enum err grow(struct heap *h, uint32_t slot)
{
	if (slot < h->capacity)
		return OK;
	uint32_t capacity =
		(uint32_t)grow_capacity(h->capacity, slot + 1, INITIAL_CAPACITY, UINT32_MAX);

	struct heap_entry *entries = realloc(h->entries, capacity * sizeof(*entries));
	if (entries == NULL)
		return ERR_FULL;
	h->entries = entries;
	uint32_t *positions = realloc(h->positions, capacity * sizeof(*positions));
	if (positions == NULL)
		return ERR_FULL;
	memset(positions + h->capacity, 0, (capacity - h->capacity) * sizeof(*positions));
	h->positions = positions;
	h->capacity = capacity;
	return OK;
}

enum err heap_set(struct heap *h, uint32_t slot, uint64_t deadline_us)
{
	struct heap_entry entry = {.deadline_us = deadline_us, .slot = slot};

	must(slot < h->limit);
	if (deadline_us == UINT64_MAX) {
		heap_remove(h, slot);
		return OK;
	}
	if (grow(h, slot) != OK)
		return ERR_FULL;
	if (h->positions[slot] == 0)
		sift_up(h, h->count++, entry);
	else
		sift(h, h->positions[slot] - 1, entry);
	must(h->count <= h->capacity);
	return OK;
}

void heap_remove(struct heap *h, uint32_t slot)
{
	must(slot < h->limit);

	if (slot >= h->capacity || h->positions[slot] == 0)
		return;
	uint32_t index = h->positions[slot] - 1;
	must(index < h->count);
	must(h->entries[index].slot == slot);

	struct heap_entry last = h->entries[--h->count];
	h->positions[slot] = 0;
	if (last.slot != slot)
		sift(h, index, last);
}

uint64_t heap_deadline_us(const struct heap *h)
{
	return h->count == 0 ? UINT64_MAX : h->entries[0].deadline_us;
}

bool heap_pop_due(struct heap *h, uint64_t now_us, uint32_t *out)
{
	if (h->count == 0 || h->entries[0].deadline_us > now_us)
		return false;
	*out = h->entries[0].slot;
	heap_remove(h, *out);
	return true;
}
