/* Proves that log entries were written by a scheduler, so that a witness can pass them on.
 *
 * A batch is authenticated by its encryption. In a cluster with a CA, every other entry ends with a
 * tag, which is keyed with the CA's secret and also covers the term of the previous entry. A term
 * never starts with a batch, so authentic entries cannot be attached to another history. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/log.h"

/* The key of the tags of entries and snapshots. NULL on a worker and in shared-key mode. */
const uint8_t *authenticity_key(const struct embedded_store *s);
/* Implements raft_config.append_tag; `context` is the store. */
void authenticity_append_tag(void *context, const struct raft_entry *entry, uint64_t prev_term,
			     struct buffer *out);
/* False for anything that a worker could have made, which includes batches under the store key of
 * shared-key mode. */
bool authenticity_check_entry(struct embedded_store *s, const struct raft_entry *entry,
			      uint64_t prev_term);
