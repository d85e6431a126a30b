/* Queued jobs that can continue only on the worker that has their shared workdir. The planner treats
 * them like any job with one eligible worker. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module pinned_jobs_module;

/* Whether the workdirs on this worker count as lost: its drain deadline has expired, or its lease has
 * and it is not in a maintenance window, during which it may be off. */
bool pinned_jobs_worker_is_lost(const struct director *d, const struct worker_entry *worker);
