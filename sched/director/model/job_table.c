/* Slabs, and a hash table with linear probing that is at most half full. */
#include "sched/director/model/job_table.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define TABLE_CAPACITY_MIN 64u
#define SLAB_ENTRIES       64u

struct job_slab {
	SLIST_ENTRY(job_slab) link;
	struct job_entry entries[SLAB_ENTRIES];
};

static size_t find_slot(const struct job_index *index, struct id id)
{
	size_t slot = (size_t)id_hash(id) & (index->capacity - 1);

	must(index->capacity > 0);
	while (index->table[slot] && !id_equal(index->table[slot]->id, id))
		slot = (slot + 1) & (index->capacity - 1);
	return slot;
}

static void grow_table(struct job_index *index)
{
	struct job_entry **old = index->table;
	size_t old_capacity = index->capacity;

	index->capacity = old_capacity ? old_capacity * 2 : TABLE_CAPACITY_MIN;
	index->table = must_calloc(index->capacity, sizeof(*index->table));
	for (size_t i = 0; i < old_capacity; i++)
		if (old[i])
			index->table[find_slot(index, old[i]->id)] = old[i];
	free(old);
}

/* Backward-shift deletion, which needs no tombstones. */
void job_table_remove(struct job_index *index, struct id id)
{
	size_t hole = find_slot(index, id), mask = index->capacity - 1;

	must(index->table[hole]);
	for (size_t slot = (hole + 1) & mask; index->table[slot]; slot = (slot + 1) & mask) {
		size_t ideal = (size_t)id_hash(index->table[slot]->id) & mask;

		if (((slot - ideal) & mask) >= ((slot - hole) & mask)) {
			index->table[hole] = index->table[slot];
			hole = slot;
		}
	}
	index->table[hole] = NULL;
	index->count--;
}

struct job_entry *job_index_find(const struct job_index *index, struct id job)
{
	return index->capacity ? index->table[find_slot(index, job)] : NULL;
}

struct job_entry *job_index_find_step(const struct job_index *index, struct attempt attempt)
{
	struct job_entry *entry = job_index_find(index, attempt.job),
			 *step = entry ? entry->next_step : NULL;

	while (step && step->step != (attempt.step & ~ATTEMPT_RESOLVES_IMAGE))
		step = step->next_step;
	return step ? step : entry;
}

struct job_entry *job_table_allocate(struct job_index *index)
{
	if (TAILQ_EMPTY(&index->free_entries)) {
		struct job_slab *slab = must_calloc(1, sizeof(*slab));

		SLIST_INSERT_HEAD(&index->slabs, slab, link);
		for (uint32_t i = 0; i < SLAB_ENTRIES; i++)
			TAILQ_INSERT_HEAD(&index->free_entries, &slab->entries[i], link);
	}
	struct job_entry *entry = TAILQ_FIRST(&index->free_entries);
	TAILQ_REMOVE(&index->free_entries, entry, link);
	memset(entry, 0, sizeof(*entry));
	return entry;
}

struct job_entry *job_table_add(struct job_index *index, struct id id)
{
	struct job_entry *entry = job_table_allocate(index);

	if (2 * (index->count + 1) > index->capacity)
		grow_table(index);
	entry->id = id;
	index->table[find_slot(index, id)] = entry;
	index->count++;
	return entry;
}

void job_table_fini(struct job_index *index)
{
	while (!SLIST_EMPTY(&index->slabs)) {
		struct job_slab *slab = SLIST_FIRST(&index->slabs);

		SLIST_REMOVE_HEAD(&index->slabs, link);
		for (uint32_t i = 0; i < SLAB_ENTRIES; i++)
			free(slab->entries[i].allocation);
		free(slab);
	}
	free(index->table);
}
