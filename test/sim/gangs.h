/* Multi-node jobs in the random load, and their invariants. */
#pragma once

#include "test/sim/sim.h"

/* Turn a job with one command into a gang that fits the cluster, sometimes with a retry or a
 * range of nodes. */
void gangs_draw(struct rng *rng, struct job_spec *spec, struct buffer *steps);
/* Call for each committed change of a job; `was` is NULL for a new one. */
void gangs_check_record(struct sim *s, const struct job *was, const struct job *is);
/* Call when a process starts. */
void gangs_check_start(struct sim *s, const struct job *job, struct attempt attempt);
