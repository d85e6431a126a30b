/* Follows steps of the director's wall clock. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"

struct director;

extern const struct director_module wall_clock_module;

/* Whether the clock recently stepped ahead, other than from a time that is known to be wrong. */
bool wall_clock_is_suspect(const struct director *d);

/* What the clock would show without its last step back; 0 once it has passed the time of that step. */
uint64_t wall_clock_without_step_back_us(const struct director *d);

/* The time that the clock last went back from, if it has recently returned; otherwise 0. */
uint64_t wall_clock_undone_step_back_us(const struct director *d);

/* Call with the timestamp of each batch that another director has written. */
void wall_clock_compare(struct director *d, uint64_t stamp_us);

/* Call before every step and turn, once d->now_us and d->wall_us are set. */
void wall_clock_update(struct director *d);

/* The time by which records expire. It ignores a recent step ahead, which may be a mistake. */
uint64_t wall_clock_expiry_us(const struct director *d);
/* Whether there is such a step. */
bool wall_clock_has_stepped_ahead(const struct director *d);
/* How many steps back have been seen. */
uint64_t wall_clock_backward_steps(const struct director *d);
