/* How often, and how soon, a job starts again after its worker has stopped it for a shortage that it
 * did not cause alone. Such a stop uses no retry. */
#pragma once

#include <stdint.h>

#define SHORTAGES_MAX 20u
/* Another program has the room. A leak beside a large program looks the same, so these end sooner. */
#define LONE_SHORTAGES_MAX 10u

struct job_shortages {
	uint32_t count;
	uint32_t lone_count; /* of those in which no other job ran on the worker */
};

bool job_shortages_allow_restart(struct job_shortages shortages);
/* The first restarts beside other jobs only wait for a slot. All others wait ever longer, so that a job
 * outlasts a neighbour or another program that holds the room for long. */
uint64_t job_shortages_least_delay_us(struct job_shortages shortages);
/* The delay if all jobs that ran beside it go on running, so that it would probably be stopped again. */
uint64_t job_shortages_longest_delay_us(struct job_shortages shortages);
