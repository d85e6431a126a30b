/* Exponential backoff. All values of one call have the same unit. */
#pragma once

#include <stdint.h>

#include "core/base/rng.h"

/* The delay that follows `delay`: twice as long, up to `max`. If `delay` is below `min`, as it is
 * before the first failure, that is `min`. */
uint32_t backoff_next(uint32_t delay, uint32_t min, uint32_t max);
/* `first`, doubled `doublings` times, up to `max`. */
uint32_t backoff_nth(uint32_t first, uint32_t doublings, uint32_t max);
/* Between half and all of `delay`, so that nodes that failed together do not retry together. */
uint64_t backoff_jitter(struct rng *rng, uint64_t delay);
