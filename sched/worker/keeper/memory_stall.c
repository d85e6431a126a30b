/* The measurements of memory_stall.h. */
#include "sched/worker/keeper/memory_stall.h"

#include "core/base/minmax.h"

#define WINDOW_US   UINT64_C(1000000)
#define FAULTS_MIN  8u /* in a window */
#define WINDOWS_MIN 3u /* in a row; a program that starts has a burst of faults too */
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
		const bool is_from_jobs = jobs_took_the_rest(stall->first, sample);

		*stall = (struct memory_stall){.has_first = true,
					       .first = is_from_jobs ? stall->first : sample};
		return;
	}
	if (stall->window_us != 0) {
		if (now_us < stall->window_us + WINDOW_US)
			return;
		if (sample.major_faults >= stall->window_faults + FAULTS_MIN)
			stall->window_count++;
		else
			stall->window_count = 0;
	}
	stall->window_us = now_us;
	stall->window_faults = sample.major_faults;
	stall->is_stalled =
		stall->window_count >= WINDOWS_MIN && jobs_took_the_rest(stall->first, sample);
}
