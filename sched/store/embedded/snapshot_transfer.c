/* Snapshot transfer, one chunk at a time. The leader reads a chunk from its snapshot file and sends
 * it in InstallSnapshot. The follower appends the same bytes to its own file and responds with the
 * offset that it wants next. The leader resends after a timeout. */
#include "sched/store/embedded/snapshot_transfer.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/store/embedded/authenticity.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/raft/replicate.h"

/* ---- sending ---- */

static struct snapshot_send *find_or_add_send(struct embedded_store *s, struct id voter)
{
	struct snapshot_send *unused = NULL;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		struct snapshot_send *transfer = &s->outgoing[i];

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
	transfer->read_token = embedded_new_disk_token(s);
	transfer->last_read_us = s->now_us;
	outbox_read(outbox, snapshot_name(transfer->index).s, transfer->offset, SNAPSHOT_CHUNK_MAX,
		    transfer->read_token);
}

/* Two nodes' files for one index can differ, so only the sender can continue a transfer. */
static void drop_abandoned_receive(struct embedded_store *s, struct outbox *outbox)
{
	if (s->incoming.active && !s->incoming.syncing && !id_is_none(s->raft.leader) &&
	    !id_equal(s->raft.leader_node, s->incoming.from.id))
		snapshot_transfer_abort_receive(s, outbox);
}

/* When the next chunk for `follower` is due to be read, or UINT64_MAX if it gets no snapshot. */
static uint64_t read_due_us(const struct embedded_store *s, const struct raft_progress *follower)
{
	const uint64_t index = s->compaction.snapshot.index;

	if ((!follower->needs_snapshot && !follower->wants_snapshot) || index == 0 ||
	    replicate_is_unresponsive(&s->raft, follower) ||
	    !raft_may_replicate_to(&s->raft, follower))
		return UINT64_MAX;
	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		const struct snapshot_send *transfer = &s->outgoing[i];

		if (!id_equal(transfer->voter, follower->voter))
			continue;
		/* A witness that already has our latest snapshot must wait for the next one. */
		if (!follower->needs_snapshot && transfer->installed_index >= index)
			return UINT64_MAX;
		return transfer->index == index ? transfer->last_read_us + SNAPSHOT_RETRY_US
						: s->now_us;
	}
	return s->now_us;
}

uint64_t snapshot_transfer_deadline_us(const struct embedded_store *s)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; raft_is_leader(&s->raft) && i < s->raft.follower_count; i++)
		deadline_us = min_u64(deadline_us, read_due_us(s, &s->raft.followers[i]));
	return deadline_us;
}

void snapshot_transfer_turn(struct embedded_store *s, struct outbox *outbox)
{
	drop_abandoned_receive(s, outbox);
	for (uint32_t i = 0; raft_is_leader(&s->raft) && i < s->raft.follower_count; i++) {
		if (read_due_us(s, &s->raft.followers[i]) > s->now_us)
			continue;
		struct snapshot_send *transfer = find_or_add_send(s, s->raft.followers[i].voter);

		if (transfer->index != s->compaction.snapshot.index) {
			transfer->index = s->compaction.snapshot.index;
			transfer->offset = 0;
		}
		read_next_chunk(s, transfer, outbox);
	}
}

void snapshot_transfer_handle_read(struct embedded_store *s, const struct event *event,
				   struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_INSTALL_SNAPSHOT};
	struct snapshot_send *transfer = NULL;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++)
		if (s->outgoing[i].read_token == event->read.token)
			transfer = &s->outgoing[i];
	if (transfer == NULL || event->read.token == 0)
		return;
	transfer->read_token = 0;
	const struct raft_progress *follower = raft_find_progress(&s->raft, transfer->voter);
	if (!raft_is_leader(&s->raft) || follower == NULL ||
	    transfer->index != s->compaction.snapshot.index || event->read.err != OK ||
	    event->read.body.len > SNAPSHOT_CHUNK_MAX)
		return;
	msg.snapshot.index = transfer->index;
	msg.snapshot.index_term = s->compaction.snapshot.epoch.term;
	msg.snapshot.offset = transfer->offset;
	msg.snapshot.chunk = event->read.body;
	msg.snapshot.done = transfer->offset + event->read.body.len >= s->compaction.snapshot_size;
	struct peer to = raft_peer(&s->raft, follower->node);
	raft_send(&s->raft, &to, follower->voter, &msg, outbox);
}

static void handle_install_snapshot_response(struct embedded_store *s,
					     const struct raft_message *msg, struct outbox *outbox)
{
	struct raft_progress *follower = raft_find_progress(&s->raft, msg->from);

	if (msg->term > raft_term(&s->raft)) {
		raft_step_down(&s->raft, msg->term, "saw a higher term");
		return;
	}
	if (msg->term < raft_term(&s->raft) || !raft_is_leader(&s->raft) || follower == NULL)
		return;
	follower->last_contact_us = s->now_us;
	struct snapshot_send *transfer = find_or_add_send(s, msg->from);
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
	    msg->snapshot_response.offset > s->compaction.snapshot_size)
		return;
	transfer->offset = msg->snapshot_response.offset;
	read_next_chunk(s, transfer, outbox);
}

/* ---- receiving ---- */

void snapshot_transfer_end_receive(struct embedded_store *s)
{
	if (!s->incoming.active)
		return;
	snapshot_reader_fini(&s->incoming.reader);
	s->incoming.active = false;
	s->incoming.syncing = false;
}

static void send_response(struct embedded_store *s, const struct peer *to, struct id voter,
			  uint64_t index, bool done, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_INSTALL_SNAPSHOT_RESPONSE};

	if (s->raft.state_synced_seq != s->raft.state_seq)
		return;
	msg.snapshot_response.index = index;
	msg.snapshot_response.offset =
		s->incoming.active && s->incoming.index == index ? s->incoming.offset : 0;
	msg.snapshot_response.done = done;
	raft_send(&s->raft, to, voter, &msg, outbox);
}

static void begin_receiving(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox)
{
	const uint64_t index = msg->snapshot.index;

	snapshot_transfer_abort_receive(s, outbox);
	snapshot_reader_init(&s->incoming.reader, embedded_is_scheduler(s) ? s->cfg.keyring : NULL);
	s->incoming.reader.tag_key = msg->relayed ? authenticity_key(s) : NULL;
	s->incoming.from = *from;
	s->incoming.active = true;
	s->incoming.syncing = false;
	s->incoming.index = index;
	s->incoming.offset = 0;
	outbox_remove(outbox, snapshot_name(index).s, 0);
}

static bool is_needed(const struct embedded_store *s, uint64_t index)
{
	/* A witness uses a snapshot only to compact its log, so any newer one helps. */
	if (embedded_is_scheduler(s))
		return index > s->applied && index > s->raft.log.base_index;
	return index > s->compaction.snapshot.index && index > s->raft.log.base_index;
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
	if (s->incoming.syncing || s->compaction.writer.frozen != NULL ||
	    s->compaction.retry_us > s->now_us)
		return;
	drop_abandoned_receive(s, outbox);
	if (!s->incoming.active || s->incoming.index != index ||
	    (msg->relayed && s->incoming.reader.tag_key == NULL))
		begin_receiving(s, from, msg, outbox);
	if (msg->snapshot.offset == s->incoming.offset && msg->snapshot.chunk.len > 0) {
		err = snapshot_read(&s->incoming.reader, msg->snapshot.chunk);
		if (err == OK && s->incoming.reader.has_header &&
		    (s->incoming.reader.header.index != index ||
		     s->incoming.reader.header.epoch.term != msg->snapshot.index_term ||
		     !id_equal(s->incoming.reader.header.store, s->wal.store)))
			err = ERR_MALFORMED;
		if (err != OK) {
			outbox_log(outbox, LOG_LEVEL_ERROR,
				   "snapshot refused: from=%s position=%llu reason=\"%s\"",
				   id_text(from->id).s, (unsigned long long)index, err_text(err));
			snapshot_transfer_abort_receive(s, outbox);
			return;
		}
		outbox_append(outbox, snapshot_name(index).s, s->incoming.offset,
			      msg->snapshot.chunk, 0);
		s->incoming.offset += msg->snapshot.chunk.len;
		if (s->incoming.reader.complete) {
			s->incoming.syncing = true;
			s->incoming.from = *from;
			s->incoming.from_voter = msg->from;
			s->incoming.sync_token = embedded_new_disk_token(s);
			outbox_sync(outbox, snapshot_name(index).s, s->incoming.sync_token);
			return;
		}
	}
	send_response(s, from, msg->from, index, false, outbox);
}

/* Install the received snapshot, which is now durable, and acknowledge it. */
static void install(struct embedded_store *s, struct outbox *outbox)
{
	struct snapshot_header header = s->incoming.reader.header;
	uint64_t size = s->incoming.offset;

	if (header.index > s->raft.log.base_index) {
		raft_install_snapshot(&s->raft, header.index, header.epoch.term, &header.voters,
				      header.voters_index);
		if (header.index > s->applied) {
			s->applied = header.index;
			s->applied_term = header.epoch.term;
			if (embedded_is_scheduler(s)) {
				/* Free the old map gradually. In the rare case that one is still
				 * being freed, kv_move frees this one at once. */
				if (s->compaction.old_map == NULL)
					s->compaction.old_map = kv_snapshot(s->kv);
				kv_move(s->kv, s->incoming.reader.kv);
				s->restored_pending = true;
			}
		}
		compaction_set_snapshot(s, &header, size, outbox);
		s->compaction.rekey.due = s->incoming.reader.stale_key;
		compaction_schedule(s);
		outbox_log(outbox, LOG_LEVEL_INFO, "snapshot installed: position=%llu bytes=%llu",
			   (unsigned long long)header.index, (unsigned long long)size);
	} else if (header.index != s->compaction.snapshot.index) {
		outbox_remove(outbox, snapshot_name(header.index).s, 0);
	}
	snapshot_transfer_end_receive(s);
	if (s->raft.role == RAFT_FOLLOWER && id_equal(s->raft.leader, s->incoming.from_voter))
		send_response(s, &s->incoming.from, s->incoming.from_voter, header.index, true,
			      outbox);
}

void snapshot_transfer_step(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox)
{
	if (msg->kind == RAFT_INSTALL_SNAPSHOT)
		handle_install_snapshot(s, from, msg, outbox);
	else
		handle_install_snapshot_response(s, msg, outbox);
}

void snapshot_transfer_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox)
{
	if (token == s->incoming.sync_token && s->incoming.active && s->incoming.syncing)
		install(s, outbox);
}

void snapshot_transfer_abort_receive(struct embedded_store *s, struct outbox *outbox)
{
	if (s->incoming.active)
		outbox_remove(outbox, snapshot_name(s->incoming.index).s, 0);
	snapshot_transfer_end_receive(s);
}
