/* The planner's invariants, checked from outside the director. */
#pragma once

#include <stdint.h>

/* Exits if one is violated. */
void checks_run(uint64_t seed);
