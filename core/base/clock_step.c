/* Detects steps of the wall clock. */
#include "core/base/clock_step.h"

#include <stdlib.h>

/* The rates of the two clocks may differ by 5%. */
#define RATE_TOLERANCE 20

int64_t clock_step_update(struct clock_step *clock, uint64_t now_us, uint64_t wall_us)
{
	if (wall_us == 0) /* an event without a time */
		return 0;
	const int64_t elapsed_us = (int64_t)(now_us - clock->now_us);
	int64_t step_us = (int64_t)(wall_us - clock->wall_us) - elapsed_us;

	if (clock->wall_us == 0 ||
	    llabs(step_us) < (int64_t)CLOCK_STEP_MIN_US + llabs(elapsed_us) / RATE_TOLERANCE)
		step_us = 0;
	if (now_us >= clock->until_us)
		clock->ahead_us = 0;
	if (step_us > 0)
		clock->until_us = now_us + CLOCK_STEP_SUSPENSION_S * UINT64_C(1000000);
	const int64_t ahead_us = (int64_t)clock->ahead_us + step_us;

	clock->ahead_us = ahead_us >= (int64_t)CLOCK_STEP_MIN_US ? (uint64_t)ahead_us : 0;
	clock->now_us = now_us;
	clock->wall_us = wall_us;
	return step_us;
}
