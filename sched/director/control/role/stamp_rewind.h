/* Brings timestamps back after the wall clock was ahead. sched/director/README.md, "Wrong clocks", lists what
 * depends on their order. */
#pragma once

struct director;

extern const struct director_module stamp_rewind_module;

/* Whether timestamps are ahead of the clock, and their rewind waits only for a commit. */
bool stamp_rewind_is_due(const struct director *d);
/* Call before every step and turn, after wall_clock_update(). */
void stamp_rewind_try(struct director *d);
