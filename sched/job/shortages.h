/* How often, and how soon, a job starts again after its worker has stopped it for a shortage that it
 * did not cause alone. Such a stop uses no retry. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SHORTAGES_MAX      20u
#define LONE_SHORTAGES_MAX 3u /* starting fewer jobs cannot help against these */

struct job_shortages {
	uint32_t count;
	uint32_t lone_count; /* of those in which no other job ran on the worker */
};

bool job_shortages_allow_restart(struct job_shortages shortages);
/* The first restarts only wait for a slot. Later ones wait ever longer, so that a job outlasts a
 * neighbour that holds the room for hours. */
uint64_t job_shortages_delay_us(struct job_shortages shortages);
