/* Jobs with `always` or with a lease of their own, for --always, and the holder of --holder. */
#pragma once

#include "test/sim/sim.h"

/* From now on, the load has such jobs, and invariant 19 applies. */
void always_open(struct sim *s);
void always_close(struct sim *s);
/* `name` is 0, 1 or 2. */
void always_make(struct job_spec *spec, uint32_t name);
/* May give a lease to a new job. Returns true if the job is instead to have `always` and nothing else. */
bool always_draw(struct sim *s, struct job_spec *spec);
/* Call when an attempt's process starts, with its WITAN_FENCE or 0. */
void always_check_start(struct sim *s, struct id id, uint64_t fence);
/* Over all seeds: the starts that followed another of the same name. */
uint64_t always_successor_count(void);

/* With default settings, one attempt outlasts `crashes` crashes of the director, a rolling restart of
 * the schedulers, and restarts of its own agent. Then it is cut off, and must move. */
bool always_holder_run(uint64_t seed, uint32_t crashes, bool loud);
