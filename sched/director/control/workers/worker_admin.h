/* Enforcement of workers' admin state: drain deadlines, the end of restart grace, and stale
 * jobs.
 *
 * A removed worker that comes back registers again. Jobs assigned to it before that are stale:
 * they keep running, but their results are not recorded until an operator restores or discards
 * them. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module worker_admin_module;

/* Check all workers in this turn. Call when serving starts, when a worker record write
 * completes, and when an absent worker returns. */
void worker_admin_check_now(struct director *d);

/* Check all workers by the end of this one's lease. Call when it may have departed. */
void worker_admin_check_after_lease(struct director *d, const struct worker_entry *worker);

/* Whether the worker is draining and its deadline has passed. */
bool worker_admin_drain_expired(const struct director *d, const struct worker_entry *worker);

/* Apply worker->stale_decision to the worker's stale jobs and have it attach again. Returns
 * false if there was nothing to do. */
bool worker_admin_resolve_stale(struct director *d, struct worker_entry *worker);
