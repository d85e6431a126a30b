/* Snapshots: taken when the log grew long, shipped to who lacks what is compacted, received and installed.
 *
 * A shipment is one piece at a time: READ from our file, SNAPSHOT to the follower, which appends the same bytes to its
 * own file and says from where it wants more. Lost pieces are asked for again by the clock. */
#include <string.h>

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

#define CHUNK_RETRY_US     1000000u
#define DISK_FULL_RETRY_US 10000000u /* a full disk is not written to at every turn */
#define COMPACT_TURN_MAX   1024u     /* entries let go of in one turn: 0.3 ms */
#define FREE_TURN_MAX      1024u     /* and pieces of an older map */

/* ---- taking ---- */

/* A large state is written again for a share of its size in log: so much more is written, and that much is kept in memory
 * and read at a start. Well below where commits are refused. */
static uint64_t snapshot_threshold(const struct embedded_store *s)
{
	uint64_t configured =
		s->cfg.snapshot_every == 0 ? SNAPSHOT_THRESHOLD_BYTES : s->cfg.snapshot_every;
	uint64_t share = s->snapshot_size / SNAPSHOT_THRESHOLD_DIVISOR;

	if (share > LOG_MEMORY_MAX / 4)
		share = LOG_MEMORY_MAX / 4;
	return share > configured ? share : configured;
}

/* A newer snapshot would begin every shipment anew: it waits for those that move, unless the log grows too long. */
static bool is_sending(struct embedded_store *s)
{
	if (!raft_is_leader(&s->raft) || s->raft.log.size > LOG_MEMORY_MAX / 2)
		return false;
	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		const struct snapshot_send *transfer = &s->shipments[i];
		const struct raft_progress *follower =
			raft_find_progress(&s->raft, transfer->voter);

		if (follower != NULL && transfer->index != transfer->installed_index &&
		    !replicate_is_unresponsive(&s->raft, follower) &&
		    transfer->last_read_us + 2 * CHUNK_RETRY_US > s->now_us)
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
	snapshot_writer_init(&s->writer, &header, s->kv);
}

/* Lets go of what the snapshot holds, but for a little that followers just behind may want. */
static void schedule_compaction(struct embedded_store *s)
{
	const struct raft_log *log = &s->raft.log;
	uint64_t base = s->snapshot.index, keep = snapshot_threshold(s) / 4;
	size_t kept = 0;

	if (keep > LOG_TRAILING_BYTES)
		keep = LOG_TRAILING_BYTES;
	while (base > log->base_index && kept + log_body_len(log, base) <= keep)
		kept += log_body_len(log, base--) + 16;
	s->compact_to = base;
}

/* Not while the first run of a file is under way: it holds the state anew, and before it is durable the older files are
 * all there is. */
static bool can_compact(const struct embedded_store *s)
{
	return s->compact_to > s->raft.log.base_index &&
	       !(s->raft.writing && s->wal.inflight_offset == 0);
}

static void run_compaction(struct embedded_store *s, struct outbox *outbox)
{
	const struct raft_log *log = &s->raft.log;
	uint64_t base = s->compact_to;
	uint32_t file;

	if (!can_compact(s))
		return;
	if (base > log->base_index + COMPACT_TURN_MAX)
		base = log->base_index + COMPACT_TURN_MAX;
	raft_compact(&s->raft, base);
	file = log_has(log, base + 1) ? log_file(log, base + 1) : s->wal.file;
	if (file != 0)
		wal_delete_before(&s->wal, file, outbox);
}

/* Freeing what a large map held takes long: a little in each turn. */
static void free_old_map(struct embedded_store *s)
{
	if (s->withering != NULL && kv_close_incremental(s->withering, FREE_TURN_MAX))
		s->withering = NULL;
}

static void set_latest_snapshot(struct embedded_store *s, const struct snapshot_header *header,
				uint64_t size, struct outbox *outbox)
{
	s->no_room_us = 0;
	if (s->snapshot.index != 0 && s->snapshot.index != header->index)
		outbox_remove(outbox, snapshot_name(s->snapshot.index).s, 0);
	s->snapshot = *header;
	s->snapshot_size = size;
	s->snapshot_read = false;
}

static void run_writer(struct embedded_store *s, struct outbox *outbox)
{
	struct raft *r = &s->raft;

	if (s->writer.frozen != NULL) {
		if (!s->writer.complete && !s->writer.awaiting_sync && outbox_has_space(outbox))
			snapshot_write_chunk(&s->writer, s->cfg.keyring->store_key, s->writer_token,
					     outbox);
		return;
	}
	r->wants_snapshot = !embedded_is_scheduler(s) && r->log.size > snapshot_threshold(s);
	if (!embedded_is_scheduler(s) || s->applied <= s->snapshot.index || s->receiving ||
	    s->received || s->no_room_us > s->now_us || is_sending(s))
		return;
	if (r->log.size <= snapshot_threshold(s) || s->applied <= r->log.base_index ||
	    s->compact_to > r->log.base_index)
		return;
	/* Not of a state that will be another in a moment. */
	if (r->commit_index - s->applied > APPLY_CATCH_UP_PER_TURN)
		return;
	begin_snapshot(s);
	s->writer_token = embedded_new_disk_token(s, DISK_OP_SNAPSHOT_WRITE);
}

/* ---- shipping ---- */

static struct snapshot_send *find_or_add_send(struct embedded_store *s, struct id voter)
{
	struct snapshot_send *unused = NULL;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		struct snapshot_send *transfer = &s->shipments[i];

		if (id_equal(transfer->voter, voter))
			return transfer;
		if (id_is_none(transfer->voter) ||
		    raft_find_progress(&s->raft, transfer->voter) == NULL)
			unused = transfer;
	}
	must(unused != NULL);
	*unused = (struct snapshot_send){.voter = voter};
	return unused;
}

static void read_next_chunk(struct embedded_store *s, struct snapshot_send *transfer,
			    struct outbox *outbox)
{
	transfer->read_token = embedded_new_disk_token(s, DISK_OP_SNAPSHOT_READ);
	transfer->last_read_us = s->now_us;
	outbox_read(outbox, snapshot_name(transfer->index).s, transfer->offset, SNAPSHOT_CHUNK_MAX,
		    transfer->read_token);
}

static void run_sends(struct embedded_store *s, struct outbox *outbox)
{
	for (uint32_t i = 0; i < s->raft.follower_count; i++) {
		struct raft_progress *follower = &s->raft.followers[i];
		struct snapshot_send *transfer;

		if (!follower->needs_snapshot && !follower->wants_snapshot)
			continue;
		if (replicate_is_unresponsive(&s->raft, follower) || s->snapshot.index == 0)
			continue;
		transfer = find_or_add_send(s, follower->voter);
		/* A follower that asks for one has what we have up to there: nothing older helps. */
		if (!follower->needs_snapshot && transfer->installed_index >= s->snapshot.index)
			continue;
		if (transfer->index != s->snapshot.index) {
			transfer->index = s->snapshot.index;
			transfer->offset = 0;
			read_next_chunk(s, transfer, outbox);
		} else if (transfer->last_read_us + CHUNK_RETRY_US <= s->now_us) {
			read_next_chunk(s, transfer, outbox);
		}
	}
}

void snapshot_transfer_handle_read(struct embedded_store *s, const struct event *event,
				   struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_INSTALL_SNAPSHOT};
	struct snapshot_send *transfer = NULL;
	const struct raft_progress *follower;
	struct peer to;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++)
		if (s->shipments[i].read_token == event->read.token)
			transfer = &s->shipments[i];
	if (transfer == NULL || event->read.token == 0)
		return;
	transfer->read_token = 0;
	follower = raft_find_progress(&s->raft, transfer->voter);
	if (!raft_is_leader(&s->raft) || follower == NULL || transfer->index != s->snapshot.index ||
	    event->read.err != OK || event->read.body.len > SNAPSHOT_CHUNK_MAX)
		return;
	msg.snapshot.index = transfer->index;
	msg.snapshot.index_term = s->snapshot.epoch.term;
	msg.snapshot.offset = transfer->offset;
	msg.snapshot.chunk = event->read.body;
	msg.snapshot.done = transfer->offset + event->read.body.len >= s->snapshot_size;
	to = raft_peer(&s->raft, follower->node);
	raft_send(&s->raft, &to, follower->voter, &msg, outbox);
}

static void handle_install_snapshot_response(struct embedded_store *s,
					     const struct raft_message *msg, struct outbox *outbox)
{
	struct raft_progress *follower = raft_find_progress(&s->raft, msg->from);
	struct snapshot_send *transfer;

	if (msg->term > raft_term(&s->raft)) {
		raft_step_down(&s->raft, msg->term, "a higher term");
		return;
	}
	if (msg->term < raft_term(&s->raft) || !raft_is_leader(&s->raft) || follower == NULL)
		return;
	follower->last_contact_us = s->now_us;
	transfer = find_or_add_send(s, msg->from);
	if (msg->snapshot_response.done && msg->snapshot_response.index <= s->raft.commit_index) {
		if (follower->match_index < msg->snapshot_response.index) {
			follower->match_index = msg->snapshot_response.index;
			follower->match_boot = msg->boot;
		}
		if (follower->next_index <= follower->match_index)
			follower->next_index = follower->match_index + 1;
		follower->inflight_count = 0;
		follower->wants_snapshot = false;
		transfer->installed_index = msg->snapshot_response.index;
		return;
	}
	if (msg->snapshot_response.index != transfer->index || transfer->read_token != 0 ||
	    msg->snapshot_response.offset > s->snapshot_size)
		return;
	transfer->offset = msg->snapshot_response.offset;
	read_next_chunk(s, transfer, outbox);
}

/* ---- receiving ---- */

void snapshot_transfer_end_receive(struct embedded_store *s)
{
	if (!s->receiving)
		return;
	snapshot_reader_fini(&s->reader);
	s->receiving = false;
	s->received = false;
}

void snapshot_transfer_handle_disk_full(struct embedded_store *s, struct outbox *outbox)
{
	if (s->writer.frozen != NULL)
		outbox_remove(outbox, snapshot_name(s->writer.header.index).s, 0);
	if (s->receiving)
		outbox_remove(outbox, snapshot_name(s->receive_index).s, 0);
	snapshot_writer_fini(&s->writer);
	snapshot_transfer_end_receive(s);
	if (s->no_room_us == 0)
		outbox_log(
			outbox, LOG_LEVEL_ERROR,
			"no space left for a snapshot: the log grows until there is; tried again "
			"every %u s",
			DISK_FULL_RETRY_US / 1000000);
	s->no_room_us = s->now_us + DISK_FULL_RETRY_US;
}

static void send_response(struct embedded_store *s, const struct peer *to, struct id voter,
			  uint64_t index, bool done, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_INSTALL_SNAPSHOT_RESPONSE};

	if (s->raft.state_synced_seq != s->raft.state_seq)
		return;
	msg.snapshot_response.index = index;
	msg.snapshot_response.offset =
		s->receiving && s->receive_index == index ? s->receive_offset : 0;
	msg.snapshot_response.done = done;
	raft_send(&s->raft, to, voter, &msg, outbox);
}

static void begin_receiving(struct embedded_store *s, uint64_t index, struct outbox *outbox)
{
	snapshot_transfer_end_receive(s);
	snapshot_reader_init(&s->reader,
			     embedded_is_scheduler(s) ? s->cfg.keyring->store_key : NULL);
	s->receiving = true;
	s->received = false;
	s->receive_index = index;
	s->receive_offset = 0;
	outbox_remove(outbox, snapshot_name(index).s, 0);
}

static bool is_needed(const struct embedded_store *s, uint64_t index)
{
	/* A witness takes one only to shorten its log; it must be newer than the one it has. */
	if (embedded_is_scheduler(s))
		return index > s->applied && index > s->raft.log.base_index;
	return index > s->snapshot.index && index > s->raft.log.base_index;
}

static void handle_install_snapshot(struct embedded_store *s, const struct peer *from,
				    const struct raft_message *msg, struct outbox *outbox)
{
	uint64_t index = msg->snapshot.index;
	enum err err;

	if (!raft_accept_leader(&s->raft, from, msg))
		return;
	if (!is_needed(s, index)) {
		send_response(s, from, msg->from, index, true, outbox);
		return;
	}
	if (s->received || s->writer.frozen != NULL || s->no_room_us > s->now_us)
		return;
	if (!s->receiving || s->receive_index != index)
		begin_receiving(s, index, outbox);
	if (msg->snapshot.offset == s->receive_offset && msg->snapshot.chunk.len > 0) {
		err = snapshot_read(&s->reader, msg->snapshot.chunk);
		if (err == OK && s->reader.has_header &&
		    (s->reader.header.index != index ||
		     s->reader.header.epoch.term != msg->snapshot.index_term ||
		     !id_equal(s->reader.header.store, s->wal.store)))
			err = ERR_MALFORMED;
		if (err != OK) {
			outbox_log(outbox, LOG_LEVEL_ERROR,
				   "snapshot refused: from=%s position=%llu reason=\"%s\"",
				   id_text(from->id).s, (unsigned long long)index, err_text(err));
			snapshot_transfer_end_receive(s);
			return;
		}
		outbox_append(outbox, snapshot_name(index).s, s->receive_offset,
			      msg->snapshot.chunk, 0);
		s->receive_offset += msg->snapshot.chunk.len;
		if (s->reader.complete) {
			s->received = true;
			s->receive_from = *from;
			s->receive_voter = msg->from;
			s->receive_token = embedded_new_disk_token(s, DISK_OP_SNAPSHOT_RECEIVE);
			outbox_sync(outbox, snapshot_name(index).s, s->receive_token);
			return;
		}
	}
	send_response(s, from, msg->from, index, false, outbox);
}

static void install(struct embedded_store *s, struct outbox *outbox)
{
	struct snapshot_header header = s->reader.header;
	uint64_t size = s->receive_offset;

	if (header.index > s->raft.log.base_index) {
		raft_install_snapshot(&s->raft, header.index, header.epoch.term, &header.voters,
				      header.voters_index);
		if (header.index > s->applied) {
			s->applied = header.index;
			s->applied_term = header.epoch.term;
			if (embedded_is_scheduler(s)) {
				/* One that withers already is rare: then this one goes at once. */
				if (s->withering == NULL)
					s->withering = kv_snapshot(s->kv);
				kv_move(s->kv, s->reader.kv);
				s->restored_pending = true;
			}
		}
		set_latest_snapshot(s, &header, size, outbox);
		schedule_compaction(s);
		outbox_log(outbox, LOG_LEVEL_INFO, "snapshot installed: position=%llu bytes=%llu",
			   (unsigned long long)header.index, (unsigned long long)size);
	} else if (header.index != s->snapshot.index) {
		outbox_remove(outbox, snapshot_name(header.index).s, 0);
	}
	snapshot_transfer_end_receive(s);
	if (s->raft.role == RAFT_FOLLOWER && id_equal(s->raft.leader, s->receive_voter))
		send_response(s, &s->receive_from, s->receive_voter, header.index, true, outbox);
}

void snapshot_transfer_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox)
{
	if (token == s->read_token) {
		s->snapshot_read = false;
	} else if (token == s->receive_token && s->receiving && s->received) {
		install(s, outbox);
	} else if (token == s->writer_token && s->writer.frozen != NULL && !s->writer.complete) {
		s->writer.awaiting_sync = false;
	} else if (token == s->writer_token && s->writer.frozen != NULL) {
		set_latest_snapshot(s, &s->writer.header, s->writer.offset, outbox);
		snapshot_writer_fini(&s->writer);
		schedule_compaction(s);
		outbox_log(outbox, LOG_LEVEL_DEBUG, "snapshot taken: position=%llu bytes=%llu",
			   (unsigned long long)s->snapshot.index,
			   (unsigned long long)s->snapshot_size);
	}
}

void snapshot_transfer_step(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox)
{
	if (msg->kind == RAFT_INSTALL_SNAPSHOT)
		handle_install_snapshot(s, from, msg, outbox);
	else
		handle_install_snapshot_response(s, msg, outbox);
}

static bool is_in_use(const struct embedded_store *s, uint64_t index)
{
	return index == s->snapshot.index ||
	       (s->writer.frozen != NULL && index == s->writer.header.index) ||
	       (s->receiving && index == s->receive_index);
}

/* What was read at start may be in the page cache only: nothing older goes before it, or a newer one, is durable. */
static void delete_stale_files(struct embedded_store *s, struct outbox *outbox)
{
	if (s->snapshot_read && s->read_token == 0) {
		s->read_token = embedded_new_disk_token(s, DISK_OP_SNAPSHOT_WRITE);
		outbox_sync(outbox, snapshot_name(s->snapshot.index).s, s->read_token);
	}
	while (!s->snapshot_read && s->stale_count > 0)
		if (!is_in_use(s, s->stale_snapshots[--s->stale_count]))
			outbox_remove(outbox, snapshot_name(s->stale_snapshots[s->stale_count]).s,
				      0);
}

void snapshot_transfer_turn(struct embedded_store *s, struct outbox *outbox)
{
	delete_stale_files(s, outbox);
	if (!wal_exists(&s->wal))
		return;
	run_writer(s, outbox);
	run_compaction(s, outbox);
	free_old_map(s);
	if (raft_is_leader(&s->raft))
		run_sends(s, outbox);
}

uint64_t snapshot_transfer_deadline_us(const struct embedded_store *s)
{
	bool writing = s->writer.frozen != NULL && !s->writer.complete && !s->writer.awaiting_sync;

	return writing || s->withering != NULL || can_compact(s) ? s->now_us : UINT64_MAX;
}
