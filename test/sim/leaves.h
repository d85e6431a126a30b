/* sim --leaves: machines leave, are removed or are destroyed, and no needed file goes with them. */
#pragma once

#include <stdint.h>

bool leaves_run(uint64_t seed, const char *store, bool loud);
