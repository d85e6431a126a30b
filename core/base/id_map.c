/* A hash table with linear probing. The load factor is at most 3/4, so every probe sequence ends at
 * an empty bucket. Removal shifts later entries back instead of leaving tombstones, so a long-lived
 * map does not slow down. */
#include "core/base/id_map.h"

#include <stdlib.h>

#include "core/base/must.h"

#define INITIAL_CAPACITY 16u
#define CAPACITY_MAX     (1u << 30)

void id_map_init(struct id_map *map, uint32_t limit)
{
	must(limit > 0);
	must(limit <= CAPACITY_MAX / 4 * 3);

	*map = (struct id_map){.limit = limit};
}

void id_map_fini(struct id_map *map)
{
	free(map->buckets);
	*map = (struct id_map){.limit = map->limit};
}

/* Fibonacci hashing. Ids are normally random, but the multiplication also spreads chosen ones. */
static uint32_t ideal_bucket(const struct id_map *map, struct id id)
{
	return (uint32_t)((id_hash(id) * 0x9e3779b97f4a7c15u) >> 32) & (map->capacity - 1);
}

/* Return the bucket that holds `id`, or the empty one where it would be inserted. */
static uint32_t probe(const struct id_map *map, struct id id)
{
	must(map->count < map->capacity);

	uint32_t i = ideal_bucket(map, id);
	while (map->buckets[i].slot != ID_MAP_NONE && !id_equal(map->buckets[i].id, id))
		i = (i + 1) & (map->capacity - 1);
	return i;
}

uint32_t id_map_find(const struct id_map *map, struct id id)
{
	return map->count == 0 ? ID_MAP_NONE : map->buckets[probe(map, id)].slot;
}

static enum err grow(struct id_map *map)
{
	struct id_map grown = {.limit = map->limit,
			       .capacity =
				       map->capacity == 0 ? INITIAL_CAPACITY : map->capacity * 2};

	must(grown.capacity <= CAPACITY_MAX);
	grown.buckets = malloc(grown.capacity * sizeof(*grown.buckets));
	if (grown.buckets == NULL)
		return ERR_FULL;
	for (uint32_t i = 0; i < grown.capacity; i++)
		grown.buckets[i] = (struct id_map_bucket){.slot = ID_MAP_NONE};
	for (uint32_t i = 0; i < map->capacity; i++) {
		if (map->buckets[i].slot == ID_MAP_NONE)
			continue;
		grown.buckets[probe(&grown, map->buckets[i].id)] = map->buckets[i];
		grown.count++;
	}
	must(grown.count == map->count);
	free(map->buckets);
	*map = grown;
	return OK;
}

enum err id_map_add(struct id_map *map, struct id id, uint32_t slot)
{
	must(slot != ID_MAP_NONE);

	if (id_map_find(map, id) != ID_MAP_NONE)
		return ERR_EXISTS;
	if (map->count == map->limit)
		return ERR_FULL;
	if (map->count + 1 > map->capacity / 4 * 3 && grow(map) != OK)
		return ERR_FULL;
	map->buckets[probe(map, id)] = (struct id_map_bucket){.id = id, .slot = slot};
	map->count++;
	return OK;
}

uint32_t id_map_remove(struct id_map *map, struct id id)
{
	if (map->count == 0)
		return ID_MAP_NONE;

	uint32_t mask = map->capacity - 1;
	uint32_t hole = probe(map, id);
	uint32_t slot = map->buckets[hole].slot;
	if (slot == ID_MAP_NONE)
		return ID_MAP_NONE;

	for (uint32_t i = (hole + 1) & mask; map->buckets[i].slot != ID_MAP_NONE;
	     i = (i + 1) & mask) {
		/* The entry may fill the hole only if the hole is on its probe sequence. */
		uint32_t displacement = (i - ideal_bucket(map, map->buckets[i].id)) & mask;

		if (displacement >= ((i - hole) & mask)) {
			map->buckets[hole] = map->buckets[i];
			hole = i;
		}
	}
	map->buckets[hole] = (struct id_map_bucket){.slot = ID_MAP_NONE};
	map->count--;
	return slot;
}
