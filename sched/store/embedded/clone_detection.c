/* Clone detection. Raft is unsafe if a voter's WAL is copied or restored from a backup.
 *
 * At every start a voter increments and syncs its boot count, and picks a nonce. The leader records
 * both in the configuration, so every member can recognize an old or duplicate boot, across
 * restarts and leader changes. The votes and acknowledgements of such a voter are ignored. The
 * leader removes it and, once that is committed, notifies it. The node then quarantines its replica
 * and rejoins under a new voter id.
 *
 * Until a boot is recorded, the boot probe protects elections (generation_sync.c). A voter takes no
 * part in them before the others have seen its boot, so all know both copies before the second can
 * vote or campaign. A voter that is unreachable for the whole probe is not protected.
 *
 * A backup taken during the recorded boot restarts with a valid, higher count. Only the leader that
 * received the lost acknowledgements detects that; a later leader does not. */
#include "sched/store/embedded/clone_detection.h"

#include <inttypes.h>

#include "sched/store/embedded/internal.h"

/* A message from an earlier boot is assumed not to be delayed for longer than this. */
#define MESSAGE_DELAY_MAX_US 10000000u
#define NOTICE_INTERVAL_US   1000000u

static struct voter_boot *find_boot(struct embedded_store *s, struct id voter)
{
	for (uint32_t i = 0; i < s->clones.count; i++)
		if (id_equal(s->clones.boots[i].voter, voter))
			return &s->clones.boots[i];
	return NULL;
}

bool clone_is_detected(const struct embedded_store *s, struct id voter)
{
	for (uint32_t i = 0; i < s->clones.count; i++)
		if (id_equal(s->clones.boots[i].voter, voter))
			return s->clones.boots[i].cloned;
	return false;
}

static struct voter_boot *add_boot(struct embedded_store *s, struct id voter, uint64_t boot,
				   uint64_t nonce)
{
	if (s->clones.count == 2 * STORE_REPLICAS_MAX)
		s->clones.count = 0; /* full: relearn from messages and the configuration */
	s->clones.boots[s->clones.count] = (struct voter_boot){
		.voter = voter, .boot = boot, .nonce = nonce, .first_seen_us = s->now_us};
	return &s->clones.boots[s->clones.count++];
}

/* The later of the boot we observed and the boot in the configuration. NULL if neither exists. */
static struct voter_boot *latest_boot(struct embedded_store *s, struct id voter)
{
	uint32_t slot = voters_find(&s->raft.voters, voter);
	const struct raft_member *member =
		slot == VOTERS_NONE ? NULL : &s->raft.voters.members[slot];
	struct voter_boot *known = find_boot(s, voter);

	if (member == NULL || member->boot == 0)
		return known;
	if (known == NULL)
		return add_boot(s, voter, member->boot, member->nonce);
	/* Of two boots with the same count, the recorded one is the original. */
	if (known->boot < member->boot ||
	    (known->boot == member->boot && known->nonce != member->nonce)) {
		known->boot = member->boot;
		known->nonce = member->nonce;
		known->first_seen_us = s->now_us;
		known->cloned = false;
	}
	return known;
}

/* An elected leader is followed even if we marked it as cloned, for example because its clone
 * reached us first. Its boot must be the recorded one or later, and only one boot is followed in a
 * term. */
static bool is_from_valid_leader(const struct embedded_store *s, const struct raft_message *msg)
{
	const struct raft *r = &s->raft;
	uint32_t slot = voters_find(&r->voters, msg->from);
	const struct raft_member *member = slot == VOTERS_NONE ? NULL : &r->voters.members[slot];

	if ((msg->kind != RAFT_APPEND_ENTRIES && msg->kind != RAFT_INSTALL_SNAPSHOT) ||
	    member == NULL || msg->term < raft_term(r) || msg->boot < member->boot ||
	    (msg->boot == member->boot && msg->nonce != member->nonce))
		return false;
	if (msg->term > raft_term(r) || id_is_none(r->leader))
		return true;
	return id_equal(r->leader, msg->from) && msg->nonce == r->leader_nonce;
}

static void mark_cloned(struct embedded_store *s, struct voter_boot *known, uint64_t boot,
			struct outbox *outbox)
{
	known->cloned = true;
	raft_reset_progress(&s->raft, known->voter);
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "log copied or restored: voter=%s boot=%" PRIu64 " recorded=%" PRIu64
		   "; its vote is ignored, and it will rejoin as a new member",
		   id_text(known->voter).s, boot, known->boot);
}

void clone_check_lost_entries(struct embedded_store *s, struct outbox *outbox)
{
	struct voter_boot *known = find_boot(s, s->raft.rolled_back_voter);

	s->raft.rolled_back_voter = id_none;
	if (known != NULL && !known->cloned)
		mark_cloned(s, known, known->boot, outbox);
}

/* Notify a clone, but only after its removal is committed and its log is no longer needed. */
static void send_clone_notice(struct embedded_store *s, const struct peer *from,
			      struct voter_boot *known, const struct raft_message *msg,
			      struct outbox *outbox)
{
	struct raft_message notice = {.kind = RAFT_CLONE_NOTICE};

	if (!raft_is_established_leader(&s->raft) || s->raft.voters_index > s->raft.commit_index ||
	    voters_find(&s->raft.voters, msg->from) != VOTERS_NONE ||
	    known->next_notify_us > s->now_us)
		return;
	known->next_notify_us = s->now_us + NOTICE_INTERVAL_US;
	notice.clone.boot = msg->boot;
	notice.clone.nonce = msg->nonce;
	raft_send(&s->raft, from, msg->from, &notice, outbox);
}

void clone_handle_hello_response(struct embedded_store *s, const struct peer *from,
				 const struct raft_message *msg, struct outbox *outbox)
{
	struct voter_boot *known = find_boot(s, msg->from);

	if (known != NULL && known->cloned)
		send_clone_notice(s, from, known, msg, outbox);
}

bool clone_check_sender(struct embedded_store *s, const struct peer *from,
			const struct raft_message *msg, struct outbox *outbox)
{
	struct voter_boot *known = latest_boot(s, msg->from);

	if (known == NULL) {
		(void)add_boot(s, msg->from, msg->boot, msg->nonce);
		return true;
	}
	if (is_from_valid_leader(s, msg))
		return true;
	if (known->cloned) {
		send_clone_notice(s, from, known, msg, outbox);
		return false;
	}
	if (msg->boot > known->boot) {
		known->boot = msg->boot;
		known->nonce = msg->nonce;
		known->first_seen_us = s->now_us;
		return true;
	}
	if (msg->boot == known->boot && msg->nonce == known->nonce)
		return true;
	/* An earlier boot may only be a delayed message. It is a clone if it keeps sending, or if
	 * two boots share a count. */
	if (msg->boot == known->boot || known->first_seen_us + MESSAGE_DELAY_MAX_US < s->now_us)
		mark_cloned(s, known, msg->boot, outbox);
	return false;
}

bool clone_check_probe(struct embedded_store *s, const struct peer *from,
		       const struct raft_message *msg, struct outbox *outbox)
{
	uint32_t slot = voters_find(&s->raft.voters, msg->from);

	return msg->probe.token != msg->nonce || slot == VOTERS_NONE ||
	       !id_equal(s->raft.voters.members[slot].node, from->id) ||
	       clone_check_sender(s, from, msg, outbox);
}

bool clone_is_boot_recorded(const struct embedded_store *s, struct id voter, uint64_t boot,
			    uint64_t nonce)
{
	const struct raft *r = &s->raft;
	uint32_t slot = voters_find(&r->voters, voter);

	return slot != VOTERS_NONE && r->voters_index <= r->commit_index &&
	       r->voters.members[slot].boot == boot && r->voters.members[slot].nonce == nonce;
}

void clone_handle_own_id(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox)
{
	if (s->clones.own_clone_logged || msg->nonce == s->raft.nonce)
		return;
	s->clones.own_clone_logged = true;
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "log copied or restored: this node's voter=%s is also in use on node=%s; stop "
		   "one of the two",
		   id_text(msg->from).s, id_text(from->id).s);
}

/* ---- rollback of our own WAL ---- */

/* A sole voter elects itself, even if its disk was restored to a time before other voters were
 * added. With a true sole voter there can be no other leader and no committed entry that it lacks,
 * so either one proves the rollback. */
static bool is_sole_voter_leader(const struct embedded_store *s)
{
	return raft_is_leader(&s->raft) && voters_is_sole_voter(&s->raft.voters, s->wal.voter);
}

bool clone_detect_rollback(struct embedded_store *s, const struct peer *from,
			   const struct raft_message *msg, struct outbox *outbox)
{
	const struct raft_log *log = &s->raft.log;

	if (!is_sole_voter_leader(s) || !id_equal(msg->store, s->wal.store) ||
	    msg->hello.commit_index < log->base_index ||
	    log_term(log, msg->hello.commit_index) == msg->hello.commit_term)
		return false;
	if (msg->hello.is_leader) {
		quarantine_begin(s, "log copied or restored: another node is the leader", outbox);
	} else if (!s->clones.own_clone_logged) {
		s->clones.own_clone_logged = true;
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "log copied or restored: node=%s has committed entries up to %" PRIu64
			   " that this node lacks; not adding it as a member",
			   id_text(from->id).s, msg->hello.commit_index);
	}
	return true;
}

bool clone_detect_second_leader(struct embedded_store *s, const struct raft_message *msg,
				struct outbox *outbox)
{
	if (!is_sole_voter_leader(s) || msg->term < raft_term(&s->raft) ||
	    (msg->kind != RAFT_APPEND_ENTRIES && msg->kind != RAFT_INSTALL_SNAPSHOT))
		return false;
	quarantine_begin(s, "log copied or restored: another node is the leader", outbox);
	return true;
}

/* ---- recording boots ---- */

bool clone_record_boots(struct embedded_store *s, struct voters *next)
{
	bool changed = false;

	*next = s->raft.voters;
	for (uint32_t i = 0; i < next->count; i++) {
		struct raft_member *member = &next->members[i];
		const struct voter_boot *known = find_boot(s, member->voter);
		bool self = id_equal(member->voter, s->wal.voter);
		uint64_t boot = self ? s->wal.state.boot : known != NULL ? known->boot : 0;
		uint64_t nonce = self ? s->raft.nonce : known != NULL ? known->nonce : 0;

		if (boot <= member->boot || (known != NULL && known->cloned))
			continue;
		member->boot = boot;
		member->nonce = nonce;
		changed = true;
	}
	return changed;
}

void clone_handle_notice(struct embedded_store *s, const struct raft_message *msg,
			 struct outbox *outbox)
{
	if (msg->term < raft_term(&s->raft) || raft_is_leader(&s->raft) ||
	    msg->clone.boot != s->wal.state.boot || msg->clone.nonce != s->raft.nonce)
		return;
	quarantine_begin(s, "log copied or restored", outbox);
}
