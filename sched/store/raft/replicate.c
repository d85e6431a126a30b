/* Raft log replication, commitment, membership changes and leadership transfer. */
#include "sched/store/raft/replicate.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

/* ---- configuration ---- */

struct raft_progress *raft_find_progress(struct raft *r, struct id voter)
{
	return (struct raft_progress *)raft_find_progress_const(r, voter);
}

const struct raft_progress *raft_find_progress_const(const struct raft *r, struct id voter)
{
	for (uint32_t i = 0; i < r->follower_count; i++)
		if (id_equal(r->followers[i].voter, voter))
			return &r->followers[i];
	return NULL;
}

/* Match `followers` to the configuration. Remaining members keep their progress. */
static void rebuild_progress(struct raft *r)
{
	struct raft_progress next[STORE_REPLICAS_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->voters.count; i++) {
		const struct raft_member *member = &r->voters.members[i];
		const struct raft_progress *old = raft_find_progress(r, member->voter);

		if (id_equal(member->voter, r->wal->voter))
			continue;
		if (old != NULL)
			next[count++] = *old;
		else
			next[count++] =
				(struct raft_progress){.voter = member->voter,
						       .node = member->node,
						       .next_index = log_last_index(&r->log) + 1,
						       .last_contact_us = r->now_us};
	}
	memcpy(r->followers, next, count * sizeof(next[0]));
	r->follower_count = count;
}

static struct voters find_last_voters(const struct raft *r, uint64_t from, uint64_t *voters_index)
{
	struct voters set = r->base_voters;

	*voters_index = r->base_voters_index;
	for (uint64_t i = from; i > r->log.base_index; i--) {
		struct raft_entry entry = log_entry_at(&r->log, i);

		if (entry.kind == ENTRY_VOTERS) {
			must_ok(voters_decode(entry.body, &set));
			*voters_index = i;
			break;
		}
	}
	return set;
}

/* No configuration follows voters_index, so the search need not start any later. */
struct voters raft_voters_at(const struct raft *r, uint64_t index, uint64_t *voters_index)
{
	return find_last_voters(r, index < r->voters_index ? index : r->voters_index, voters_index);
}

void replicate_reload_voters(struct raft *r)
{
	bool was_voter = raft_is_voter(r);

	r->voters = find_last_voters(r, log_last_index(&r->log), &r->voters_index);
	if (generation_of_term(log_last_term(&r->log)) < r->wal->state.generation &&
	    generation_has_voter(&r->wal->generation, r->wal->voter))
		r->voters = r->wal->generation.voters;
	rebuild_progress(r);
	if (!raft_is_leader(r) && was_voter != raft_is_voter(r))
		raft_reset_election_timer(r);
}

void raft_restore(struct raft *r, const struct voters *base_voters, uint64_t base_voters_index,
		  uint64_t now_us)
{
	r->now_us = now_us;
	r->base_voters = *base_voters;
	r->base_voters_index = base_voters_index;
	r->synced_index = log_last_index(&r->log);
	r->commit_index = r->log.base_index;
	replicate_reload_voters(r);
	raft_reset_election_timer(r);
}

static void append_entry(struct raft *r, const struct raft_entry *entry)
{
	log_append(&r->log, entry, 0);
	wal_append_entry(r->wal, entry);
	if (entry->kind == ENTRY_VOTERS)
		replicate_reload_voters(r);
}

static uint64_t append_own_entry(struct raft *r, enum raft_entry_kind kind, struct bytes body)
{
	struct raft_entry entry = {log_last_index(&r->log) + 1, raft_term(r), kind, body};
	AUTO_BUFFER tagged = BUFFER_INIT(FRAME_MAX);

	must(raft_entry_is_valid((uint8_t)kind, body));
	if (kind != ENTRY_BATCH && r->cfg.append_tag != NULL) {
		buffer_must_append(&tagged, body);
		r->cfg.append_tag(r->cfg.context, &entry, log_last_term(&r->log), &tagged);
		entry.body = buffer_bytes(&tagged);
	}
	append_entry(r, &entry);
	return entry.index;
}

uint64_t raft_append(struct raft *r, enum raft_entry_kind kind, struct bytes body)
{
	must(raft_is_leader(r));
	return append_own_entry(r, kind, body);
}

bool raft_has_capacity(const struct raft *r)
{
	return r->log.resident_size <= LOG_MEMORY_MAX &&
	       wal_pending_size(r->wal) <= WAL_BUFFERED_MAX;
}

bool raft_can_change_membership(const struct raft *r)
{
	return raft_is_established_leader(r) && r->voters_index <= r->commit_index &&
	       !voters_is_joint(&r->voters) && id_is_none(r->transfer_to) && !r->leaving;
}

static void append_voters(struct raft *r, const struct voters *set)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	must_ok(voters_encode(set, &body));
	append_own_entry(r, ENTRY_VOTERS, buffer_bytes(&body));
}

void replicate_append_voters(struct raft *r, const struct voters *set)
{
	must(raft_is_leader(r));
	append_voters(r, set);
}

void raft_append_voters_after_step_down(struct raft *r, const struct voters *joint)
{
	must(id_equal(r->wal->state.vote, r->wal->voter));
	must(log_term(&r->log, r->commit_index) == raft_term(r));
	must(r->voters_index <= r->commit_index);
	must(voters_is_joint(joint));
	append_voters(r, joint);
}

bool raft_change_membership(struct raft *r, const struct voters *to)
{
	struct voters intermediate;

	must(raft_can_change_membership(r));
	must(voters_voting_count(to) > 0);
	if (voters_is_single_change(&r->voters, to)) {
		replicate_append_voters(r, to);
		return true;
	}
	if (!voters_enter_joint(&r->voters, to, &intermediate))
		return false;
	replicate_append_voters(r, &intermediate);
	return true;
}

/* ---- leader ---- */

void replicate_init_progress(struct raft *r)
{
	for (uint32_t i = 0; i < r->follower_count; i++) {
		struct raft_progress *follower = &r->followers[i];

		*follower = (struct raft_progress){.voter = follower->voter,
						   .node = follower->node,
						   .next_index = log_last_index(&r->log) + 1,
						   .last_contact_us = r->now_us,
						   .timing = follower->timing};
	}
}

/* How many entries from `from` fit into one AppendEntries; 0 if the first is evicted. */
static uint32_t count_sendable(const struct raft *r, uint64_t from)
{
	size_t bytes = 0;
	uint32_t count = 0;

	for (uint64_t i = from; i <= log_last_index(&r->log) && count < APPEND_ENTRIES_MAX; i++) {
		size_t entry_size = log_body_len(&r->log, i) + 16;

		if ((count > 0 && bytes + entry_size > APPEND_BYTES_MAX) ||
		    !log_is_resident(&r->log, i))
			break;
		bytes += entry_size;
		count++;
	}
	return count;
}

static void send_append(struct raft *r, struct raft_progress *follower, uint32_t count,
			struct outbox *outbox)
{
	struct peer to = raft_peer(r, follower->node);
	struct raft_message msg = {.kind = RAFT_APPEND_ENTRIES};

	msg.append.prev_index = follower->next_index - 1;
	msg.append.prev_term = log_term(&r->log, follower->next_index - 1);
	msg.append.commit_index = r->commit_index;
	msg.append.round = r->fence_round;
	msg.append.count = count;
	msg.append.log = &r->log;
	raft_send(r, &to, follower->voter, &msg, outbox);
	follower->last_sent_us = r->now_us;
	follower->next_index += count;
	if (count > 0)
		follower->inflight[follower->inflight_count++] = follower->next_index - 1;
}

bool replicate_is_unresponsive(const struct raft *r, const struct raft_progress *follower)
{
	return follower->last_contact_us + raft_election_max_us(r) <= r->now_us;
}

/* An unresponsive follower gets fewer heartbeats, because each one dials it again. */
uint64_t replicate_next_heartbeat_us(const struct raft *r, const struct raft_progress *follower)
{
	return follower->last_sent_us + (replicate_is_unresponsive(r, follower)
						 ? r->cfg.election_min_us
						 : r->cfg.heartbeat_us);
}

/* Another witness could not verify what a relay sends. */
bool raft_may_replicate_to(const struct raft *r, const struct raft_progress *follower)
{
	return !raft_is_relay_only(r) ||
	       r->voters.members[voters_find(&r->voters, follower->voter)].scheduler;
}

/* Send entries or a heartbeat to one follower. While probing, only one message with entries is in
 * flight and heartbeats use the same prev_index. With a full window, each rejection would trigger
 * another window. */
static void replicate_one(struct raft *r, struct raft_progress *follower, struct outbox *outbox)
{
	bool unresponsive = replicate_is_unresponsive(r, follower);
	bool sent = false;

	/* Assume that the messages in flight are lost. Send only heartbeats until it responds. */
	if (unresponsive) {
		follower->inflight_count = 0;
		follower->next_index = follower->match_index + 1;
		follower->pipelining = false;
	}
	if (!follower->pipelining && follower->inflight_count == 0)
		follower->probe_index = follower->next_index - 1;
	follower->needs_snapshot =
		(follower->pipelining ? follower->next_index : follower->probe_index + 1) <=
		r->log.base_index;
	while (!follower->needs_snapshot && !unresponsive && raft_may_replicate_to(r, follower) &&
	       follower->inflight_count < (follower->pipelining ? APPEND_WINDOW_MAX : 1u) &&
	       follower->next_index <= log_last_index(&r->log)) {
		uint32_t count = count_sendable(r, follower->next_index);

		if (count == 0) {
			r->readback_index = follower->next_index;
			break;
		}
		send_append(r, follower, count, outbox);
		sent = true;
	}
	if (!sent && (r->fence_due || replicate_next_heartbeat_us(r, follower) <= r->now_us)) {
		/* A follower that waits for a snapshot needs heartbeats too. */
		uint64_t next = follower->next_index;

		if (follower->needs_snapshot)
			follower->next_index = r->log.base_index + 1;
		else if (!follower->pipelining)
			follower->next_index = follower->probe_index + 1;
		send_append(r, follower, 0, outbox);
		follower->next_index = next;
	}
}

void replicate_send_timeout_now(struct raft *r, struct outbox *outbox)
{
	struct raft_progress *follower = raft_find_progress(r, r->transfer_to);
	struct raft_message msg = {.kind = RAFT_TIMEOUT_NOW};

	if (id_is_none(r->transfer_to) || r->transfer_sent)
		return;
	if (follower != NULL && follower->match_index == log_last_index(&r->log)) {
		struct peer to = raft_peer(r, follower->node);

		raft_send(r, &to, follower->voter, &msg, outbox);
		r->transfer_sent = true;
	}
}

void replicate_all(struct raft *r, struct outbox *outbox)
{
	if (r->fence_due)
		r->fence_round++;
	for (uint32_t i = 0; i < r->follower_count; i++)
		replicate_one(r, &r->followers[i], outbox);
	r->fence_due = false;
	log_evict(&r->log, r->log.resident_max / 4);
}

/* The highest value that a quorum has reached in a uint64_t field of struct raft_progress. `own` is
 * this node's value. */
static uint64_t quorum_value(const struct raft *r, uint64_t own, size_t field_offset)
{
	uint64_t values[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < r->voters.count; i++) {
		const struct raft_progress *follower =
			raft_find_progress_const(r, r->voters.members[i].voter);

		values[i] = own;
		if (follower != NULL)
			memcpy(&values[i], (const uint8_t *)follower + field_offset,
			       sizeof(uint64_t));
	}
	return voters_quorum_value(&r->voters, values);
}

/* A leader steps down once the loss of its vote is committed (thesis 4.2.2). It transfers
 * leadership first, which saves an election timeout. */
static void step_down_after_removal(struct raft *r)
{
	if (!r->leaving) {
		r->leaving = true;
		(void)raft_transfer_leadership(r, id_none);
	}
	if (id_is_none(r->transfer_to))
		raft_step_down(r, raft_term(r), "no longer a voter");
}

/* Only an entry of the current term is committed by counting replicas. Earlier entries are
 * committed with it (thesis 3.6.2, figure 3.7). */
void replicate_advance_commit(struct raft *r)
{
	uint64_t quorum_index =
		quorum_value(r, r->synced_index, offsetof(struct raft_progress, match_index));

	if (quorum_index > r->commit_index && log_term(&r->log, quorum_index) == raft_term(r))
		r->commit_index = quorum_index;
	must(r->commit_index <= log_last_index(&r->log));
	if (r->voters_index > r->commit_index || !raft_is_established_leader(r))
		return;
	/* Once a joint configuration is committed, append the new one alone, even if an earlier
	 * leader began the change. */
	if (voters_is_joint(&r->voters)) {
		struct voters settled = voters_leave_joint(&r->voters);

		replicate_append_voters(r, &settled);
	} else if (!raft_is_voter(r)) {
		step_down_after_removal(r);
	}
}

uint64_t raft_begin_fence(struct raft *r)
{
	must(raft_is_leader(r));
	r->fence_due = true;
	return r->fence_round + 1;
}

uint64_t raft_confirmed_round(const struct raft *r)
{
	must(raft_is_leader(r));
	return quorum_value(r, r->fence_round, offsetof(struct raft_progress, acked_round));
}

void replicate_handle_append_response(struct raft *r, const struct raft_message *msg)
{
	struct raft_progress *follower = raft_find_progress(r, msg->from);
	uint32_t acked = 0;

	if (msg->term > raft_term(r)) {
		raft_step_down(r, msg->term, "saw a higher term");
		return;
	}
	if (msg->term < raft_term(r) || !raft_is_leader(r) || follower == NULL ||
	    msg->append_response.match_index > log_last_index(&r->log))
		return;
	follower->last_contact_us = r->now_us;
	if (msg->append_response.round > follower->acked_round &&
	    msg->append_response.round <= r->fence_round)
		follower->acked_round = msg->append_response.round;
	follower->wants_snapshot = msg->append_response.wants_snapshot;
	if (!msg->append_response.success) {
		/* Never back up beyond match_index. While probing, a hint at or after the probe is
		 * stale, since a rejection of the current probe would be lower. */
		uint64_t hint = max_u64(msg->append_response.match_index, follower->match_index);

		/* Acknowledged entries were durable and cannot be truncated in this term. If they
		 * are gone after a restart, its WAL was restored from a backup. */
		if (msg->boot > follower->match_boot &&
		    msg->append_response.last_index < follower->match_index)
			r->rolled_back_voter = follower->voter;
		if (!follower->pipelining && hint >= follower->probe_index &&
		    !follower->needs_snapshot)
			return;
		follower->next_index = hint + 1;
		follower->inflight_count = 0;
		follower->pipelining = false;
		return;
	}
	follower->pipelining = true;
	if (msg->append_response.match_index > follower->match_index) {
		follower->match_index = msg->append_response.match_index;
		follower->match_boot = msg->boot;
	}
	if (follower->next_index <= follower->match_index)
		follower->next_index = follower->match_index + 1;
	while (acked < follower->inflight_count &&
	       follower->inflight[acked] <= follower->match_index)
		acked++;
	memmove(follower->inflight, follower->inflight + acked,
		(follower->inflight_count - acked) * sizeof(follower->inflight[0]));
	follower->inflight_count -= acked;
}

bool raft_transfer_leadership(struct raft *r, struct id node)
{
	const struct raft_progress *best = NULL;

	must(raft_is_leader(r));
	for (uint32_t i = 0; i < r->follower_count; i++) {
		const struct raft_progress *follower = &r->followers[i];
		const struct raft_member *member =
			&r->voters.members[voters_find(&r->voters, follower->voter)];
		/* A relay cannot finish a joint configuration, so a voter of either half will do. */
		bool votes = member->votes || (member->votes_in_old && raft_is_relay_only(r));

		if (!votes || !member->scheduler || follower->timing.unhealthy ||
		    follower->last_contact_us + raft_election_min_us(r) <= r->now_us)
			continue;
		if (r->cfg.witness && !follower->pipelining)
			continue; /* not confirmed in this term: it may be the leader that failed */
		if (!id_is_none(node) && !id_equal(node, follower->node))
			continue;
		if (best == NULL || follower->match_index > best->match_index)
			best = follower;
	}
	if (best == NULL)
		return false;
	r->transfer_to = best->voter;
	r->transfer_deadline_us = r->now_us + raft_election_max_us(r);
	r->transfer_sent = false;
	return true;
}

void raft_reset_progress(struct raft *r, struct id voter)
{
	struct raft_progress *follower = raft_find_progress(r, voter);

	if (follower == NULL)
		return;
	follower->match_index = follower->acked_round = follower->last_contact_us = 0;
	follower->vote_granted = false;
}

/* ---- follower ---- */

/* Remove the entries from `from` on. The flush in progress must not mark their replacements as
 * durable. */
static void truncate_log(struct raft *r, uint64_t from)
{
	must(from > r->commit_index);
	log_truncate(&r->log, from);
	if (r->synced_index >= from)
		r->synced_index = from - 1;
	if (r->writing_index >= from)
		r->writing_index = from - 1;
	if (r->voters_index >= from)
		replicate_reload_voters(r);
}

static void reject_append(struct raft *r, const struct peer *from, const struct raft_message *msg,
			  uint64_t hint, struct outbox *outbox)
{
	struct raft_message response = {.kind = RAFT_APPEND_ENTRIES_RESPONSE};

	if (r->state_synced_seq != r->state_seq)
		return;
	response.append_response.match_index = hint;
	response.append_response.last_index = log_last_index(&r->log);
	raft_send(r, from, msg->from, &response, outbox);
}

/* The prev_index that the leader should try next. Skips the whole conflicting term, but not entries
 * known to match: the leader would take a lower hint for a stale response. */
static uint64_t conflict_hint(const struct raft *r, uint64_t prev)
{
	uint64_t min_index = max_u64(r->verified_index, r->commit_index);
	uint64_t index = prev - 1, term;

	if (index > log_last_index(&r->log))
		return log_last_index(&r->log);
	term = log_term(&r->log, prev);
	while (index > min_index && log_term(&r->log, index) == term)
		index--;
	return index;
}

static void append_new_entries(struct raft *r, const struct raft_message *msg)
{
	struct bytes entries = msg->append.entries;

	for (uint32_t i = 0; i < msg->append.count; i++) {
		struct raft_entry entry =
			raft_message_next_entry(&entries, msg->append.prev_index + 1 + i);

		if (entry.index <= r->log.base_index)
			continue;
		if (log_has(&r->log, entry.index)) {
			if (log_term(&r->log, entry.index) == entry.term)
				continue;
			truncate_log(r, entry.index);
		}
		append_entry(r, &entry);
	}
}

void replicate_handle_append(struct raft *r, const struct peer *from,
			     const struct raft_message *msg, struct outbox *outbox)
{
	uint64_t prev = msg->append.prev_index, end = prev + msg->append.count;

	if (msg->term < raft_term(r)) {
		reject_append(r, from, msg, 0, outbox);
		return;
	}
	if (!raft_accept_leader(r, from, msg))
		return;
	r->leader_commit_index = msg->append.commit_index;
	if (r->disk_full)
		return;
	if (!raft_has_capacity(r))
		end = prev; /* treat it as a heartbeat; the leader resends the entries */
	if (prev > log_last_index(&r->log) ||
	    (prev >= r->log.base_index && log_term(&r->log, prev) != msg->append.prev_term)) {
		reject_append(r, from, msg, conflict_hint(r, prev), outbox);
		return;
	}
	if (end > prev)
		append_new_entries(r, msg);
	r->verified_index = max_u64(r->verified_index, end);
	/* Commit only what this message verified. Later entries may be another leader's. */
	if (msg->append.commit_index > r->commit_index && end > r->commit_index)
		r->commit_index = msg->append.commit_index < end ? msg->append.commit_index : end;
	r->ack_after_sync = end > prev && !(r->ack_due && !r->ack_after_sync);
	r->ack_due = true;
	r->ack_to = *from;
	r->ack_round = max_u64(r->ack_round, msg->append.round);
}

void replicate_send_ack(struct raft *r, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_APPEND_ENTRIES_RESPONSE};

	if (!r->ack_due || r->role != RAFT_FOLLOWER || id_is_none(r->leader))
		return;
	if (r->ack_after_sync && r->synced_index < r->verified_index)
		return;
	must(r->state_synced_seq == r->state_seq);
	msg.append_response.success = true;
	msg.append_response.match_index =
		r->verified_index < r->synced_index ? r->verified_index : r->synced_index;
	msg.append_response.round = r->ack_round;
	msg.append_response.wants_snapshot = r->wants_snapshot;
	msg.append_response.last_index = log_last_index(&r->log);
	raft_send(r, &r->ack_to, r->leader, &msg, outbox);
	/* If this answered a heartbeat before the sync, the entries still need a response. */
	r->ack_due = r->synced_index < r->verified_index;
	r->ack_after_sync = true;
}

/* ---- snapshots ---- */

void raft_compact(struct raft *r, uint64_t base)
{
	uint64_t index;
	struct voters set = raft_voters_at(r, base, &index);

	must(base <= r->commit_index);
	r->synced_index = max_u64(r->synced_index, base); /* durable through the snapshot */
	log_compact(&r->log, base);
	r->base_voters = set;
	r->base_voters_index = index;
}

void raft_install_snapshot(struct raft *r, uint64_t index, uint64_t term,
			   const struct voters *voters, uint64_t voters_index)
{
	must(index > r->log.base_index);
	if (log_term(&r->log, index) == term) {
		log_compact(&r->log, index);
	} else {
		log_reset(&r->log, index, term);
		r->synced_index = index;
		r->writing_index = index;
		wal_append_base(r->wal, index, term);
	}
	r->base_voters = *voters;
	r->base_voters_index = voters_index;
	r->synced_index = max_u64(r->synced_index, index);
	r->commit_index = max_u64(r->commit_index, index);
	r->verified_index = max_u64(r->verified_index, index);
	replicate_reload_voters(r);
}
