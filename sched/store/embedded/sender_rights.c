/* Filters the store messages of workers. */
#include "sched/store/embedded/sender_rights.h"

#include "sched/store/embedded/authenticity.h"
#include "sched/store/embedded/internal.h"

/* A generation has 2^40 terms, which a witness must not be able to use up. It may be a few
 * elections ahead of this node at any time, and many once per interval. */
#define TERM_STEP_MAX         16u
#define TERM_JUMP_MAX         65536u
#define TERM_JUMP_INTERVAL_US 1000000u

static bool admit_term(struct embedded_store *s, uint64_t term)
{
	const uint64_t own = raft_term(&s->raft);

	if (term <= own + TERM_STEP_MAX)
		return true;
	if (term > own + TERM_JUMP_MAX || s->next_term_jump_us > s->now_us)
		return false;
	s->next_term_jump_us = s->now_us + TERM_JUMP_INTERVAL_US;
	return true;
}

/* This node may lack the entry that made the sender a witness. It considers that only when the
 * voters that it knows have failed to elect a leader. */
static bool may_be_witness(const struct embedded_store *s, struct id node, struct id voter)
{
	const struct raft *r = &s->raft;
	const uint64_t lost_us = embedded_quorum_lost_us(s);

	if (voters_has_vote(&r->voters, voter) || id_equal(r->leader_node, node))
		return true;
	return witness_list_allows(&s->witnesses, node) &&
	       (r->voters.count == 0 ||
		(lost_us != 0 && lost_us + 3 * raft_election_max_us(r) <= s->now_us));
}

static bool has_only_authentic_entries(struct embedded_store *s, const struct raft_message *msg)
{
	const struct raft *r = &s->raft;
	struct bytes entries = msg->append.entries;
	uint64_t prev_term = msg->append.prev_term;

	for (uint32_t i = 0; i < msg->append.count; i++) {
		const struct raft_entry entry =
			raft_message_next_entry(&entries, msg->append.prev_index + 1 + i);
		const bool is_new = entry.index >= r->log.base_index &&
				    log_term(&r->log, entry.index) != entry.term;

		if (is_new && (entry.index <= r->commit_index ||
			       !authenticity_check_entry(s, &entry, prev_term)))
			return false;
		prev_term = entry.term;
	}
	return true;
}

/* An elected witness passes the schedulers' own entries on to one that lacks them. */
static bool admit_relay(struct embedded_store *s, struct raft_message *msg)
{
	const struct raft *r = &s->raft;

	if (!id_is_none(r->leader) && !id_equal(r->leader, msg->from) &&
	    (msg->term == raft_term(r) || raft_leader_is_alive(r)))
		return false;
	msg->relayed = true;
	if (msg->kind != RAFT_APPEND_ENTRIES) /* a snapshot is verified while it arrives */
		return authenticity_key(s) != NULL;
	msg->append.commit_index = 0;
	return has_only_authentic_entries(s, msg);
}

static void limit_hello(const struct embedded_store *s, struct raft_message *msg)
{
	msg->hello.scheduler = msg->hello.is_leader = msg->hello.is_order = false;
	/* A worker's word is no evidence of a second store. */
	if (msg->hello.replica == REPLICA_PRESENT && !id_equal(msg->store, s->wal.store))
		msg->hello.replica = REPLICA_EMPTY;
}

bool sender_rights_admit_worker(struct embedded_store *s, struct id node, struct raft_message *msg)
{
	const uint32_t slot = voters_find(&s->raft.voters, msg->from);
	const bool is_member = slot != VOTERS_NONE;

	if (is_member && !id_equal(s->raft.voters.members[slot].node, node))
		return false;
	switch (msg->kind) {
	case RAFT_HELLO:
	case RAFT_HELLO_RESPONSE:
		limit_hello(s, msg);
		return true;
	case RAFT_PROBE_RESPONSE:
		/* It would let a worker choose the voters of the next generation. */
		msg->probe_response.voters = (struct bytes){0};
		return true;
	case RAFT_PROBE:
	case RAFT_LOG_REPORT:
	case RAFT_LEAVE:
		return true; /* these concern only the sender, or answer a request to it */
	case RAFT_PRE_VOTE:
		return may_be_witness(s, node, msg->from);
	case RAFT_REQUEST_VOTE:
		msg->vote.transfer = false;
		return may_be_witness(s, node, msg->from) && admit_term(s, msg->term);
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
	case RAFT_APPEND_ENTRIES_RESPONSE:
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
		return is_member && admit_term(s, msg->term);
	case RAFT_APPEND_ENTRIES:
	case RAFT_INSTALL_SNAPSHOT:
	case RAFT_TIMEOUT_NOW:
		return may_be_witness(s, node, msg->from) && admit_relay(s, msg) &&
		       admit_term(s, msg->term);
	case RAFT_BOOTSTRAP_PROPOSE:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
	case RAFT_LEAVE_RESPONSE:
	case RAFT_CLONE_NOTICE:
	case RAFT_GENERATION:
		break;
	}
	return false;
}
