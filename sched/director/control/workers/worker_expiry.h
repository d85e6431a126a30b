/* Records which workers are absent, and removes those that stay absent for worker_expiry_s.
 *
 * A worker is absent when it is not attached, gossip does not list it as live, and its lease is
 * over. A quick restart therefore writes nothing. The absence is in the worker's record, because
 * a later director may never have seen the worker in gossip.
 *
 * A worker with assigned or pinned jobs, or a disabled one that is not replaced, does not expire.
 * Neither does one that has the only copy of a needed file.
 * A worker that has expired just registers again if it returns. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module worker_expiry_module;

/* Stage the change that is due for this worker, if any. Returns the time until its next check, or
 * UINT64_MAX if none is needed before its connection, gossip state or record changes. */
uint64_t worker_expiry_check(struct director *d, struct worker_entry *worker);
