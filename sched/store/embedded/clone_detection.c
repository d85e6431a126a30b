/* Whose voice counts: each start of a voter has a boot count that it raised and synced before it spoke, and a nonce. The
 * leader records both in the seat, so that a log that was put back from a backup, or copied, is noticed by every member,
 * over changes of leader and restarts. Such a voter is not heard: neither its votes nor its acknowledgements count. The
 * leader dismisses it, and when that is committed tells it: it sets its store aside and joins anew, under a new id.
 *
 * A log that was put back within the very start that is recorded shows a count above it. It is noticed by the leader that
 * counted on what it lacks now; by a later leader it is not. */
#include "sched/store/embedded/clone_detection.h"

#include <inttypes.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

#define MESSAGE_DELAY_MAX_US 10000000u /* no message of an earlier start is under way for so long */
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
		s->clones.count = 0; /* all are learnt again; what is in the set stands there */
	s->clones.boots[s->clones.count] = (struct voter_boot){
		.voter = voter, .boot = boot, .nonce = nonce, .first_seen_us = s->now_us};
	return &s->clones.boots[s->clones.count++];
}

/* What is known of a voter: what we heard ourselves, or what the set holds, whichever is later. */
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
	/* Of two starts with one count the recorded one is the true one. */
	if (known->boot < member->boot ||
	    (known->boot == member->boot && known->nonce != member->nonce)) {
		known->boot = member->boot;
		known->nonce = member->nonce;
		known->first_seen_us = s->now_us;
		known->cloned = false;
	}
	return known;
}

/* A leader was elected, and what it sends is true whatever we think of its voter: that we heard a copy of it first, say. It is
 * followed from the start that is recorded, or a later one; and from one start in a term. */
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
		   "; it does not vote, and joins anew",
		   id_text(known->voter).s, boot, known->boot);
}

void clone_check_lost_entries(struct embedded_store *s, struct outbox *outbox)
{
	struct voter_boot *known = find_boot(s, s->raft.rolled_back_voter);

	s->raft.rolled_back_voter = id_none;
	if (known != NULL && !known->cloned)
		mark_cloned(s, known, known->boot, outbox);
}

/* It is out of the set: nobody needs what it holds. */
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
	/* A late message of an earlier start is no news; the same count from two starts is, and so is an earlier start
	 * that speaks long after. */
	if (msg->boot == known->boot || known->first_seen_us + MESSAGE_DELAY_MAX_US < s->now_us)
		mark_cloned(s, known, msg->boot, outbox);
	return false;
}

/* Our own id from another start: somebody else runs on a copy of our log. */
void clone_handle_own_id(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox)
{
	if (s->clones.own_clone_logged || msg->nonce == s->raft.nonce)
		return;
	s->clones.own_clone_logged = true;
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "log copied or restored: our own voter=%s speaks from node=%s too: stop one of "
		   "the two",
		   id_text(msg->from).s, id_text(from->id).s);
}

/* ---- our own log was put back ---- */

/* The only voter leads without asking anybody, also when its disk was put back to a time before the others voted. But nobody
 * else can have led since, nor committed what it lacks: who shows that he did, or follows one who did, knows better. */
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
		quarantine_begin(s, "log copied or restored: another leads", outbox);
	} else if (!s->clones.own_clone_logged) {
		s->clones.own_clone_logged = true;
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "log copied or restored: node=%s holds committed entries that are not "
			   "here, up to %" PRIu64 "; it is left alone",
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
	quarantine_begin(s, "log copied or restored: another leads", outbox);
	return true;
}

/* ---- recorded ---- */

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

/* The leader says so of this very start: the set does without us. */
void clone_handle_notice(struct embedded_store *s, const struct raft_message *msg,
			 struct outbox *outbox)
{
	if (msg->term < raft_term(&s->raft) || raft_is_leader(&s->raft) ||
	    msg->clone.boot != s->wal.state.boot || msg->clone.nonce != s->raft.nonce)
		return;
	quarantine_begin(s, "log copied or restored", outbox);
}
