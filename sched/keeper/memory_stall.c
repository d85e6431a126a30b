/* The measurements of memory_stall.h. */
#include "sched/keeper/memory_stall.h"

#include "core/base/minmax.h"

#define WINDOW_US  UINT64_C(2000000)
#define FAULTS_MIN 16u /* in a window; a program that reaches new code has a few */
/* Parts of the margin. */
#define EXHAUSTED_DIVISOR 4u
#define NOISE_DIVISOR     8u

static bool jobs_took_the_rest(struct memory_stall_sample first, struct memory_stall_sample latest)
{
	const uint64_t lost = first.free - min_u64(first.free, latest.free);
	const uint64_t growth = latest.held - min_u64(latest.held, first.held);

	return growth + max_u64(lost / 3, latest.margin / NOISE_DIVISOR) >= lost;
}

void memory_stall_observe(struct memory_stall *stall, struct memory_stall_sample sample,
			  uint64_t now_us)
{
	if (!stall->has_first)
		stall->first = sample;
	stall->has_first = true;
	if (sample.free > sample.margin / EXHAUSTED_DIVISOR) {
		stall->window_us = 0;
		stall->is_stalled = false;
		return;
	}
	if (stall->window_us != 0) {
		if (now_us < stall->window_us + WINDOW_US)
			return;
		stall->is_stalled = sample.major_faults >= stall->window_faults + FAULTS_MIN &&
				    jobs_took_the_rest(stall->first, sample);
	}
	stall->window_us = now_us;
	stall->window_faults = sample.major_faults;
}
