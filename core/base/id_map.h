/* A growable hash map from an id to a slot number.
 *
 * A slot is an index into an array that the caller owns. There is deliberately no iterator, so that
 * behaviour never depends on hash order: iterate over that array instead. The same calls produce
 * the same map on every machine and in every run. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"
#include "core/base/id.h"

#define ID_MAP_NONE UINT32_MAX

struct id_map_bucket {
	struct id id;
	uint32_t slot; /* ID_MAP_NONE if the bucket is empty */
};

struct id_map {
	struct id_map_bucket *buckets;
	uint32_t capacity; /* number of buckets: a power of two, or 0 */
	uint32_t count;
	uint32_t limit; /* maximum number of ids */
};

/* Initialize an empty map. Does not allocate. */
void id_map_init(struct id_map *map, uint32_t limit);
void id_map_fini(struct id_map *map);
/* Return the id's slot, or ID_MAP_NONE. */
uint32_t id_map_find(const struct id_map *map, struct id id);
/* Returns ERR_EXISTS if the id is present, and ERR_FULL at the limit or when out of memory. */
MUST_USE enum err id_map_add(struct id_map *map, struct id id, uint32_t slot);
/* Remove the id and return its slot, or ID_MAP_NONE. */
uint32_t id_map_remove(struct id_map *map, struct id id);
