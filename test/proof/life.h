/* A life out of one seed: a cluster of 3, 5 or 7 nodes and two spare ones, its clients, faults, then calm. */
#pragma once

#include "test/proof/world.h"

struct lives {
	uint64_t lives, steps, acked, unknown, ops, given_up, elections;
	uint64_t disks_lost, put_back, copied, orderly, left, joined, snapshots, changes;
	uint64_t rifts;
};

/* What it broke, or NULL; `nodes` 0: by the seed. Adds to `sum`. */
const char *life_run(uint64_t seed, uint32_t nodes, bool secure, bool loud, struct lives *sum);

/* One life of so many is another kind (rift.c): two generations of one parent. */
enum { RIFT_EVERY = 20 };
const char *rift_run(uint64_t seed, bool loud, struct lives *sum);
