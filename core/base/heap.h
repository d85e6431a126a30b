/* An indexed min-heap of deadlines, for the timers inside a core.
 *
 * A timer is identified by a slot number that the caller chooses, usually an index into its own
 * array, so it can be moved or removed without a search. Equal deadlines expire in slot order,
 * which keeps runs deterministic. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"

struct heap_entry {
	uint64_t deadline_us;
	uint32_t slot;
};

struct heap {
	/* entry i is never earlier than its parent, (i - 1) / 2 */
	struct heap_entry *entries;
	uint32_t *positions; /* per slot: the index of its entry + 1, or 0 if it has none */
	uint32_t count;
	uint32_t capacity; /* of both arrays */
	uint32_t limit;    /* maximum number of slots */
};

/* Initialize an empty heap for the slots 0 to limit - 1. Does not allocate. */
void heap_init(struct heap *h, uint32_t limit);
void heap_fini(struct heap *h);
/* Set or change the slot's deadline; UINT64_MAX removes it. Returns ERR_FULL when out of memory,
 * which cannot happen if the slot already has a deadline. */
MUST_USE enum err heap_set(struct heap *h, uint32_t slot, uint64_t deadline_us);
void heap_remove(struct heap *h, uint32_t slot); /* the slot need not have a deadline */
/* The earliest deadline, or UINT64_MAX if the heap is empty. */
uint64_t heap_deadline_us(const struct heap *h);
/* Remove the earliest entry that is due at `now_us` and store its slot in `out`. Returns false if
 * none is due. */
bool heap_pop_due(struct heap *h, uint64_t now_us, uint32_t *out);
