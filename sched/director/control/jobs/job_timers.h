/* Scheduled jobs: those that wait for their start time or for a retry back-off, by the wall
 * clock. */
#pragma once

#include <stdint.h>

#include "sched/director/model/job_index.h"

struct director;

struct job_timers_state {
	/* Wall clock minus monotonic clock at the last turn. UINT64_MAX forces a jump check. */
	uint64_t clock_offset_us;
};

/* Call when this node starts serving. Its clock may be behind the one that set the timers. */
void job_timers_start(struct director *d);

/* Call when a job's record commits, to detect a clock jump while it was in flight. */
void job_timers_job_committed(struct director *d, const struct job_entry *entry);

/* Queue the jobs whose time has come. */
void job_timers_turn(struct director *d);

uint64_t job_timers_deadline_us(const struct director *d);
