/* Low-level helpers shared by the modules of the embedded store. */
#include "sched/store/embedded/internal.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/proto/node_info.h"

/* The leaders of two stores invite each other's schedulers in every round. */
#define FOREIGN_SILENCE_US (20 * HELLO_INTERVAL_US)

bool embedded_is_scheduler(const struct embedded_store *s)
{
	return (s->cfg.roles & ROLE_SCHEDULER) != 0;
}

uint32_t embedded_announced_schema(const struct embedded_store *s)
{
	const uint32_t limit = embedded_is_scheduler(s) ? s->cfg.schema_limit : 0;

	return schema_version_to_announce(s->cfg.schema_version, limit);
}

bool embedded_is_empty(const struct embedded_store *s)
{
	return !wal_exists(&s->wal);
}

bool embedded_is_blank(const struct embedded_store *s)
{
	return !embedded_is_empty(s) && log_last_index(&s->raft.log) == 0 &&
	       s->raft.voters.count == 0;
}

bool embedded_has_proposal(const struct embedded_store *s)
{
	return embedded_is_blank(s) && s->wal.proposal_count > 0;
}

bool embedded_is_damaged(const struct embedded_store *s)
{
	return s->damage.reason[0] != '\0';
}

bool embedded_has_had_replica(const struct embedded_store *s)
{
	return s->bootstrap.founded || embedded_is_damaged(s);
}

void embedded_write_founded_marker(struct embedded_store *s, struct id store, struct outbox *outbox)
{
	if (s->bootstrap.founded ||
	    !(s->cfg.founder || s->cfg.automatic_role || s->cfg.bootstrap_expect > 0))
		return;
	const struct id_text text = id_text(store);

	outbox_put(outbox, FOUNDED_MARKER_FILE, bytes_str(text.s), 0);
	s->bootstrap.founded = true;
	if (s->cfg.automatic_role)
		s->bootstrap.marked_store = store;
}

uint32_t embedded_expected_machines(const struct embedded_store *s)
{
	if (!embedded_is_scheduler(s) || embedded_has_had_replica(s))
		return 0;
	return s->cfg.expected_machines;
}

bool embedded_is_serving(const struct embedded_store *s)
{
	return embedded_is_scheduler(s) && raft_is_established_leader(&s->raft) &&
	       s->applied >= s->raft.term_start_index;
}

struct epoch embedded_epoch(const struct embedded_store *s)
{
	if (!wal_exists(&s->wal))
		return (struct epoch){0, 0};
	return generation_epoch(s->wal.state.term);
}

const struct generation *embedded_generation(const struct embedded_store *s)
{
	return wal_exists(&s->wal) ? &s->wal.generation : &s->generations.latest;
}

bool embedded_is_retired(const struct embedded_store *s, struct id store)
{
	const struct generation *own = embedded_generation(s);

	return !id_is_none(store) && !id_equal(own->store, store) &&
	       generation_has_ancestor(own, store);
}

bool embedded_sees_other_store(const struct embedded_store *s, struct id *node)
{
	const struct join_state *join = &s->join;

	*node = join->foreign_node;
	return !id_is_none(join->foreign_store) &&
	       s->now_us < join->foreign_seen_us + FOREIGN_SILENCE_US && !embedded_is_empty(s) &&
	       !id_equal(join->foreign_store, s->wal.store) &&
	       !embedded_is_retired(s, join->foreign_store);
}

bool embedded_sees_split_brain(const struct embedded_store *s)
{
	struct id node;

	return s->wal.rival.number > 0 || embedded_sees_other_store(s, &node);
}

bool embedded_sees_alive(const struct embedded_store *s, struct id node)
{
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, node);

	for (int view = 0; view < VIEW_COUNT && known != NULL; view++)
		if (known->seen[view] &&
		    (known->state[view] == MEMBER_ALIVE || known->state[view] == MEMBER_SUSPECT))
			return true;
	return false;
}

bool embedded_has_successor(const struct embedded_store *s, const struct voters *set,
			    struct id except, bool voters_only)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];

		if (member->scheduler && (member->votes || !voters_only) &&
		    !id_equal(member->node, except) && raft_is_healthy(&s->raft, member->voter))
			return true;
	}
	return false;
}

static bool has_recent_leader(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;

	return raft_is_leader(r) ||
	       (!id_is_none(r->leader) &&
		r->leader_contact_us + 3 * raft_election_max_us(r) > s->now_us);
}

uint64_t embedded_quorum_lost_us(const struct embedded_store *s)
{
	if (s->raft.voters.count == 0 || has_recent_leader(s))
		return 0;
	if (s->quorum_lost_us != 0)
		return s->quorum_lost_us;
	/* No turn has recorded the loss yet. A learner has no timer that would cause one. */
	return s->raft.leader_contact_us > 0 ? s->raft.leader_contact_us : s->now_us;
}

uint64_t embedded_new_disk_token(struct embedded_store *s)
{
	return ++s->disk_op_count;
}

void embedded_send(struct embedded_store *s, const struct peer *to, struct raft_message *msg,
		   struct outbox *outbox)
{
	msg->generation_tag = generation_tag(embedded_generation(s));
	if (!embedded_is_empty(s)) {
		msg->from = s->wal.voter;
		msg->boot = s->wal.state.boot;
		msg->term = s->wal.state.term;
		if (id_is_none(msg->store))
			msg->store = s->wal.store;
	}
	msg->nonce = s->raft.nonce;
	outbox_frame(outbox, to, PURPOSE_STORE, FRAME_STORE, 0,
		     OUTBOX_ENCODE(outbox, raft_message_encode, msg));
}

void embedded_notify_fault(enum err err, const char *reason, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_FAULT};

	notification.fault.err = err;
	notification.fault.reason = bytes_str(reason);
	outbox_notify(outbox, &notification);
}

void embedded_fail(struct embedded_store *s, enum err err, const char *reason,
		   struct outbox *outbox)
{
	if (s->fault != OK)
		return;
	s->fault = err;
	outbox_log(outbox, LOG_LEVEL_ERROR, "store failed: reason=\"%s: %s\"", reason,
		   err_text(err));
	embedded_notify_fault(err, reason, outbox);
	outbox_exit(outbox, EXIT_FAILURE);
}

const struct vote_release *embedded_find_release(const struct embedded_store *s, struct id node)
{
	for (uint32_t i = 0; i < s->leave.count; i++)
		if (id_equal(s->leave.releases[i].node, node))
			return &s->leave.releases[i];
	return NULL;
}
