/* Joining a store. The leader sends HELLO to each node that it wants as a member. An empty node
 * creates a WAL for that store and, once it is durable, responds with its new voter id.
 * membership.c then adds it as a learner. */
#include "sched/store/embedded/join.h"

#include "core/proto/rpc.h"
#include "sched/store/embedded/internal.h"

/* For so long the leader passes over a worker of another store. Then it may have changed stores. */
#define FOREIGN_WORKER_PAUSE_US (10 * HELLO_INTERVAL_US)

/* Without a replica, a worker belongs to the store that it works for, or else to the one that gave
 * it its role. */
static struct id store_of_worker(const struct embedded_store *s)
{
	const struct embedded_host *host = &s->cfg.host;
	const struct id own = host->followed_store ? host->followed_store(host->context) : id_none;

	return id_is_none(own) ? s->bootstrap.marked_store : own;
}

static bool belongs_to_other_store(const struct embedded_store *s, struct id store)
{
	if (!embedded_is_empty(s) && !embedded_is_blank(s))
		return !id_equal(store, s->wal.store);
	if (embedded_is_scheduler(s))
		return false;
	const struct id own = store_of_worker(s);

	return !id_is_none(own) && !id_equal(own, store) && !embedded_is_retired(s, own);
}

/* Lets an operator retire the sender's store. */
static void record_foreign_store(struct embedded_store *s, const struct peer *from,
				 const struct raft_message *msg, struct outbox *outbox)
{
	s->rejected++;
	if (msg->generation_tag == 1)
		s->generations.foreign = generation_first(msg->store);
	generation_sync_handle_mismatch(s, from, msg, outbox);
	if (s->join.foreign_logged)
		return;
	s->join.foreign_logged = true;
	outbox_log(
		outbox, LOG_LEVEL_ERROR,
		"found two stores in one cluster: ours=%s theirs=%s at=%s; they cannot be merged: "
		"compare them with `witan store`, then retire one with `witan store retire`",
		id_text(s->wal.store).s, id_text(msg->store).s, id_text(from->id).s);
}

static void report_split_brain(struct embedded_store *s, const struct peer *from,
			       const struct raft_message *msg, struct outbox *outbox)
{
	s->join.foreign_store = msg->store;
	s->join.foreign_node = from->id;
	s->join.foreign_seen_us = s->now_us;
	record_foreign_store(s, from, msg, outbox);
}

/* Exit, and return true, if the leader's state has a schema that this node cannot read. A worker
 * without a replica keeps running; it is just not chosen as a witness. */
static bool exit_if_schema_unsupported(struct embedded_store *s, const struct raft_message *msg,
				       struct outbox *outbox)
{
	char error[200];

	if ((!embedded_is_scheduler(s) && embedded_is_empty(s)) ||
	    (!embedded_is_empty(s) && !id_equal(msg->store, s->wal.store)) ||
	    schema_version_check(msg->hello.current_schema, s->cfg.schema_version, error) == OK)
		return false;
	s->fault = ERR_VERSION;
	outbox_log(outbox, LOG_LEVEL_ERROR, "%s", error);
	outbox_exit(outbox, EXIT_CONFIG);
	return true;
}

/* Create a WAL in the leader's store and generation. If that is not the generation we know,
 * exchange records instead and return false. */
static bool join_offered_store(struct embedded_store *s, const struct peer *from,
			       const struct raft_message *msg, struct outbox *outbox)
{
	const struct generation *latest = &s->generations.latest;

	if (msg->generation_tag > 1 ? generation_tag(latest) != msg->generation_tag
				    : latest->number > 1 && id_equal(latest->store, msg->store)) {
		generation_sync_handle_mismatch(s, from, msg, outbox);
		return false;
	}
	bootstrap_create_wal(s, msg->store);
	if (msg->generation_tag > 1) {
		s->wal.generation = *latest;
		s->wal.state.generation = latest->number;
		s->wal.state.term = generation_first_term(latest->number);
		wal_append_generation(&s->wal);
		wal_append_state(&s->wal);
		s->raft.state_seq++;
	}
	return true;
}

static void handle_order(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox)
{
	if (belongs_to_other_store(s, msg->store) || !role_choice_obey(s, msg->hello.offer, outbox))
		hello_refuse_order(s, from, outbox);
}

static void handle_hello(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox)
{
	bool offered = msg->hello.is_leader && msg->hello.replica == REPLICA_PRESENT &&
		       !id_is_none(msg->store) && !hello_declines_replica(s);
	struct known_node *known = known_nodes_find(&s->known_nodes, from->id);

	if (known != NULL) {
		known->schema_version = msg->hello.supported_schema;
		role_orders_observe(s, known, msg);
	}
	if (msg->hello.is_order) {
		handle_order(s, from, msg, outbox);
		return;
	}
	if (offered && embedded_is_empty(s) && belongs_to_other_store(s, msg->store)) {
		hello_refuse_invitation(s, from, store_of_worker(s), outbox);
		return;
	}
	/* One that has a replica reports the other store below. */
	if (embedded_is_blank(s))
		offered = offered && !belongs_to_other_store(s, msg->store);
	if (clone_detect_rollback(s, from, msg, outbox) ||
	    (offered && exit_if_schema_unsupported(s, msg, outbox)))
		return;
	if (offered && !embedded_is_empty(s) && !id_equal(msg->store, s->wal.store)) {
		if (!embedded_is_blank(s) || embedded_has_proposal(s)) {
			if (!embedded_has_proposal(s))
				report_split_brain(s, from, msg, outbox);
			hello_send_response(s, from, outbox);
			return;
		}
		bootstrap_discard_wal(s, outbox);
	}
	if (offered && role_choice_handle_invitation(s, msg, outbox))
		return;
	if (offered && embedded_is_empty(s)) {
		if (!join_offered_store(s, from, msg, outbox))
			return;
		s->hello.response_due = true;
		s->hello.response_to = *from;
		return;
	}
	if (embedded_is_empty(s) || s->boot_synced)
		hello_send_response(s, from, outbox);
}

static void handle_hello_response(struct embedded_store *s, const struct peer *from,
				  const struct raft_message *msg, struct outbox *outbox)
{
	struct known_node *known = known_nodes_find(&s->known_nodes, from->id);

	if (known == NULL || clone_detect_rollback(s, from, msg, outbox))
		return;
	const bool offer_withheld = !hello_may_offer(s, known);

	known->hello_response_us = s->now_us;
	known->empty = msg->hello.replica == REPLICA_EMPTY;
	known->nonce = msg->nonce;
	known->expected_machines = msg->hello.expected_machines;
	known->is_unhealthy = msg->hello.is_unhealthy;
	known->uptime_s = msg->hello.uptime_s;
	known->schema_version = msg->hello.supported_schema;
	if (!id_is_none(msg->store) && !id_equal(msg->store, s->wal.store))
		known->foreign_until_us = s->now_us + FOREIGN_WORKER_PAUSE_US;
	role_orders_observe(s, known, msg);
	/* An invitation costs a worker a log file, which one with a fixed role may never need. */
	if (offer_withheld && (known->is_invited || known->role.is_agent) &&
	    raft_is_established_leader(&s->raft) && hello_may_offer(s, known))
		hello_send(s, known, outbox);
	if (embedded_is_empty(s) || known->empty)
		return;
	if (id_equal(msg->store, s->wal.store)) {
		known->voter = msg->from;
		clone_handle_hello_response(s, from, msg, outbox);
		return;
	}
	if (msg->hello.replica != REPLICA_PRESENT || embedded_is_blank(s))
		return;
	if (msg->hello.scheduler)
		report_split_brain(s, from, msg, outbox);
	else if (!embedded_sees_split_brain(s)) /* a worker's replica may have outlived its store */
		record_foreign_store(s, from, msg, outbox);
}

void join_step(struct embedded_store *s, const struct peer *from, const struct raft_message *msg,
	       struct outbox *outbox)
{
	if (msg->kind == RAFT_HELLO)
		handle_hello(s, from, msg, outbox);
	else if (msg->kind == RAFT_HELLO_RESPONSE)
		handle_hello_response(s, from, msg, outbox);
	else
		bootstrap_step(s, from, msg, outbox);
}

/* Send HELLO to schedulers that are not members yet, to the chosen witness, to unresponsive members
 * (which may have a new voter id), and to members with an unknown schema version. */
static void invite_nodes(struct embedded_store *s, struct outbox *outbox)
{
	struct membership_candidate candidates[STORE_MEMBERS_MAX];
	uint32_t count = membership_candidates(s, candidates);
	struct voters set = voters_leave_joint(&s->raft.voters);
	uint32_t witness =
		membership_plan_pick_witness(&set, candidates, count, membership_policy(s));

	for (uint32_t i = 0; i < count; i++) {
		struct known_node *known = known_nodes_find(&s->known_nodes, candidates[i].node);
		uint32_t slot = voters_find_node(&s->raft.voters, candidates[i].node);

		if (known == NULL || candidates[i].self || !candidates[i].alive)
			continue;
		const struct raft_progress *follower =
			slot == VOTERS_NONE
				? NULL
				: raft_find_progress(&s->raft, s->raft.voters.members[slot].voter);
		if (follower != NULL && id_is_none(known->voter) && follower->match_index > 0)
			known->voter = follower->voter;
		if (follower != NULL && raft_is_responsive(&s->raft, follower->voter) &&
		    !id_is_none(known->voter) && known->schema_version != 0)
			continue;
		if (!candidates[i].scheduler && i != witness && follower == NULL)
			continue;
		hello_send(s, known, outbox);
	}
	role_orders_send(s, candidates, count, outbox);
}

void join_turn(struct embedded_store *s, struct outbox *outbox)
{
	bootstrap_turn(s, outbox);
	if (s->hello.response_due && s->boot_synced) {
		s->hello.response_due = false;
		hello_send_response(s, &s->hello.response_to, outbox);
	}
	if (embedded_is_empty(s) || embedded_is_blank(s))
		bootstrap_log_waiting(s, outbox);
	if (raft_is_voter(&s->raft) && s->boot_synced && s->hello.next_keepalive_us <= s->now_us)
		hello_send_keepalives(s, outbox);
	if (s->join.next_round_us > s->now_us)
		return;
	s->join.next_round_us = s->now_us + HELLO_INTERVAL_US;
	if (raft_is_established_leader(&s->raft))
		invite_nodes(s, outbox);
	else
		bootstrap_send_round(s, outbox);
}

uint64_t join_deadline_us(const struct embedded_store *s)
{
	bool empty = (embedded_is_empty(s) || embedded_is_blank(s)) && embedded_is_scheduler(s);
	bool sends = (empty && bootstrap_size(s) > 0) || embedded_has_proposal(s) ||
		     raft_is_leader(&s->raft);
	uint64_t deadline_us = empty ? s->bootstrap.next_log_us : UINT64_MAX;

	if (sends && s->join.next_round_us < deadline_us)
		deadline_us = s->join.next_round_us;
	if (raft_is_voter(&s->raft) && s->boot_synced && s->hello.next_keepalive_us < deadline_us)
		deadline_us = s->hello.next_keepalive_us;
	return deadline_us;
}
