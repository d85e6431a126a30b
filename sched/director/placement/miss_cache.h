/* Remembers searches of the workers that found nothing. Room only shrinks during a pass, so the
 * search for a job that needs at least as much can be skipped. A long queue of jobs that all differ
 * then costs little more than its length. */
#pragma once

#include "sched/director/placement/snapshot.h"

#define MISS_BUCKETS 16u
#define MISSES_MAX   64u

/* What the searches depend on, beside the eligible workers and the size. */
enum miss_kind {
	MISS_BY_SIZE,
	MISS_BY_DURATION, /* as well */
	MISS_BY_LIMITS,   /* as well as the duration */
};

struct miss {
	const struct plan_flow *flow;
	uint32_t nodes; /* that could not be found for it */
};

struct miss_bucket {
	uint32_t count, next;
	struct miss misses[MISSES_MAX];
};

struct miss_cache {
	enum miss_kind kind;
	struct miss_bucket buckets[MISS_BUCKETS];
};

void miss_cache_reset(struct miss_cache *cache, enum miss_kind kind);
bool miss_cache_has(const struct miss_cache *cache, const struct plan_flow *flow);
void miss_cache_add(struct miss_cache *cache, const struct plan_flow *flow);
/* The same if the search did not even find this many workers. */
void miss_cache_add_nodes(struct miss_cache *cache, const struct plan_flow *flow, uint32_t nodes);
