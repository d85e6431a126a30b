/* The planner's invariants, checked from outside the director. */
#ifndef TEST_SIM_SCHEDULE_CHECKS_H
#define TEST_SIM_SCHEDULE_CHECKS_H

#include <stdint.h>

/* Exits if one is violated. */
void checks_run(uint64_t seed);

#endif
