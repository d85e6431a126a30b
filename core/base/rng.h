/* A deterministic pseudo-random number generator (xoshiro256**), for random choices and jitter.
 * Never use it for keys. Production seeds it from the kernel, the simulator from the run's seed. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct rng {
	uint64_t s[4];
};

void rng_init(struct rng *r, uint64_t seed);
uint64_t rng_next(struct rng *r);
/* 0 <= result < bound, unbiased; bound > 0. */
uint64_t rng_below(struct rng *r, uint64_t bound);
/* low <= result <= high. */
uint64_t rng_between(struct rng *r, uint64_t low, uint64_t high);
void rng_fill(struct rng *r, void *data, size_t len);
