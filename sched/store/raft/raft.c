/* Raft roles, elections and timers, and the end-of-turn flush. Replication is in replicate.c. */
#include "sched/store/raft/raft.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/store/raft/replicate.h"

void raft_init(struct raft *r, const struct raft_config *cfg, struct rng *rng,
	       const struct known_nodes *known_nodes, struct wal *wal)
{
	*r = (struct raft){.cfg = *cfg, .rng = rng, .known_nodes = known_nodes, .wal = wal};
	log_init(&r->log);
	r->log.resident_max = cfg->witness ? WITNESS_TAIL_MAX : 0;
	r->nonce = rng_next(rng);
	r->election_deadline_us = UINT64_MAX;
}

void raft_fini(struct raft *r)
{
	log_fini(&r->log);
}

uint64_t raft_term(const struct raft *r)
{
	return r->wal->state.term;
}

bool raft_is_voter(const struct raft *r)
{
	return wal_exists(r->wal) && voters_has_vote(&r->voters, r->wal->voter);
}

bool raft_is_leader(const struct raft *r)
{
	return r->role == RAFT_LEADER;
}

bool raft_is_established_leader(const struct raft *r)
{
	return raft_is_leader(r) && r->commit_index >= r->term_start_index;
}

bool raft_is_relay_only(const struct raft *r)
{
	return r->cfg.witness && trust_has_ca(r->cfg.trust);
}

/* ---- sending ---- */

struct peer raft_peer(const struct raft *r, struct id node)
{
	const struct known_node *known = known_nodes_find_const(r->known_nodes, node);
	struct peer peer = {.id = node};

	if (known != NULL)
		peer.addr = known->addr;
	return peer;
}

void raft_send(struct raft *r, const struct peer *to, struct id voter, struct raft_message *msg,
	       struct outbox *outbox)
{
	msg->store = r->wal->store;
	msg->generation_tag = generation_tag(&r->wal->generation);
	msg->from = r->wal->voter;
	msg->to = voter;
	msg->boot = r->wal->state.boot;
	msg->nonce = r->nonce;
	msg->term = raft_term(r);
	raft_timing_stamp(r, raft_find_progress_const(r, voter), msg);
	outbox_frame(outbox, to, PURPOSE_STORE, FRAME_STORE, 0,
		     OUTBOX_ENCODE(outbox, raft_message_encode, msg));
}

static void send_vote_response(struct raft *r, const struct peer *to,
			       const struct raft_message *msg, bool granted, struct outbox *outbox)
{
	struct raft_message response = {.kind = msg->kind == RAFT_REQUEST_VOTE
							? RAFT_REQUEST_VOTE_RESPONSE
							: RAFT_PRE_VOTE_RESPONSE};

	response.vote_response.granted = granted;
	response.vote_response.requested_term =
		msg->kind == RAFT_REQUEST_VOTE ? msg->term : msg->term + 1;
	raft_send(r, to, msg->from, &response, outbox);
}

/* ---- terms and roles ---- */

static void persist_state(struct raft *r)
{
	wal_append_state(r->wal);
	r->state_seq++;
}

static bool state_is_durable(const struct raft *r)
{
	return r->state_synced_seq == r->state_seq;
}

/* A witness waits twice as long, so that a scheduler usually wins. */
void raft_reset_election_timer(struct raft *r)
{
	uint64_t timeout_us = rng_between(r->rng, r->cfg.election_min_us, r->cfg.election_max_us);

	if (!raft_is_voter(r) || r->disk_full || r->voting_paused) {
		r->election_deadline_us = UINT64_MAX;
		return;
	}
	if (voters_is_sole_voter(&r->voters, r->wal->voter) && r->role == RAFT_FOLLOWER)
		timeout_us = 0; /* a sole voter has no leader to wait for */
	timeout_us *= r->cfg.witness ? 2 : 1;
	r->election_deadline_us = r->now_us + timeout_us;
	/* An extension is long, so it gets only a quarter of the timeout's random spread. */
	r->extension_percent = timeout_us == 0 ? 0 : 75 + 25 * timeout_us / r->cfg.election_min_us;
}

static uint64_t election_due_us(const struct raft *r)
{
	if (r->election_deadline_us == UINT64_MAX)
		return UINT64_MAX;
	return r->election_deadline_us + raft_timing_extension_us(r) * r->extension_percent / 100;
}

static void become_follower(struct raft *r, const char *reason)
{
	r->change_reason = reason;
	if (r->role == RAFT_LEADER) /* Count leaderless time from the end of our own leadership. */
		r->leader_contact_us = r->now_us;
	r->role = RAFT_FOLLOWER;
	r->leader = id_none;
	r->leader_node = id_none;
	r->leader_link_reset = false;
	r->transfer_to = id_none;
	r->transfer_election = false;
	r->leaving = false;
	raft_reset_election_timer(r);
}

void raft_step_down(struct raft *r, uint64_t term, const char *reason)
{
	must(term >= raft_term(r));
	if (term > raft_term(r)) {
		r->wal->state.term = term;
		r->wal->state.vote = id_none;
		r->verified_index = 0;
		r->ack_due = false;
		r->ack_round = 0;
		r->vote_due = false;
		r->yielded = false;
		persist_state(r);
	}
	become_follower(r, reason);
}

bool raft_accept_leader(struct raft *r, const struct peer *from, const struct raft_message *msg)
{
	if (msg->term < raft_term(r))
		return false;
	if (!msg->relayed && msg->term == r->relay_term && !raft_is_leader(r)) {
		/* The witness lied about its election. */
		become_follower(r, "another node is the leader");
		r->verified_index = r->ack_round = 0;
	}
	r->relay_term = msg->relayed ? msg->term : 0;
	if (msg->term > raft_term(r) || r->role != RAFT_FOLLOWER) {
		must(msg->term > raft_term(r) || r->role != RAFT_LEADER);
		raft_step_down(r, msg->term, "another node is the leader");
	}
	must(id_is_none(r->leader) || id_equal(r->leader, msg->from));
	if (id_is_none(r->leader)) {
		r->leader = msg->from;
		r->leader_node = from->id;
		r->leader_nonce = msg->nonce;
		r->leader_since_us = r->now_us;
	}
	r->leader_contact_us = r->now_us;
	r->leader_link_reset = false;
	r->yielded = false;
	raft_reset_election_timer(r);
	return true;
}

/* True if the leader was in contact within the minimum election timeout (thesis 4.2.3). A reset
 * connection together with gossip suspicion overrides that; neither does alone. */
bool raft_leader_is_alive(const struct raft *r)
{
	if (raft_is_leader(r))
		return true;
	if (id_is_none(r->leader) || r->leader_contact_us + raft_election_min_us(r) <= r->now_us)
		return false;
	const struct known_node *known = known_nodes_find_const(r->known_nodes, r->leader_node);
	return !(r->leader_link_reset && known != NULL && known_node_is_suspected(known));
}

void raft_handle_link_reset(struct raft *r, struct id node)
{
	if (r->role == RAFT_FOLLOWER && !id_is_none(r->leader) && id_equal(r->leader_node, node))
		r->leader_link_reset = true;
}

/* ---- elections ---- */

static void clear_votes(struct raft *r)
{
	for (uint32_t i = 0; i < r->follower_count; i++)
		r->followers[i].vote_granted = r->followers[i].vote_answered = false;
	r->vote_requests_sent = false;
}

static bool has_vote_quorum(const struct raft *r)
{
	bool agrees[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < r->voters.count; i++) {
		const struct raft_progress *follower =
			raft_find_progress_const(r, r->voters.members[i].voter);

		agrees[i] = follower == NULL || follower->vote_granted;
	}
	return voters_have_quorum(&r->voters, agrees);
}

static void request_votes(struct raft *r, struct outbox *outbox)
{
	for (uint32_t i = 0; i < r->follower_count; i++) {
		struct raft_progress *follower = &r->followers[i];
		struct peer to = raft_peer(r, follower->node);
		struct raft_message msg = {.kind = r->role == RAFT_CANDIDATE ? RAFT_REQUEST_VOTE
									     : RAFT_PRE_VOTE};

		if (follower->vote_answered || !voters_has_vote(&r->voters, follower->voter))
			continue;
		msg.vote.last_index = log_last_index(&r->log);
		msg.vote.last_term = log_last_term(&r->log);
		msg.vote.transfer = r->transfer_election;
		raft_send(r, &to, follower->voter, &msg, outbox);
	}
	r->vote_requests_sent = true;
	r->vote_retry_us = r->now_us + 2 * r->cfg.heartbeat_us;
}

/* While this holds, the configuration comes from the generation record. */
static bool generation_has_no_entries(const struct raft *r)
{
	return generation_of_term(log_last_term(&r->log)) < r->wal->state.generation;
}

static void become_leader(struct raft *r)
{
	must(r->role == RAFT_CANDIDATE);
	must(state_is_durable(r));
	r->role = RAFT_LEADER;
	r->leader = r->wal->voter;
	r->leader_node = r->cfg.node;
	r->leader_since_us = r->now_us;
	r->election_deadline_us = UINT64_MAX;
	r->verified_index = 0;
	r->ack_due = false;
	r->transfer_to = id_none;
	r->fence_due = false;
	r->check_quorum_us = r->now_us + raft_election_max_us(r);
	replicate_init_progress(r);
	r->term_start_index = log_last_index(&r->log) + 1;
	if (raft_is_relay_only(r))
		return;
	/* The first entry of a generation is its configuration, in place of the no-op. */
	if (generation_has_no_entries(r) &&
	    generation_has_voter(&r->wal->generation, r->wal->voter))
		replicate_append_voters(r, &r->voters);
	else
		raft_append(r, ENTRY_NOOP, (struct bytes){NULL, 0});
}

static void become_candidate(struct raft *r)
{
	must(raft_is_voter(r));
	r->role = RAFT_CANDIDATE;
	r->leader = id_none;
	r->leader_node = id_none;
	r->wal->state.term++;
	r->wal->state.vote = r->wal->voter;
	r->verified_index = 0;
	r->ack_due = false;
	r->ack_round = 0;
	r->vote_due = false;
	r->yielded = false;
	persist_state(r);
	clear_votes(r);
	raft_reset_election_timer(r);
	r->elections++;
}

/* Start a pre-vote (thesis 9.6), so that a partitioned node does not raise the term. */
static void become_precandidate(struct raft *r)
{
	if (r->role == RAFT_FOLLOWER && !id_is_none(r->leader))
		r->change_reason = "leader timed out";
	r->role = RAFT_PRECANDIDATE;
	r->leader = id_none;
	r->leader_node = id_none;
	r->transfer_election = false;
	clear_votes(r);
	raft_reset_election_timer(r);
}

static bool is_at_least(uint64_t term, uint64_t index, uint64_t min_term, uint64_t min_index)
{
	return term > min_term || (term == min_term && index >= min_index);
}

static bool candidate_is_up_to_date(const struct raft *r, const struct raft_message *msg)
{
	return is_at_least(msg->vote.last_term, msg->vote.last_index, log_last_term(&r->log),
			   log_last_index(&r->log)) &&
	       is_at_least(msg->vote.last_term, msg->vote.last_index, r->floor_term,
			   r->floor_index);
}

static bool can_campaign(const struct raft *r)
{
	return raft_is_voter(r) && !r->disk_full && !r->voting_paused &&
	       is_at_least(log_last_term(&r->log), log_last_index(&r->log), r->floor_term,
			   r->floor_index);
}

/* Orders two precandidates: the longer log first, then schedulers, then the lower voter id. The
 * sender's log must be up to date. */
static bool sender_has_priority(const struct raft *r, const struct raft_message *msg)
{
	uint32_t slot = voters_find(&r->voters, msg->from);

	if (slot == VOTERS_NONE || msg->vote.last_term != log_last_term(&r->log) ||
	    msg->vote.last_index != log_last_index(&r->log))
		return true;
	if (r->voters.members[slot].scheduler == r->cfg.witness)
		return r->cfg.witness;
	return id_cmp(msg->from, r->wal->voter) < 0;
}

/* With long delays, random timeouts no longer keep candidates apart, and a split vote costs
 * seconds. So leave the election to a node whose pre-vote we granted. Do that only once, because
 * it may be unable to win. */
static void yield_to_candidate(struct raft *r, const struct raft_message *msg)
{
	raft_timing_follow_candidate(r, msg);
	if (r->yielded || raft_timing_extension_us(r) == 0 || r->role == RAFT_CANDIDATE ||
	    (r->role == RAFT_PRECANDIDATE && !sender_has_priority(r, msg)))
		return;
	r->yielded = true;
	become_follower(r, id_is_none(r->leader) ? r->change_reason : "leader timed out");
}

static void handle_pre_vote(struct raft *r, const struct peer *from, const struct raft_message *msg,
			    struct outbox *outbox)
{
	if (r->voting_paused)
		return;
	bool leader_alive = raft_leader_is_alive(r), up_to_date = candidate_is_up_to_date(r, msg);
	uint64_t soon_us = r->now_us + rng_below(r->rng, 2 * r->cfg.heartbeat_us);
	bool granted = msg->term + 1 > raft_term(r) && up_to_date && !leader_alive;

	/* A stalled disk could not store the vote. */
	granted = granted && !raft_disk_is_stalled(r);
	send_vote_response(r, from, msg, granted, outbox);
	if (granted)
		yield_to_candidate(r, msg);
	/* The leader is gone and our log is ahead of the sender's, so campaign without waiting out
	 * the timer. */
	if (!leader_alive && !up_to_date && r->role == RAFT_FOLLOWER &&
	    r->election_deadline_us != UINT64_MAX && r->election_deadline_us > soon_us)
		r->election_deadline_us = soon_us;
}

static void handle_request_vote(struct raft *r, const struct peer *from,
				const struct raft_message *msg, struct outbox *outbox)
{
	struct wal_state *state = &r->wal->state;

	if (r->voting_paused)
		return;
	if (msg->term > raft_term(r)) {
		if (raft_leader_is_alive(r) && !msg->vote.transfer)
			return;
		raft_step_down(r, msg->term, msg->vote.transfer ? "handed over" : "new election");
	}
	if (msg->term < raft_term(r) || !candidate_is_up_to_date(r, msg) ||
	    !(id_is_none(state->vote) || id_equal(state->vote, msg->from))) {
		if (state_is_durable(r))
			send_vote_response(r, from, msg, false, outbox);
		return;
	}
	if (id_is_none(state->vote)) {
		state->vote = msg->from;
		persist_state(r);
	}
	if (r->role == RAFT_PRECANDIDATE)
		become_follower(r, "new election");
	must(r->role == RAFT_FOLLOWER);
	r->vote_due = true;
	r->vote_to = *from;
	r->vote_to_voter = msg->from;
	raft_timing_follow_candidate(r, msg);
	raft_reset_election_timer(r);
}

static void handle_vote_response(struct raft *r, const struct raft_message *msg)
{
	struct raft_progress *follower = raft_find_progress(r, msg->from);
	bool pre_vote = msg->kind == RAFT_PRE_VOTE_RESPONSE;

	if (msg->term > raft_term(r)) {
		raft_step_down(r, msg->term, "saw a higher term");
		/* Our term was stale. Retry soon with the new one. */
		if (pre_vote && r->election_deadline_us != UINT64_MAX)
			r->election_deadline_us =
				r->now_us + rng_below(r->rng, r->cfg.heartbeat_us + 1);
		return;
	}
	if (follower == NULL || r->role != (pre_vote ? RAFT_PRECANDIDATE : RAFT_CANDIDATE) ||
	    msg->vote_response.requested_term != raft_term(r) + (pre_vote ? 1 : 0))
		return;
	/* A rejected pre-vote is retried, because the peer's last contact with the leader may be
	 * about to expire. */
	follower->vote_answered = !pre_vote || msg->vote_response.granted;
	follower->vote_granted = msg->vote_response.granted;
}

static void handle_timeout_now(struct raft *r, const struct peer *from,
			       const struct raft_message *msg)
{
	if (!raft_accept_leader(r, from, msg) || !can_campaign(r))
		return;
	r->change_reason = "handed over";
	become_candidate(r);
	r->transfer_election = true;
}

/* True if `voter` votes in the current configuration, or in an earlier one that would return if
 * uncommitted entries were truncated. */
static bool is_known_voter(const struct raft *r, struct id voter)
{
	struct voters set = r->voters;
	uint64_t index = r->voters_index;

	while (!voters_has_vote(&set, voter)) {
		if (index <= r->commit_index || index <= r->log.base_index)
			return false;
		set = raft_voters_at(r, index - 1, &index);
	}
	return true;
}

/* A server must accept leaders and candidates from outside its configuration, because it may lack
 * the entry that added them (thesis 4.1). In that case it visibly lacks entries: the candidate's
 * log is ahead, or the leader's term is newer than its last entry. An unknown sender that shows
 * neither was removed, and is ignored so that it cannot disrupt the cluster. */
bool raft_accepts_sender(const struct raft *r, const struct raft_message *msg)
{
	uint64_t term = log_last_term(&r->log);

	if (msg->kind == RAFT_PRE_VOTE || msg->kind == RAFT_REQUEST_VOTE)
		return is_known_voter(r, msg->from) || msg->vote.last_term > term ||
		       (msg->vote.last_term == term &&
			msg->vote.last_index > log_last_index(&r->log));
	/* A leader that was removed keeps leading until it has transferred leadership. */
	if (msg->kind == RAFT_APPEND_ENTRIES || msg->kind == RAFT_INSTALL_SNAPSHOT ||
	    msg->kind == RAFT_TIMEOUT_NOW)
		return is_known_voter(r, msg->from) || msg->term > term ||
		       (msg->term == raft_term(r) && id_equal(msg->from, r->leader));
	return true;
}

void raft_step(struct raft *r, const struct peer *from, const struct raft_message *msg,
	       struct outbox *outbox)
{
	raft_timing_handle_message(r, raft_find_progress(r, msg->from), msg);
	switch (msg->kind) {
	case RAFT_PRE_VOTE:
		handle_pre_vote(r, from, msg, outbox);
		break;
	case RAFT_REQUEST_VOTE:
		handle_request_vote(r, from, msg, outbox);
		break;
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
		handle_vote_response(r, msg);
		break;
	case RAFT_APPEND_ENTRIES:
		replicate_handle_append(r, from, msg, outbox);
		break;
	case RAFT_APPEND_ENTRIES_RESPONSE:
		replicate_handle_append_response(r, msg);
		break;
	case RAFT_TIMEOUT_NOW:
		handle_timeout_now(r, from, msg);
		break;
	case RAFT_INSTALL_SNAPSHOT:
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
	case RAFT_HELLO:
	case RAFT_HELLO_RESPONSE:
	case RAFT_BOOTSTRAP_PROPOSE:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
	case RAFT_LEAVE:
	case RAFT_LEAVE_RESPONSE:
	case RAFT_CLONE_NOTICE:
	case RAFT_GENERATION:
	case RAFT_PROBE:
	case RAFT_PROBE_RESPONSE:
	case RAFT_LOG_REPORT:
		must(false); /* the caller routes these elsewhere */
	}
}

/* ---- timers ---- */

bool raft_is_responsive(const struct raft *r, struct id voter)
{
	const struct raft_progress *follower = raft_find_progress_const(r, voter);

	if (follower == NULL)
		return id_equal(voter, r->wal->voter);
	return !replicate_is_unresponsive(r, follower);
}

bool raft_is_healthy(const struct raft *r, struct id voter)
{
	const struct raft_progress *follower = raft_find_progress_const(r, voter);

	return raft_is_responsive(r, voter) &&
	       !(follower == NULL ? raft_disk_is_stalled(r) : follower->timing.unhealthy);
}

bool raft_has_quorum_without_self(const struct raft *r)
{
	bool agrees[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < r->voters.count; i++)
		agrees[i] = !id_equal(r->voters.members[i].voter, r->wal->voter) &&
			    raft_is_healthy(r, r->voters.members[i].voter);
	return voters_have_quorum(&r->voters, agrees);
}

/* A leader with a stalled disk stays unless the others can commit without it, because it can still
 * confirm fences, which keep running jobs alive. */
static bool should_hand_over(const struct raft *r)
{
	return r->cfg.witness || (raft_disk_is_stalled(r) && r->commit_index > r->synced_index &&
				  raft_has_quorum_without_self(r));
}

static bool has_responsive_quorum(const struct raft *r)
{
	bool agrees[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < r->voters.count; i++)
		agrees[i] = raft_is_responsive(r, r->voters.members[i].voter);
	return voters_have_quorum(&r->voters, agrees);
}

/* Run check-quorum and time out a leadership transfer. A witness keeps trying to transfer
 * leadership to a scheduler. */
static void tick_leader(struct raft *r)
{
	if (r->check_quorum_us <= r->now_us) {
		r->check_quorum_us = r->now_us + r->cfg.election_min_us;
		if (!has_responsive_quorum(r)) {
			raft_step_down(r, raft_term(r), "no contact with a quorum");
			return;
		}
	}
	if (!id_is_none(r->transfer_to) && r->transfer_deadline_us <= r->now_us)
		r->transfer_to = id_none;
	if (should_hand_over(r) && id_is_none(r->transfer_to))
		(void)raft_transfer_leadership(r, id_none);
}

void raft_tick(struct raft *r, struct outbox *outbox)
{
	bool campaigning = r->role == RAFT_PRECANDIDATE || r->role == RAFT_CANDIDATE;

	if (!wal_exists(r->wal))
		return;
	raft_timing_sample_lag(r);
	if (raft_is_leader(r)) {
		tick_leader(r);
		return;
	}
	/* The connection was reset and the leader seems dead, so shorten the timeout. */
	if (r->role == RAFT_FOLLOWER && !id_is_none(r->leader) && !raft_leader_is_alive(r) &&
	    r->leader_link_reset && election_due_us(r) > r->now_us + 2 * r->cfg.heartbeat_us &&
	    r->election_deadline_us != UINT64_MAX) {
		r->election_deadline_us = r->now_us + rng_below(r->rng, 2 * r->cfg.heartbeat_us);
		r->extension_percent = 0;
	}
	if (election_due_us(r) <= r->now_us) {
		/* Wait for the sync. Otherwise a disk slower than the election timeout would make
		 * the term rise forever. */
		if (campaigning && !state_is_durable(r))
			raft_reset_election_timer(r);
		else if (raft_disk_is_stalled(r) &&
			 !voters_is_sole_voter(&r->voters, r->wal->voter))
			become_follower(r, "disk stalled");
		else if (can_campaign(r))
			become_precandidate(r);
		else
			r->election_deadline_us = UINT64_MAX;
	} else if (campaigning && r->vote_requests_sent && r->vote_retry_us <= r->now_us) {
		request_votes(r, outbox);
	}
}

uint64_t raft_deadline_us(const struct raft *r)
{
	uint64_t deadline_us = min_u64(election_due_us(r), raft_timing_deadline_us(r));

	if (!wal_exists(r->wal))
		return UINT64_MAX;
	if (r->role == RAFT_PRECANDIDATE || r->role == RAFT_CANDIDATE)
		return r->vote_requests_sent ? min_u64(deadline_us, r->vote_retry_us) : deadline_us;
	if (!raft_is_leader(r))
		return deadline_us;
	deadline_us = min_u64(r->check_quorum_us, raft_timing_deadline_us(r));
	if (!id_is_none(r->transfer_to))
		deadline_us = min_u64(deadline_us, r->transfer_deadline_us);
	for (uint32_t i = 0; i < r->follower_count; i++)
		deadline_us =
			min_u64(deadline_us, replicate_next_heartbeat_us(r, &r->followers[i]));
	return deadline_us;
}

/* ---- end of turn ---- */

static void advance_election(struct raft *r, struct outbox *outbox)
{
	if (r->role == RAFT_PRECANDIDATE) {
		if (!r->vote_requests_sent)
			request_votes(r, outbox);
		if (has_vote_quorum(r))
			become_candidate(r);
	}
	/* Request votes only after our own term and vote are durable. */
	if (r->role == RAFT_CANDIDATE && state_is_durable(r)) {
		if (!r->vote_requests_sent)
			request_votes(r, outbox);
		if (has_vote_quorum(r))
			become_leader(r);
	}
}

/* Send the vote and the acknowledgement that were waiting for a sync. */
static void send_durable_responses(struct raft *r, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_REQUEST_VOTE_RESPONSE};

	if (!state_is_durable(r))
		return;
	if (r->vote_due) {
		msg.vote_response.granted = true;
		msg.vote_response.requested_term = raft_term(r);
		must(id_equal(r->wal->state.vote, r->vote_to_voter));
		raft_send(r, &r->vote_to, r->vote_to_voter, &msg, outbox);
		r->vote_due = false;
	}
	replicate_send_ack(r, outbox);
}

static void flush_wal(struct raft *r, uint64_t token, struct outbox *outbox)
{
	uint64_t state_seq = r->state_seq, index;
	uint32_t offset;
	size_t cursor = 0;

	if (r->writing || !wal_needs_flush(r->wal))
		return;
	r->writing = true;
	r->writing_index = 0;
	r->state_writing_seq = r->state_synced_seq;
	if (!wal_flush(r->wal, token, outbox))
		return;
	r->state_writing_seq = state_seq;
	r->writing_index = log_last_index(&r->log);
	while (wal_next_flushed_entry(r->wal, &cursor, &index, &offset))
		if (log_has(&r->log, index))
			log_set_location(&r->log, index, r->wal->file, offset);
}

void raft_turn(struct raft *r, bool boot_synced, uint64_t token, struct outbox *outbox)
{
	if (!wal_exists(r->wal))
		return;
	raft_timing_watch_disk(r, outbox);
	if (boot_synced)
		advance_election(r, outbox);
	flush_wal(r, token, outbox);
	if (!boot_synced)
		return;
	if (raft_is_leader(r)) {
		replicate_advance_commit(r);
		if (raft_is_leader(r))
			replicate_all(r, outbox);
		if (raft_is_leader(r))
			replicate_advance_commit(r);
		if (raft_is_leader(r)) /* the commit may have begun a transfer */
			replicate_send_timeout_now(r, outbox);
	}
	send_durable_responses(r, outbox);
	r->timing.due_us = raft_deadline_us(r);
	r->timing.due_us = max_u64(r->timing.due_us, r->now_us);
}

void raft_handle_sync(struct raft *r)
{
	must(r->writing);
	raft_timing_handle_sync(r);
	/* A vote or vote request leaves only now, so a slow sync must not use up its timeout. */
	if (r->state_synced_seq != r->state_writing_seq && raft_timing_extension_us(r) > 0 &&
	    (r->role == RAFT_CANDIDATE || r->vote_due))
		raft_reset_election_timer(r);
	r->writing = false;
	r->synced_index = max_u64(r->synced_index, r->writing_index);
	r->state_synced_seq = r->state_writing_seq;
	must(r->synced_index <= log_last_index(&r->log));
}

void raft_set_disk_full(struct raft *r, bool full)
{
	r->disk_full = full;
	if (full && r->role != RAFT_FOLLOWER)
		raft_step_down(r, raft_term(r), "disk full");
	raft_reset_election_timer(r);
}

void raft_begin_generation(struct raft *r)
{
	uint64_t number = r->wal->generation.number;

	must(number > r->wal->state.generation);
	r->wal->state.generation = number;
	raft_step_down(r, generation_first_term(number), "new generation");
	replicate_reload_voters(r);
	raft_reset_election_timer(r);
}

void raft_pause_voting(struct raft *r, bool paused)
{
	if (r->voting_paused == paused)
		return;
	r->voting_paused = paused;
	if (paused || r->role == RAFT_FOLLOWER)
		raft_reset_election_timer(r);
}

void raft_set_election_floor(struct raft *r, uint64_t term, uint64_t index)
{
	if (r->floor_term == term && r->floor_index == index)
		return;
	r->floor_term = term;
	r->floor_index = index;
	if (r->role == RAFT_FOLLOWER)
		raft_reset_election_timer(r);
}
