/* Exponential backoff. */
#include "core/base/backoff.h"

#include "core/base/minmax.h"

uint32_t backoff_next(uint32_t delay, uint32_t min, uint32_t max)
{
	return delay < min ? min : backoff_nth(delay, 1, max);
}

uint32_t backoff_nth(uint32_t first, uint32_t doublings, uint32_t max)
{
	/* After 32 doublings, every delay but 0 is above `max`. */
	return (uint32_t)min_u64((uint64_t)first << min_u64(doublings, 32), max);
}

uint64_t backoff_jitter(struct rng *rng, uint64_t delay)
{
	return rng_between(rng, delay / 2, delay);
}
