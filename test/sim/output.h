/* sim --output: readers of jobs' output, and arrays that nobody reads, under faults. */
#pragma once

#include <stdint.h>

bool output_run(uint64_t first_seed, uint64_t seed_count, const char *store, bool loud);
