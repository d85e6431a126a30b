/* For each set of eligible workers, the smallest jobs that were missed. */
#include "sched/director/placement/miss_cache.h"

#include <string.h>

#include "sched/director/placement/layout.h"

void miss_cache_reset(struct miss_cache *cache, enum miss_kind kind)
{
	cache->kind = kind;
	for (uint32_t i = 0; i < MISS_BUCKETS; i++)
		cache->buckets[i].count = cache->buckets[i].next = 0;
}

static bool has_all_named(const struct resource_set *large, const struct resource_set *small)
{
	for (uint32_t i = 0; small && i < small->count; i++) {
		const struct resource *item =
			large ? resource_set_find(large, small->items[i].name) : NULL;

		if (!item || item->count < small->items[i].count)
			return false;
	}
	return true;
}

static bool needs_as_much(enum miss_kind kind, struct miss a, struct miss b)
{
	const struct plan_flow *large = a.flow, *small = b.flow;

	if (large->eligible != small->eligible || a.nodes < b.nodes ||
	    large->slots < small->slots || large->alone < small->alone ||
	    large->size->cpu_percent < small->size->cpu_percent ||
	    large->size->memory < small->size->memory)
		return false;
	if (large->size->is_admin_exec && !small->size->is_admin_exec)
		return false; /* more workers take it */
	if (small->has_slot_limit && large->flow != small->flow)
		return false; /* that limit may not apply to it */
	if ((layout_is_open(large) || layout_is_open(small)) &&
	    job_layouts_compare(&large->size->layouts, &small->size->layouts) != 0)
		return false;
	if (kind >= MISS_BY_DURATION &&
	    (large->duration_ms < small->duration_ms || large->is_estimated < small->is_estimated ||
	     large->clearance_ms < small->clearance_ms))
		return false;
	if (kind >= MISS_BY_LIMITS &&
	    memcmp(large->limits, small->limits, sizeof(large->limits)) != 0)
		return false;
	return has_all_named(large->size->named, small->size->named);
}

bool miss_cache_has(const struct miss_cache *cache, const struct plan_flow *flow)
{
	const struct miss_bucket *bucket = &cache->buckets[flow->eligible->serial % MISS_BUCKETS];

	for (uint32_t i = 0; i < bucket->count; i++)
		if (needs_as_much(cache->kind, (struct miss){flow, flow->nodes}, bucket->misses[i]))
			return true;
	return false;
}

void miss_cache_add(struct miss_cache *cache, const struct plan_flow *flow)
{
	miss_cache_add_nodes(cache, flow, flow->nodes);
}

void miss_cache_add_nodes(struct miss_cache *cache, const struct plan_flow *flow, uint32_t nodes)
{
	const struct miss miss = {flow, nodes};
	struct miss_bucket *bucket = &cache->buckets[flow->eligible->serial % MISS_BUCKETS];
	uint32_t count = 0;

	for (uint32_t i = 0; i < bucket->count; i++)
		if (!needs_as_much(cache->kind, bucket->misses[i], miss))
			bucket->misses[count++] = bucket->misses[i];
	bucket->count = count;
	if (count < MISSES_MAX)
		bucket->misses[bucket->count++] = miss;
	else
		bucket->misses[bucket->next++ % MISSES_MAX] = miss;
}
