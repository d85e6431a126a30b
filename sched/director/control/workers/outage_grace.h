/* Lets an attempt survive a crash of the schedulers for about as long as it has been running.
 *
 * One record, `grace`, gives every attempt its grace:
 *
 *     grace = min(horizon - the stamp of its assignment, max)
 *
 * The director moves the horizon forward while some attempt gains from that, so the number of
 * writes does not depend on the number of jobs, and the tasks of a job share one grace. Both times
 * are stored, so every director computes the same grace. A wrong wall clock changes its length, but
 * not its safety.
 *
 * Invariants:
 *  1. A grant's terms are at most those of every record that is or may yet be applied.
 *  2. The record is lowered only to terms that cover every grant that has not expired.
 *  3. A worker's `grace_horizon_us` covers every grant to it that has not expired, also those of
 *     earlier directors. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/grace_record.h"

struct director;

extern const struct director_module outage_grace_module;

/* Read the record when this node starts serving. */
void outage_grace_start(struct director *d);

/* Stage a new record if the attempts of this worker, which has asked for a lease, need one. */
void outage_grace_update(struct director *d, const struct worker_entry *worker);
void outage_grace_batch_done(struct director *d, uint64_t token, bool committed);

/* The terms for a grant to the worker. They count as granted from now on. */
struct grace_terms outage_grace_grant(struct director *d, struct worker_entry *worker);

/* The grace of an assigned attempt under `terms`; 0 if the lease is at least as long. */
uint32_t outage_grace_under_ms(const struct director *d, struct grace_terms terms,
			       const struct job_entry *entry);
/* The longest grace that the attempt's keeper may have. */
uint32_t outage_grace_granted_ms(const struct director *d, const struct job_entry *entry);
