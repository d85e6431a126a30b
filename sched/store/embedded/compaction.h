/* Log compaction: takes snapshots, and discards the entries and files that they replace. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/snapshot.h"

struct compaction_state {
	struct snapshot_header snapshot; /* the latest complete snapshot; index 0 if none */
	uint64_t snapshot_size;          /* bytes */
	/* The snapshot was loaded at boot and may not be durable until `sync_token` completes. */
	bool unsynced;
	uint64_t sync_token;
	struct snapshot_writer writer;
	uint64_t writer_token;
	struct rekey_tracker rekey;
	struct kv *old_map;    /* a replaced map, freed over several turns */
	uint64_t target_index; /* the log is compacted up to here, over several turns */
	/* After a full disk, no snapshot is taken or received before this time. Otherwise 0. */
	uint64_t retry_us;
	uint64_t stale[SNAPSHOT_FILES_MAX]; /* indexes of obsolete snapshots found at boot */
	uint32_t stale_count;
};

void compaction_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t compaction_deadline_us(const struct embedded_store *s);
/* Handle a successful sync. Ignores the tokens of other modules. */
void compaction_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox);
/* Make a durable snapshot the latest, and delete the previous one. */
void compaction_set_snapshot(struct embedded_store *s, const struct snapshot_header *header,
			     uint64_t size, struct outbox *outbox);
/* Start discarding the entries that the latest snapshot covers, except for a few that slightly
 * lagging followers may still need. */
void compaction_schedule(struct embedded_store *s);
/* Abandon the snapshot being written, if any, and delete its file. */
void compaction_abort_snapshot(struct embedded_store *s, struct outbox *outbox);
/* Suspend snapshots for a while because the disk is full. */
void compaction_back_off(struct embedded_store *s, struct outbox *outbox);
