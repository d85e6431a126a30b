/* From an id to a slot number: an open hash table that grows as it fills.
 *
 * The slot is an index into an array of the owner's; the table knows nothing of it. There is no walk: an order that
 * came from hashing would be no order; whoever needs one walks its own array. The same calls give the same table on every
 * machine and in every run. */
#ifndef CORE_BASE_ID_MAP_H
#define CORE_BASE_ID_MAP_H

#include <stdint.h>

#include "core/base/err.h"
#include "core/base/id.h"

#define ID_MAP_NONE UINT32_MAX

struct id_map_bucket {
	struct id id;
	uint32_t slot; /* ID_MAP_NONE: empty */
};

struct id_map {
	struct id_map_bucket *buckets;
	uint32_t capacity; /* cells: a power of two, or 0 */
	uint32_t count;
	uint32_t limit; /* ids at most */
};

/* In place, holding nothing. */
void id_map_init(struct id_map *map, uint32_t limit);
void id_map_fini(struct id_map *map);
/* ID_MAP_NONE when absent. */
uint32_t id_map_find(const struct id_map *map, struct id id);
/* ERR_EXISTS when the id has a slot; ERR_FULL at the limit, or without memory. */
MUST_USE enum err id_map_add(struct id_map *map, struct id id, uint32_t slot);
/* Removes the id and answers its slot; ID_MAP_NONE when absent. */
uint32_t id_map_remove(struct id_map *map, struct id id);

#endif
