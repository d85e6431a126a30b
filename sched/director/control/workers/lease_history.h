/* Estimates when the lease of a lost attempt ended, so that it is not charged for an outage.
 *
 * A director knows its own grants. For those of its predecessors there is one record, `served`. It has
 * a wall-clock time, and an earlier one for each worker with attempts that was getting no leases. No
 * attempt got a lease later than SERVED_INTERVAL_US after its worker's time, or after its own
 * assignment if that is later. So only attempts that run for longer cause a write.
 *
 * Only usage depends on this. When an attempt has certainly ended is decided in leases.h. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

#define SERVED_INTERVAL_US (60 * SECOND_US)

extern const struct director_module lease_history_module;

/* Call with each batch that raises the level. It writes the record if older state lacks it. */
void lease_history_migrate(struct director *d, struct pending_batch *batch);
void lease_history_note_grant(struct director *d, struct worker_entry *worker);
/* By the wall clock, or UINT64_MAX if it is unknown. It may be in the future. */
uint64_t lease_history_end_us(const struct director *d, const struct job_entry *entry);
