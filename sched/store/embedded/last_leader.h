/* Records that a stopping leader holds every committed entry, for `witan store migrate`.
 *
 * A leader has all entries committed up to its term. No later term has a leader if every quorum
 * includes this node or a voter that announced its stop in that term or before. This holds only
 * until those voters start again, which a stopped node cannot see. The record therefore lists
 * their addresses, so that the migration can at least refuse while one of them runs.
 *
 * File: msgpack [voter, boot, term, commit index, [address as text, ...]]. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/store/embedded/export.h"

struct embedded_store;

struct last_leader {
	struct id voter;
	uint64_t boot, term, commit_index;
	uint32_t peer_count;
	struct addr peers[STORE_REPLICAS_MAX];
};

MUST_USE enum err last_leader_decode(struct bytes bytes, struct last_leader *out);
/* True if the above holds for this node. */
bool last_leader_is_self(const struct embedded_store *s);
/* Write the record if it does. Call when this node stops. */
void last_leader_record(const struct embedded_store *s, struct outbox *outbox);
/* True if the record is from the last boot and term of the replica just opened. Fills `peers`. */
bool last_leader_verify(const struct embedded_store *s, const struct disk_reader *disk,
			struct embedded_export *out);
