/* The limits and delays of shortages.h. */
#include "sched/shared/job/shortages.h"

#include <sys/param.h>

#include "core/base/backoff.h"

#define PROMPT_RESTARTS 2u
#define FIRST_DELAY_MS  10000u
#define DELAY_MAX_MS    3600000u
#define LONGEST_FACTOR  30u

bool job_shortages_allow_restart(struct job_shortages shortages)
{
	return shortages.count < SHORTAGES_MAX && shortages.lone_count < LONE_SHORTAGES_MAX;
}

uint64_t job_shortages_least_delay_us(struct job_shortages shortages)
{
	const uint32_t prompt_count = MIN(shortages.count - shortages.lone_count, PROMPT_RESTARTS);
	const uint32_t delayed_count = shortages.count - prompt_count;

	if (delayed_count == 0)
		return 0;
	return backoff_nth(FIRST_DELAY_MS, delayed_count - 1, DELAY_MAX_MS) * UINT64_C(1000);
}

uint64_t job_shortages_longest_delay_us(struct job_shortages shortages)
{
	const uint64_t least_us = job_shortages_least_delay_us(shortages);

	return MIN(least_us * LONGEST_FACTOR, DELAY_MAX_MS * UINT64_C(1000));
}
