/* Store bootstrap. N is bootstrap_expect, or the size of a majority (majority.c). The INVITED path
 * is in join.c.
 *
 *      EMPTY    --is the founder---------------------------------> ACTIVE
 *      EMPTY    --lowest id of N empty schedulers: proposes------> PROPOSED
 *      EMPTY    --accepts a proposal-----------------------------> PROPOSED
 *      PROPOSED --all N have synced it, or entries arrive--------> ACTIVE
 *      PROPOSED --any node rejects it, or an operator aborts it--> EMPTY
 *      EMPTY    --HELLO from a leader----------------------------> INVITED
 *      INVITED  --entries or a snapshot arrive-------------------> ACTIVE
 *
 * Each node's answer to a proposal is final. An acceptance is in its WAL. A rejection cannot turn
 * into an acceptance, even after a restart or a lost disk, because the proposal names the node's
 * nonce, which changes before it accepts again. The store therefore exists as soon as all N have
 * accepted, and any of them can write its first entry. If the proposer fails, the others ask each
 * other.
 *
 * A node that has had a replica becomes ACTIVE again only by invitation, because its store may
 * still exist, or be restored.
 *
 * PROPOSED and INVITED nodes have a WAL, and so a voter id and a store id, and reject other
 * proposals. An INVITED node still yields to an invitation from another store's leader. */
#include "sched/store/embedded/bootstrap.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/raft/replicate.h"

#define WAIT_LOG_INTERVAL_US 60000000u
/* Acceptors wait this long for the proposer before they ask each other. */
#define PROPOSER_TIMEOUT_US 3000000u
/* A proposal may be pending this long before a warning names the missing nodes. */
#define STALL_LOG_DELAY_US 10000000u
/* The first voters of a store that a majority founds. Not the `voters` setting, because all nodes
 * must write the same first entry. */
#define MAJORITY_VOTERS_MAX 3u

static bool is_proposer(const struct embedded_store *s)
{
	return embedded_has_proposal(s) && id_equal(s->wal.proposal[0], s->cfg.self);
}

void bootstrap_create_wal(struct embedded_store *s, struct id store)
{
	wal_create(&s->wal, store, id_random(&s->rng));
	s->raft.state_seq++;
	s->boot_synced = false;
	s->hello.response_due = false;
}

void bootstrap_discard_wal(struct embedded_store *s, struct outbox *outbox)
{
	must(embedded_is_blank(s));
	wal_delete(&s->wal, outbox);
	s->boot_synced = false;
	s->bootstrap.withdraw_due = false;
	s->hello.response_due = false;
	/* Ignore the completion of any write to the deleted WAL. */
	s->wal_token = 0;
	s->raft.writing = false;
	s->raft.state_seq = s->raft.state_writing_seq = s->raft.state_synced_seq = 0;
	s->raft.writing_index = s->raft.synced_index = 0;
	/* A new nonce keeps the proposals rejected so far from being accepted later. */
	s->raft.nonce = rng_next(&s->rng);
	s->raft.role = RAFT_FOLLOWER;
	s->raft.leader = id_none;
	s->raft.election_deadline_us = UINT64_MAX;
}

/* Append the initial configuration. The entry is identical on every node that writes it. */
static void write_first_entry(struct embedded_store *s, const struct voters *initial)
{
	struct raft_entry entry = {.index = 1, .term = 1, .kind = ENTRY_VOTERS};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	must(log_last_index(&s->raft.log) == 0);
	must_ok(voters_encode(initial, &body));
	entry.body = buffer_bytes(&body);
	if (s->wal.state.term == 0)
		s->wal.state.term = 1;
	wal_append_state(&s->wal);
	s->raft.state_seq++;
	log_append(&s->raft.log, &entry, 0);
	wal_append_entry(&s->wal, &entry);
	replicate_reload_voters(&s->raft);
	raft_reset_election_timer(&s->raft);
	s->leadership.lost_us = s->now_us; /* the wait for other nodes was no loss of quorum */
}

static void read_marker(struct embedded_store *s, const struct disk_reader *disk, const char *name)
{
	AUTO_BUFFER contents = BUFFER_INIT(4096);
	struct id_text text;
	struct id store;

	if (disk->read(disk->self, name, &contents) == ERR_NOT_FOUND)
		return;
	s->bootstrap.founded = true;
	if (s->cfg.automatic_role &&
	    bytes_to_string(buffer_bytes(&contents), text.s, sizeof(text.s)) &&
	    id_parse(text.s, &store) == OK)
		s->bootstrap.marked_store = store;
}

uint32_t bootstrap_size(const struct embedded_store *s)
{
	const uint32_t machines = embedded_expected_machines(s);

	if (embedded_has_had_replica(s))
		return 0;
	return machines > 0 ? majority_of(machines) : s->cfg.bootstrap_expect;
}

void bootstrap_init(struct embedded_store *s, const struct disk_reader *disk)
{
	read_marker(s, disk, FOUNDED_MARKER_FILE);
	if (s->cfg.automatic_role)
		read_marker(s, disk, WORKER_MARKER_FILE);
	s->bootstrap.stall_deadline_us = s->now_us + PROPOSER_TIMEOUT_US;
	/* An acceptor stores the proposer's voter id as its vote in term 1, which no election
	 * uses. */
	s->bootstrap.accepted_voter[0] = s->wal.state.term == 1 ? s->wal.state.vote : id_none;
	s->bootstrap.accepted[0] = !id_is_none(s->bootstrap.accepted_voter[0]);
}

static struct raft_member initial_voter(struct id voter, struct id node)
{
	return (struct raft_member){.voter = voter, .node = node, .scheduler = true, .votes = true};
}

static void bootstrap_alone(struct embedded_store *s)
{
	struct voters initial = {.count = 0};

	bootstrap_create_wal(s, id_random(&s->rng));
	voters_add(&initial, initial_voter(s->wal.voter, s->cfg.self));
	write_first_entry(s, &initial);
}

/* ---- messages ---- */

static void send_simple(struct embedded_store *s, const struct peer *to,
			enum raft_message_kind kind, struct id store, struct outbox *outbox)
{
	struct raft_message msg = {.kind = kind, .store = store};

	embedded_send(s, to, &msg, outbox);
}

static uint32_t proposal_slot(const struct embedded_store *s, struct id node)
{
	for (uint32_t i = 0; i < s->wal.proposal_count; i++)
		if (id_equal(s->wal.proposal[i], node))
			return i;
	return PROPOSAL_NODES_MAX;
}

static void persist_proposal(struct embedded_store *s, struct id store, const struct id *nodes,
			     uint32_t count)
{
	bootstrap_create_wal(s, store);
	s->wal.proposal_count = count;
	memcpy(s->wal.proposal, nodes, count * sizeof(struct id));
	wal_append_proposal(&s->wal);
	memset(s->bootstrap.accepted, 0, sizeof(s->bootstrap.accepted));
	memset(s->bootstrap.rejected, 0, sizeof(s->bootstrap.rejected));
	s->bootstrap.stall_deadline_us = s->now_us + PROPOSER_TIMEOUT_US;
	s->bootstrap.next_log_us = s->now_us + STALL_LOG_DELAY_US;
}

/* Record that `from` has synced our proposal. Only its first voter id counts. */
static void record_acceptance(struct embedded_store *s, const struct peer *from, struct id voter)
{
	uint32_t slot = proposal_slot(s, from->id);

	if (!embedded_has_proposal(s) || slot == PROPOSAL_NODES_MAX || id_is_none(voter) ||
	    s->bootstrap.accepted[slot])
		return;
	s->bootstrap.accepted[slot] = true;
	s->bootstrap.rejected[slot] = false;
	s->bootstrap.accepted_voter[slot] = voter;
}

static bool may_accept(const struct embedded_store *s, const struct peer *from,
		       const struct raft_message *msg)
{
	bool named = false;

	for (uint32_t i = 0; i < msg->propose.count; i++)
		named |= id_equal(msg->propose.nodes[i], s->cfg.self);
	return named && embedded_is_scheduler(s) && embedded_is_empty(s) &&
	       !id_is_none(msg->store) && id_equal(msg->propose.nodes[0], from->id) &&
	       msg->propose.count == bootstrap_size(s) && msg->propose.nonce == s->raft.nonce;
}

static void handle_propose(struct embedded_store *s, const struct peer *from,
			   const struct raft_message *msg, struct outbox *outbox)
{
	bool already_accepted = !embedded_is_empty(s) && id_equal(msg->store, s->wal.store) &&
				s->wal.proposal_count > 0;

	if (!already_accepted && !may_accept(s, from, msg)) {
		/* A restarted proposer no longer knows our nonce, but a copy of its proposal that
		 * names it may still be under way. */
		if (embedded_is_empty(s) && id_equal(msg->propose.nodes[0], from->id))
			s->raft.nonce = rng_next(&s->rng);
		send_simple(s, from, RAFT_BOOTSTRAP_REJECT, msg->store, outbox);
		return;
	}
	if (!already_accepted) {
		persist_proposal(s, msg->store, msg->propose.nodes, msg->propose.count);
		s->wal.state.term = 1;
		s->wal.state.vote = msg->from;
		wal_append_state(&s->wal);
	}
	record_acceptance(s, from, msg->from);
	if (s->boot_synced) /* otherwise bootstrap_send_round answers after the sync */
		send_simple(s, from, RAFT_BOOTSTRAP_ACCEPT, s->wal.store, outbox);
}

/* A rejection makes the proposer withdraw. An acceptor only stops counting the sender as
 * missing. */
static void handle_reject(struct embedded_store *s, const struct peer *from)
{
	uint32_t slot = proposal_slot(s, from->id);

	if (!embedded_has_proposal(s) || slot == PROPOSAL_NODES_MAX || s->bootstrap.accepted[slot])
		return;
	s->bootstrap.rejected[slot] = true;
	s->bootstrap.withdraw_due |= is_proposer(s);
}

/* A withdrawal is valid from the proposer, or from an acceptor on which an operator aborted the
 * bootstrap. The latter addresses our voter id. */
static void handle_withdraw(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox)
{
	if (embedded_has_proposal(s) &&
	    (id_equal(from->id, s->wal.proposal[0]) || id_equal(msg->to, s->wal.voter)))
		bootstrap_discard_wal(s, outbox);
}

void bootstrap_step(struct embedded_store *s, const struct peer *from,
		    const struct raft_message *msg, struct outbox *outbox)
{
	bool ours = !embedded_is_empty(s) && id_equal(msg->store, s->wal.store);

	/* We may have accepted this proposal in a WAL that is gone. That answer must not change. */
	if (!(ours && s->wal.proposal_count > 0) && !id_is_none(msg->store) &&
	    id_equal(msg->store, s->bootstrap.marked_store))
		return;
	if (msg->kind == RAFT_BOOTSTRAP_PROPOSE)
		handle_propose(s, from, msg, outbox);
	else if (msg->kind == RAFT_BOOTSTRAP_ACCEPT && ours)
		record_acceptance(s, from, msg->from);
	else if (msg->kind == RAFT_BOOTSTRAP_ACCEPT)
		/* The sender holds a proposal that we have abandoned. */
		send_simple(s, from, RAFT_BOOTSTRAP_WITHDRAW, msg->store, outbox);
	else if (msg->kind == RAFT_BOOTSTRAP_REJECT && ours)
		handle_reject(s, from);
	else if (msg->kind == RAFT_BOOTSTRAP_WITHDRAW && ours)
		handle_withdraw(s, from, msg, outbox);
}

/* ---- proposing ---- */

/* Select the N live schedulers with the lowest ids. Returns false if there are too few, or if this
 * node is not the lowest. */
static bool select_initial_nodes(const struct embedded_store *s, struct id out[PROPOSAL_NODES_MAX])
{
	uint32_t count = 0;

	out[count++] = s->cfg.self;
	for (uint32_t i = 0; i < s->known_nodes.count && count < s->cfg.bootstrap_expect; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];

		if (!known_node_is_scheduler(known) || !known_node_is_alive(known) ||
		    id_equal(known->node, s->cfg.self))
			continue;
		if (id_cmp(known->node, s->cfg.self) < 0)
			return false;
		out[count++] = known->node;
	}
	return count == s->cfg.bootstrap_expect;
}

/* Poll the selected nodes. Returns true once all have recently reported being empty. */
static bool poll_expected(struct embedded_store *s, struct id nodes[PROPOSAL_NODES_MAX],
			  struct outbox *outbox)
{
	uint32_t n = bootstrap_size(s);
	bool all_empty = true;

	if (n == 0 || n > STORE_REPLICAS_MAX || !embedded_is_scheduler(s) ||
	    !select_initial_nodes(s, nodes))
		return false;
	for (uint32_t i = 1; i < n; i++) {
		struct known_node *known = known_nodes_find(&s->known_nodes, nodes[i]);

		if (!known->empty || !hello_has_recent_response(s, known))
			all_empty = false;
		hello_send(s, known, outbox);
	}
	return all_empty;
}

static void try_begin_proposal(struct embedded_store *s, struct outbox *outbox)
{
	struct id nodes[PROPOSAL_NODES_MAX];
	const bool is_ready = embedded_expected_machines(s) > 0 ? majority_poll(s, nodes, outbox)
								: poll_expected(s, nodes, outbox);

	if (!is_ready)
		return;
	for (uint32_t i = 1; i < bootstrap_size(s); i++)
		s->bootstrap.empty_nonce[i] = known_nodes_find(&s->known_nodes, nodes[i])->nonce;
	persist_proposal(s, id_random(&s->rng), nodes, bootstrap_size(s));
}

static void withdraw_proposal(struct embedded_store *s, struct outbox *outbox)
{
	for (uint32_t i = 0; i < s->wal.proposal_count; i++) {
		struct peer to = raft_peer(&s->raft, s->wal.proposal[i]);
		struct known_node *known = known_nodes_find(&s->known_nodes, s->wal.proposal[i]);
		struct raft_message msg = {.kind = RAFT_BOOTSTRAP_WITHDRAW};

		if (known != NULL)
			/* Require a fresh report before the next proposal. */
			known->hello_response_us = 0;
		if (s->bootstrap.accepted[i])
			msg.to = s->bootstrap.accepted_voter[i];
		if (!id_equal(to.id, s->cfg.self))
			embedded_send(s, &to, &msg, outbox);
	}
	bootstrap_discard_wal(s, outbox);
}

/* Send the proposal to the nodes that have not accepted it. An acceptor does this too after the
 * proposer times out, but with nonce 0, which only asks whether they have accepted. */
static void send_proposal(struct embedded_store *s, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_BOOTSTRAP_PROPOSE};

	msg.propose.count = s->wal.proposal_count;
	memcpy(msg.propose.nodes, s->wal.proposal, sizeof(msg.propose.nodes));
	for (uint32_t i = 0; i < s->wal.proposal_count; i++) {
		struct peer to = raft_peer(&s->raft, s->wal.proposal[i]);

		msg.propose.nonce = is_proposer(s) ? s->bootstrap.empty_nonce[i] : 0;
		if (!s->bootstrap.accepted[i] && !id_equal(to.id, s->cfg.self))
			embedded_send(s, &to, &msg, outbox);
	}
}

static void finish_if_all_accepted(struct embedded_store *s)
{
	struct voters initial = {.count = 0};

	for (uint32_t i = 0; i < s->wal.proposal_count; i++) {
		struct id node = s->wal.proposal[i];
		bool self = id_equal(node, s->cfg.self);

		if (!self && !s->bootstrap.accepted[i])
			return;
		if (s->cfg.automatic_role && i >= MAJORITY_VOTERS_MAX)
			continue;
		voters_add(
			&initial,
			initial_voter(self ? s->wal.voter : s->bootstrap.accepted_voter[i], node));
	}
	/* The other acceptors wait for the leader to give them a role. */
	if (voters_find_node(&initial, s->cfg.self) != VOTERS_NONE)
		write_first_entry(s, &initial);
}

/* ---- stalled bootstrap ---- */

bool bootstrap_is_stalled(const struct embedded_store *s)
{
	return embedded_has_proposal(s) && s->boot_synced &&
	       s->bootstrap.stall_deadline_us <= s->now_us;
}

bool bootstrap_is_missing(const struct embedded_store *s, uint32_t slot)
{
	struct id node = s->wal.proposal[slot];

	return !id_equal(node, s->cfg.self) && !s->bootstrap.rejected[slot] &&
	       (!s->bootstrap.accepted[slot] || !embedded_sees_alive(s, node));
}

void bootstrap_abort(struct embedded_store *s, struct outbox *outbox)
{
	must(bootstrap_is_stalled(s));
	withdraw_proposal(s, outbox);
}

static void log_stalled(struct embedded_store *s, struct outbox *outbox)
{
	char names[STORE_REPLICAS_MAX * (NAME_MAX_LEN + 1) + 1] = "";
	uint32_t missing = 0;

	for (uint32_t i = 0; i < s->wal.proposal_count; i++) {
		const struct known_node *known =
			known_nodes_find_const(&s->known_nodes, s->wal.proposal[i]);

		if (bootstrap_is_missing(s, i) && ++missing <= STORE_REPLICAS_MAX)
			text_append(names, sizeof(names), " %s",
				    known != NULL && known->name[0] != '\0'
					    ? known->name
					    : id_text(s->wal.proposal[i]).s);
	}
	if (missing > STORE_REPLICAS_MAX) /* more than confirm-loss can name */
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "bootstrap of store %s is waiting for:%s and %u more; start them again, "
			   "or if they are permanently lost, make a new key",
			   id_text(s->wal.store).s, names, missing - STORE_REPLICAS_MAX);
	else if (missing > 0)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "bootstrap of store %s is waiting for:%s; if permanently lost, run "
			   "`witan director confirm-loss%s` to abort it",
			   id_text(s->wal.store).s, names, names);
}

/* ---- periodic work ---- */

void bootstrap_log_waiting(struct embedded_store *s, struct outbox *outbox)
{
	if (!embedded_is_scheduler(s) || s->bootstrap.next_log_us > s->now_us)
		return;
	s->bootstrap.next_log_us = s->now_us + WAIT_LOG_INTERVAL_US;
	if (bootstrap_is_stalled(s))
		log_stalled(s, outbox);
	else if (s->bootstrap.founded && embedded_is_empty(s) && !embedded_is_damaged(s) &&
		 embedded_set_aside_dir(s)[0] == '\0' && !s->role_choice.was_promoted)
		outbox_log(
			outbox, LOG_LEVEL_INFO,
			"waiting for a director: no store here; this node has had a replica, so it "
			"creates no new store; if no scheduler has one left, restore a backup");
	else if (embedded_expected_machines(s) == 0) /* otherwise majority_poll reports */
		outbox_log(outbox, LOG_LEVEL_INFO, "waiting for a director: no store here");
}

void bootstrap_send_round(struct embedded_store *s, struct outbox *outbox)
{
	if (role_choice_is_changing(s))
		return;
	if (embedded_is_empty(s)) {
		try_begin_proposal(s, outbox);
	} else if (embedded_has_proposal(s) && s->boot_synced) {
		struct peer to = raft_peer(&s->raft, s->wal.proposal[0]);

		if (is_proposer(s) || bootstrap_is_stalled(s))
			send_proposal(s, outbox);
		if (!is_proposer(s))
			send_simple(s, &to, RAFT_BOOTSTRAP_ACCEPT, s->wal.store, outbox);
	}
}

void bootstrap_turn(struct embedded_store *s, struct outbox *outbox)
{
	/* Drop an invitation from an earlier boot that never brought any entries. */
	if (embedded_is_blank(s) && !embedded_has_proposal(s) && s->wal.state.boot > 1)
		bootstrap_discard_wal(s, outbox);
	/* A node that has become a worker keeps its acceptance in WORKER_MARKER_FILE. */
	if (embedded_has_proposal(s) && s->cfg.automatic_role && !embedded_is_scheduler(s))
		bootstrap_discard_wal(s, outbox);
	if (embedded_is_empty(s) && s->cfg.founder && !embedded_has_had_replica(s))
		bootstrap_alone(s);
	/* Not before the sync: a crash would bring back the proposal, which can still be aborted. */
	if (s->raft.synced_index > 0 && s->boot_synced)
		embedded_write_founded_marker(s, s->wal.store, outbox);
	if (s->bootstrap.withdraw_due && is_proposer(s))
		withdraw_proposal(s, outbox);
	if (embedded_has_proposal(s) && s->boot_synced)
		finish_if_all_accepted(s);
}
