/* Follows steps of the director's wall clock, and brings timestamps back after it was ahead.
 * sched/README.md, "Wrong clocks", lists what depends on the order of timestamps. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/clock_step.h"

struct director;

struct wall_clock_state {
	struct clock_step step;
	uint64_t backward_steps;       /* how many have been seen */
	struct clock_step before_back; /* the last reading before the last step back */
	uint64_t returned_us;          /* the part of step.ahead_us that only corrected it */
	uint64_t retry_us;             /* when to try again to rewind the timestamps */
	bool is_confirmed;             /* it has agreed with another director's */
};

/* Whether the clock recently stepped ahead, other than from a time that is known to be wrong. */
bool wall_clock_is_suspect(const struct director *d);

/* What the clock would show without its last step back; 0 once it has passed the time of that step. */
uint64_t wall_clock_without_step_back_us(const struct director *d);

/* The time that the clock last went back from, if it has recently returned; otherwise 0. */
uint64_t wall_clock_undone_step_back_us(const struct director *d);

/* Whether timestamps are ahead of the clock, and their rewind waits only for a commit. */
bool wall_clock_is_rewinding(const struct director *d);

/* Call with the timestamp of each batch that another director has written. */
void wall_clock_compare(struct director *d, uint64_t stamp_us);

/* Call before every step and turn, once d->now_us and d->wall_us are set. */
void wall_clock_update(struct director *d);
uint64_t wall_clock_deadline_us(const struct director *d);
