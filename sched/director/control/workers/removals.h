/* The records of schedulers that were removed or have left, under the key `removed/` + id.
 *
 * While a scheduler has one, no other waits for its files (sched/files/transfer/schedulers.c). The director
 * deletes it if the node returns. A worker needs none, because its removal deletes its own record. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"

/* A new record replaces the oldest. Far more than the schedulers that any node remembers. */
#define REMOVALS_MAX 1024u

struct director;

/* Does nothing for a plain worker. */
void removals_stage(struct director *d, const struct worker_entry *node,
		    struct pending_batch *batch);
bool removals_has(const struct director *d, struct id node);
/* Delete the node's record if it has returned. */
void removals_check_return(struct director *d, const struct worker_entry *node);
