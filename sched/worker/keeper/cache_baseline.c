/* The arithmetic of cache_baseline.h. */
#include "sched/worker/keeper/cache_baseline.h"

#include "core/base/minmax.h"

/* A change by this part of the free amount leaves enough growth for shortage_rule.h. */
#define STALE_DIVISOR 8u

struct cache_baseline cache_baseline_of(struct job_size size, struct disk_level level)
{
	return (struct cache_baseline){.is_known = true,
				       .size = size,
				       .free = level.free,
				       .consumed = (int64_t)level.consumed};
}

void cache_baseline_end_period(struct cache_baseline *baseline, uint64_t consumed)
{
	baseline->consumed -= (int64_t)consumed;
}

/* Deletions hide a part of the fall, and `consumed` lacks what was lost while no samples were taken. */
static uint64_t lost_until(const struct cache_baseline *baseline, uint64_t free, uint64_t consumed)
{
	const uint64_t fall = baseline->free - min_u64(free, baseline->free);
	const int64_t taken = (int64_t)consumed - baseline->consumed;

	return taken > 0 ? max_u64(fall, (uint64_t)taken) : fall;
}

bool cache_baseline_is_stale(const struct cache_baseline *baseline, struct disk_level level)
{
	const uint64_t tolerance = level.free / STALE_DIVISOR;

	return !baseline->is_known || level.free - tolerance > baseline->free ||
	       lost_until(baseline, level.free, level.consumed) > tolerance;
}

struct job_holding cache_baseline_holding(const struct cache_baseline *baseline,
					  const struct disk_pressure *pressure,
					  struct job_size size, uint64_t old)
{
	struct job_size start = baseline->size;

	if (baseline->is_known)
		start.exclusive +=
			lost_until(baseline, pressure->baseline_free, pressure->baseline_consumed);
	else
		start.exclusive = size.exclusive;
	start.exclusive = min_u64(max_u64(start.exclusive, old), size.exclusive);
	return (struct job_holding){.baseline = start, .checked_size = baseline->size};
}
