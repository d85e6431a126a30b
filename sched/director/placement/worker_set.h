/* Sets of workers, as bits by worker_entry.table_index. NULL is the empty set. */
#pragma once

#include <stdint.h>
#include <stdlib.h>

#include "core/base/must.h"

static inline uint64_t *worker_set_new(uint32_t worker_count)
{
	return must_calloc(worker_count / 64 + 1, sizeof(uint64_t));
}

static inline bool worker_set_has(const uint64_t *set, uint32_t worker)
{
	return set && (set[worker / 64] >> (worker % 64) & 1);
}

static inline void worker_set_put(uint64_t *set, uint32_t worker, bool is_member)
{
	const uint64_t bit = UINT64_C(1) << (worker % 64);

	set[worker / 64] = is_member ? set[worker / 64] | bit : set[worker / 64] & ~bit;
}

/* The first worker from `from` on that is in both sets, or `count`. */
static inline uint32_t worker_set_next(const uint64_t *a, const uint64_t *b, uint32_t from,
				       uint32_t count)
{
	for (; a && b && from < count; from = (from / 64 + 1) * 64) {
		const uint64_t common = (a[from / 64] & b[from / 64]) >> (from % 64);

		if (common)
			return from + (uint32_t)__builtin_ctzll(common);
	}
	return count;
}

#define WORKER_SET_FOREACH(i, a, b, count)                                                         \
	for (uint32_t i = worker_set_next(a, b, 0, count); i < (count);                            \
	     i = worker_set_next(a, b, i + 1, count))
