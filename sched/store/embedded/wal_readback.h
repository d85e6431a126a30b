/* Reads evicted log entries back from the WAL when a witness leads. */
#pragma once

#include "sched/store/embedded/embedded.h"

/* Start a read at raft.readback_index, unless one is in progress. */
void wal_readback_turn(struct embedded_store *s, struct outbox *outbox);
/* Restore the entries from the EVENT_READ for `readback_token`. */
void wal_readback_handle_read(struct embedded_store *s, const struct event *event,
			      struct outbox *outbox);
