/* Snapshots and log compaction. Each stage is spread over turns, so that a large state does not
 * stall the event loop. */
#include "sched/store/embedded/compaction.h"

#include "core/base/minmax.h"
#include "sched/store/embedded/authenticity.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/raft/replicate.h"

#define DISK_FULL_RETRY_US 10000000u
#define COMPACT_TURN_MAX   1024u /* log entries freed per turn */
#define FREE_TURN_MAX      1024u /* parts of a replaced map freed per turn */

/* The log size that triggers a snapshot. It grows with the state to bound write amplification, at
 * the cost of memory and replay time, but stays well below the size at which commits are
 * refused. */
static uint64_t snapshot_threshold(const struct embedded_store *s)
{
	uint64_t configured =
		s->cfg.snapshot_every == 0 ? SNAPSHOT_THRESHOLD_BYTES : s->cfg.snapshot_every;
	uint64_t share = s->compaction.snapshot_size / SNAPSHOT_THRESHOLD_DIVISOR;

	return max_u64(configured, min_u64(share, LOG_MEMORY_MAX / 4));
}

/* A new snapshot would restart every transfer, so it waits for the active ones unless the log is
 * getting too long. */
static bool is_sending(struct embedded_store *s)
{
	if (!raft_is_leader(&s->raft) || s->raft.log.size > LOG_MEMORY_MAX / 2)
		return false;
	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		const struct snapshot_send *transfer = &s->outgoing[i];
		const struct raft_progress *follower =
			raft_find_progress(&s->raft, transfer->voter);

		if (follower != NULL && transfer->index != transfer->installed_index &&
		    !replicate_is_unresponsive(&s->raft, follower) &&
		    transfer->last_read_us + 2 * SNAPSHOT_RETRY_US > s->now_us)
			return true;
	}
	return false;
}

static void begin_snapshot(struct embedded_store *s)
{
	struct snapshot_header header = {
		.store = s->wal.store,
		.epoch = {generation_of_term(s->applied_term), s->applied_term},
		.index = s->applied};

	header.voters = raft_voters_at(&s->raft, s->applied, &header.voters_index);
	snapshot_writer_init(&s->compaction.writer, &header, s->kv);
	s->compaction.writer.tag_key = authenticity_key(s);
	s->compaction.rekey.due = false;
}

void compaction_schedule(struct embedded_store *s)
{
	const struct raft_log *log = &s->raft.log;
	uint64_t base = s->compaction.snapshot.index, keep = snapshot_threshold(s) / 4;
	size_t kept = 0;

	keep = min_u64(keep, LOG_TRAILING_BYTES);
	while (base > log->base_index && kept + log_body_len(log, base) <= keep)
		kept += log_body_len(log, base--) + 16;
	s->compaction.target_index = base;
}

/* Wait while the first group of a WAL file is being written. Until that is durable, only the older
 * files have the term and vote. Also wait for a queued truncation that reaches into older files,
 * without which the current one cannot be replayed. */
static bool can_compact(const struct embedded_store *s)
{
	return s->compaction.target_index > s->raft.log.base_index &&
	       s->wal.pending_first_index >= s->wal.file_first_index &&
	       !(s->raft.writing && s->wal.inflight_offset == 0);
}

static void run_compaction(struct embedded_store *s, struct outbox *outbox)
{
	const struct raft_log *log = &s->raft.log;
	uint64_t base = s->compaction.target_index;
	uint32_t file;

	if (!can_compact(s))
		return;
	base = min_u64(base, log->base_index + COMPACT_TURN_MAX);
	raft_compact(&s->raft, base);
	file = log_has(log, base + 1) ? log_file(log, base + 1) : s->wal.file;
	if (file != 0)
		wal_delete_before(&s->wal, file, outbox);
}

static void free_old_map(struct embedded_store *s)
{
	if (s->compaction.old_map != NULL &&
	    kv_close_incremental(s->compaction.old_map, FREE_TURN_MAX))
		s->compaction.old_map = NULL;
}

void compaction_set_snapshot(struct embedded_store *s, const struct snapshot_header *header,
			     uint64_t size, struct outbox *outbox)
{
	s->compaction.retry_us = 0;
	if (s->compaction.snapshot.index != 0 && s->compaction.snapshot.index != header->index)
		outbox_remove(outbox, snapshot_name(s->compaction.snapshot.index).s, 0);
	s->compaction.snapshot = *header;
	s->compaction.snapshot_size = size;
	s->compaction.unsynced = false;
}

static void run_writer(struct embedded_store *s, struct outbox *outbox)
{
	struct raft *r = &s->raft;

	if (s->compaction.writer.frozen != NULL) {
		if (!s->compaction.writer.complete && !s->compaction.writer.awaiting_sync &&
		    outbox_has_space(outbox))
			snapshot_write_chunk(&s->compaction.writer, s->cfg.keyring->store_key,
					     s->compaction.writer_token, outbox);
		return;
	}
	r->wants_snapshot = !embedded_is_scheduler(s) && r->log.size > snapshot_threshold(s);
	if (!embedded_is_scheduler(s) || s->applied <= s->compaction.snapshot.index ||
	    s->incoming.active || s->incoming.syncing || s->compaction.retry_us > s->now_us ||
	    is_sending(s))
		return;
	if ((r->log.size <= snapshot_threshold(s) && !s->compaction.rekey.due) ||
	    s->applied <= r->log.base_index || s->compaction.target_index > r->log.base_index)
		return;
	/* Catch up first, or the snapshot would be outdated at once. */
	if (r->commit_index - s->applied > APPLY_CATCH_UP_PER_TURN)
		return;
	begin_snapshot(s);
	s->compaction.writer_token = embedded_new_disk_token(s);
}

void compaction_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox)
{
	if (token == s->compaction.sync_token) {
		s->compaction.unsynced = false;
	} else if (token == s->compaction.writer_token && s->compaction.writer.frozen != NULL &&
		   !s->compaction.writer.complete) {
		s->compaction.writer.awaiting_sync = false;
	} else if (token == s->compaction.writer_token && s->compaction.writer.frozen != NULL) {
		compaction_set_snapshot(s, &s->compaction.writer.header,
					s->compaction.writer.offset, outbox);
		snapshot_writer_fini(&s->compaction.writer);
		compaction_schedule(s);
		outbox_log(outbox, LOG_LEVEL_DEBUG, "snapshot taken: position=%llu bytes=%llu",
			   (unsigned long long)s->compaction.snapshot.index,
			   (unsigned long long)s->compaction.snapshot_size);
	}
}

void compaction_abort_snapshot(struct embedded_store *s, struct outbox *outbox)
{
	if (s->compaction.writer.frozen == NULL)
		return;
	outbox_remove(outbox, snapshot_name(s->compaction.writer.header.index).s, 0);
	s->compaction.rekey.due |= s->cfg.keyring->other_store_key_count > 0;
	snapshot_writer_fini(&s->compaction.writer);
}

void compaction_back_off(struct embedded_store *s, struct outbox *outbox)
{
	if (s->compaction.retry_us == 0)
		outbox_log(
			outbox, LOG_LEVEL_ERROR,
			"no space left for a snapshot: the log cannot be compacted until the disk "
			"or its quota has room; retrying every %u s",
			DISK_FULL_RETRY_US / 1000000);
	s->compaction.retry_us = s->now_us + DISK_FULL_RETRY_US;
}

static bool is_in_use(const struct embedded_store *s, uint64_t index)
{
	return index == s->compaction.snapshot.index ||
	       (s->compaction.writer.frozen != NULL &&
		index == s->compaction.writer.header.index) ||
	       (s->incoming.active && index == s->incoming.index);
}

/* The snapshot loaded at boot may be in the page cache only. Older ones are deleted only after it,
 * or a newer one, is durable. */
static void delete_stale_files(struct embedded_store *s, struct outbox *outbox)
{
	if (s->compaction.unsynced && s->compaction.sync_token == 0) {
		s->compaction.sync_token = embedded_new_disk_token(s);
		outbox_sync(outbox, snapshot_name(s->compaction.snapshot.index).s,
			    s->compaction.sync_token);
	}
	while (!s->compaction.unsynced && s->compaction.stale_count > 0)
		if (!is_in_use(s, s->compaction.stale[--s->compaction.stale_count]))
			outbox_remove(
				outbox,
				snapshot_name(s->compaction.stale[s->compaction.stale_count]).s, 0);
}

void compaction_turn(struct embedded_store *s, struct outbox *outbox)
{
	delete_stale_files(s, outbox);
	if (!wal_exists(&s->wal))
		return;
	rekey_tracker_update(&s->compaction.rekey, s->cfg.keyring);
	run_writer(s, outbox);
	run_compaction(s, outbox);
	free_old_map(s);
}

uint64_t compaction_deadline_us(const struct embedded_store *s)
{
	bool writing = s->compaction.writer.frozen != NULL && !s->compaction.writer.complete &&
		       !s->compaction.writer.awaiting_sync;

	return writing || s->compaction.old_map != NULL || can_compact(s) ? s->now_us : UINT64_MAX;
}
