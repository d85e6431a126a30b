/* Detects steps of the wall clock by comparing it with the monotonic clock.
 *
 * A forward step may be a mistake, so for CLOCK_STEP_SUSPENSION_S nothing that cannot be undone
 * should follow from it. A step back to the earlier time ends that period. */
#pragma once

#include <stdint.h>

#define CLOCK_STEP_MIN_S        5
#define CLOCK_STEP_MIN_US       (CLOCK_STEP_MIN_S * UINT64_C(1000000))
#define CLOCK_STEP_SUSPENSION_S 300

/* All zeros is a detector that has seen no time yet. */
struct clock_step {
	uint64_t now_us, wall_us; /* the last reading */
	uint64_t ahead_us;        /* the sum of the recent steps; 0 unless it is positive */
	uint64_t until_us;        /* monotonic time at which ahead_us is accepted */
};

/* Take a reading of both clocks. Returns the step since the last one in microseconds, or 0. */
int64_t clock_step_update(struct clock_step *clock, uint64_t now_us, uint64_t wall_us);

/* The wall-clock time for deletion by age: the last reading without the recent forward steps. */
static inline uint64_t clock_step_expiry_us(const struct clock_step *clock)
{
	return clock->wall_us - clock->ahead_us;
}
