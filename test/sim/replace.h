/* The simulator's --replace mode: every machine of a loaded cluster is replaced repeatedly. */
#pragma once

#include <stdint.h>

/* Replace each machine `rounds` times, and print the figures or the failure. Returns true if the
 * votes moved in time and every job succeeded. */
bool replace_run(uint64_t seed, uint32_t machines, uint32_t schedulers, uint32_t rounds, bool loud);
