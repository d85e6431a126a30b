/* A job with `always` starts again whenever an attempt ends, until it is cancelled.
 *
 * Its `failed_tries` counts the attempts in a row that have ended early. The first of those is
 * followed at once, like one that has run for long, and each further one doubles the delay. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

#define ALWAYS_STEADY_US    UINT64_C(10000000) /* an attempt that has run for so long is not early */
#define ALWAYS_DELAY_MAX_MS 60000u             /* unless the job's `backoff` is longer */

struct job;

/* Zero for other jobs. */
struct job_always {
	uint64_t digest;     /* of the job as submitted, to recognize a repetition */
	uint64_t fence;      /* of the latest attempt; 0 before the first */
	uint32_t restarts;   /* attempts that a worker had taken, and that ended before the job */
	bool inherits_place; /* in the limits; see sched/director/placement/always_limits.h */
	struct id
		room; /* the worker where it runs or keeps room; see sched/director/placement/kept_room.h */
};

/* Call when an attempt has ended by itself after `ran_us`, or could not start. */
void always_count_end(struct job *job, uint64_t ran_us);
/* Before the next attempt. */
uint64_t always_delay_us(const struct job *job);
