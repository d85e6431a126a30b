/* Graceful stop and leave.
 *
 * The node repeats RAFT_LEAVE until the leader answers or VOTE_RELEASE_TIMEOUT_MS passes; a leader
 * handles its own request. A node that leaves is removed, and a replacement takes its vote at once.
 * A node that only stops keeps its vote, unless the rest would have no quorum. Then a spare
 * scheduler takes the vote. Without a spare, the vote is dropped only if the set of voters may
 * shrink (leave_keeps_voter_count); otherwise the cluster waits for a majority to return.
 *
 * The request goes to all members. Stopping and leaving look the same in gossip, and any future
 * leader has to tell them apart.
 *
 * The director can also release another node, for `witan node remove`. That node may rejoin. */
#include "sched/store/embedded/leave.h"

#include "core/base/minmax.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/last_leader.h"

#define RESEND_INTERVAL_US 200000u

bool leave_keeps_voter_count(const struct embedded_store *s)
{
	return !s->cfg.shrink_on_stop && voters_voting_count(&s->raft.voters) >= 3;
}

static struct vote_release *find_or_add(struct embedded_store *s, struct id node)
{
	for (uint32_t i = 0; i < s->leave.count; i++)
		if (id_equal(s->leave.releases[i].node, node))
			return &s->leave.releases[i];
	if (s->leave.count == STORE_REPLICAS_MAX)
		return NULL;
	s->leave.releases[s->leave.count] = (struct vote_release){.node = node};
	return &s->leave.releases[s->leave.count++];
}

static void notify_result(const struct embedded_store *s, const struct vote_release *release,
			  enum vote_release_result result, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_VOTE_RELEASED};

	notification.vote_release.node =
		id_equal(release->node, s->cfg.self) ? id_none : release->node;
	notification.vote_release.leaving = release->permanent;
	notification.vote_release.result = result;
	outbox_notify(outbox, &notification);
}

static void record_departure(struct embedded_store *s, struct id node, bool permanent)
{
	struct known_node *known = known_nodes_find(&s->known_nodes, node);

	if (known == NULL)
		return;
	known->leaving = permanent;
	known->stopping = !permanent;
}

/* Gossip may still list a removed node as alive. It has to answer a hello before it rejoins. */
static void forget_replica(struct embedded_store *s, struct id node)
{
	struct known_node *known = known_nodes_find(&s->known_nodes, node);

	if (known != NULL)
		known->voter = id_none;
}

static bool is_member(const struct embedded_store *s, struct id node)
{
	return voters_find_node(&s->raft.voters, node) != VOTERS_NONE;
}

static bool is_removal(const struct embedded_store *s, const struct vote_release *release)
{
	return release->local && !id_equal(release->node, s->cfg.self);
}

void leave_begin(struct embedded_store *s, const struct notification *notification,
		 struct outbox *outbox)
{
	struct id node = id_is_none(notification->vote_release.node)
				 ? s->cfg.self
				 : notification->vote_release.node;
	struct vote_release rejected = {.node = node,
					.permanent = notification->vote_release.leaving},
			    *release = find_or_add(s, node);

	if (release == NULL) {
		notify_result(s, &rejected, VOTE_RELEASE_FAILED, outbox);
		return;
	}
	release->permanent = notification->vote_release.leaving;
	release->local = true;
	release->next_send_us = 0;
	release->deadline_us = s->now_us + VOTE_RELEASE_TIMEOUT_MS * 1000u;
}

static void respond(struct embedded_store *s, const struct vote_release *release,
		    enum vote_release_result result, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_LEAVE_RESPONSE};

	if (release->local) {
		notify_result(s, release, result, outbox);
		return;
	}
	msg.leave.result = result;
	raft_send(&s->raft, &release->requester, release->voter, &msg, outbox);
}

static bool is_stopping(const struct embedded_store *s, struct id node)
{
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, node);

	return known != NULL && known->stopping;
}

/* True if a scheduler can take a vote: now, or without `caught_up` once it has caught up. */
static bool has_spare(const struct embedded_store *s, bool caught_up)
{
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct raft_progress *follower =
			raft_find_progress_const(&s->raft, member->voter);

		if (member->scheduler && !member->votes && follower != NULL &&
		    !is_stopping(s, member->node) && raft_is_healthy(&s->raft, member->voter) &&
		    (!caught_up || standby_is_caught_up(s, follower)))
			return true;
	}
	return false;
}

/* True if the responsive members other than `node` are not a quorum. With `heard_only`, a member
 * must also have answered this leader. One that is stopping too counts unless there is a spare:
 * without one, the demotion would leave a smaller quorum that depends on it. */
static bool is_needed_for_quorum(const struct embedded_store *s, struct id node, bool heard_only)
{
	bool agrees[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct raft_progress *follower =
			raft_find_progress_const(&s->raft, member->voter);
		bool heard =
			follower == NULL || follower->last_contact_us > s->raft.leader_since_us;

		agrees[i] = !id_equal(member->node, node) && (heard || !heard_only) &&
			    !(is_stopping(s, member->node) && has_spare(s, true)) &&
			    raft_is_healthy(&s->raft, member->voter);
	}
	return !voters_have_quorum(&s->raft.voters, agrees);
}

static bool is_voter(const struct embedded_store *s, struct id node)
{
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];

		if (id_equal(member->node, node) && (member->votes || member->votes_in_old))
			return true;
	}
	return false;
}

bool embedded_quorum_depends_on(const struct embedded_store *s, struct id node)
{
	return raft_is_leader(&s->raft) && is_voter(s, node) && is_needed_for_quorum(s, node, true);
}

static bool sees_majority_alive(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	bool is_alive[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < set->count; i++)
		is_alive[i] = id_equal(set->members[i].node, s->cfg.self) ||
			      embedded_sees_alive(s, set->members[i].node);
	return voters_have_quorum(set, is_alive);
}

static bool sees_scheduler_that_stays(const struct embedded_store *s)
{
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];

		if (known_node_is_scheduler(known) && !known->leaving &&
		    !id_equal(known->node, s->cfg.self) && embedded_sees_alive(s, known->node))
			return true;
	}
	return false;
}

bool embedded_should_retry_leave(const struct embedded_store *s)
{
	/* Its requests may reach no leader, because it knows only the members of that time. */
	const bool was_dismissed =
		survey_is_outdated(s) && !voters_has_vote(survey_voters(s), s->wal.voter);

	return s->boot_synced && !was_dismissed && sees_scheduler_that_stays(s) &&
	       sees_majority_alive(s);
}

/* True for a stop that no leader can act on, because there is no other member or no quorum. */
static bool is_hopeless_stop(const struct embedded_store *s, const struct vote_release *release)
{
	return !release->permanent &&
	       (s->raft.voters.count == 1 ||
		(release->announced && embedded_state(s) == STORE_NO_QUORUM));
}

/* Returns true, with `result` set, when the release is over. On the leader it also decides
 * `needs_change`, which membership.c acts on. */
static bool try_finish(struct embedded_store *s, struct vote_release *release,
		       enum vote_release_result *result)
{
	bool self = id_equal(release->node, s->cfg.self), is_leader = raft_is_leader(&s->raft);
	bool config_committed =
		s->raft.voters_index <= s->raft.commit_index && !voters_is_joint(&s->raft.voters);
	bool keeps_count = !release->permanent && leave_keeps_voter_count(s);

	*result = release->needs_change || release->announced ? VOTE_RELEASE_DONE
							      : VOTE_RELEASE_NOT_NEEDED;
	if (!wal_exists(&s->wal) || s->raft.voters.count == 0)
		return true;
	/* A departing leader also waits until it has stepped down. */
	if (!(is_removal(s, release) ? is_member(s, release->node) : is_voter(s, release->node)) &&
	    config_committed && !(self && is_leader))
		return true;
	if (release->deadline_us <= s->now_us || is_hopeless_stop(s, release)) {
		*result = VOTE_RELEASE_FAILED;
		return true;
	}
	if (!is_leader || !raft_is_established_leader(&s->raft))
		return false;
	/* A spare can fail or take another vote, so the decision to move a vote is not final. */
	if (release->needs_change && !(keeps_count && config_committed))
		return false;
	*result = VOTE_RELEASE_NOT_NEEDED;
	/* A vote that moves in two single changes leaves a surplus voter in between. */
	const bool has_surplus = voters_voting_count(&s->raft.voters) > s->cfg.target_voters;

	/* Wait for a spare that is still catching up only if the quorum depends on it. */
	if (keeps_count && !has_surplus && !has_spare(s, true))
		return !has_spare(s, false) || !is_needed_for_quorum(s, release->node, true);
	/* The last scheduler keeps its vote, because relaying witnesses could not give it back. */
	if (!release->permanent && trust_has_ca(s->raft.cfg.trust) &&
	    !embedded_has_successor(s, &s->raft.voters, release->node, false))
		return true;
	release->needs_change = release->permanent || is_needed_for_quorum(s, release->node, false);
	/* A new leader assumes that all members are responsive. Wait until it knows. */
	return !release->needs_change && !is_needed_for_quorum(s, release->node, true);
}

static void announce(struct embedded_store *s, struct vote_release *release, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_LEAVE};

	release->next_send_us = s->now_us + RESEND_INTERVAL_US;
	release->announced = true;
	msg.leave.permanent = release->permanent;
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		struct peer to = raft_peer(&s->raft, member->node);

		if (!id_equal(member->voter, s->wal.voter))
			raft_send(&s->raft, &to, member->voter, &msg, outbox);
	}
}

void leave_turn(struct embedded_store *s, struct outbox *outbox)
{
	if (raft_is_established_leader(&s->raft))
		s->leave.led_term = raft_term(&s->raft);
	for (uint32_t i = 0; i < s->leave.count;) {
		struct vote_release *release = &s->leave.releases[i];
		enum vote_release_result result;

		if (try_finish(s, release, &result)) {
			struct vote_release finished = *release;

			if (result != VOTE_RELEASE_FAILED && is_removal(s, release))
				forget_replica(s, release->node);
			else if (result != VOTE_RELEASE_FAILED)
				record_departure(s, release->node, release->permanent);
			if (id_equal(release->node, s->cfg.self) && !release->permanent)
				last_leader_record(s, outbox);
			*release = s->leave.releases[--s->leave.count];
			respond(s, &finished, result, outbox);
			continue;
		}
		/* A leader needs no response, so it announces only once. */
		if (id_equal(release->node, s->cfg.self) && s->boot_synced &&
		    release->next_send_us <= s->now_us &&
		    !(release->announced && raft_is_leader(&s->raft)))
			announce(s, release, outbox);
		i++;
	}
}

/* Every member records the departure. Only the leader acts on it and responds. */
static void handle_leave(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg)
{
	struct vote_release *release;

	record_departure(s, from->id, msg->leave.permanent);
	s->leave.announced_term = max_u64(s->leave.announced_term, msg->term);
	if (!raft_is_leader(&s->raft) || (release = find_or_add(s, from->id)) == NULL ||
	    release->local)
		return;
	release->permanent = msg->leave.permanent;
	release->requester = *from;
	release->voter = msg->from;
	if (release->deadline_us == 0)
		release->deadline_us = s->now_us + VOTE_RELEASE_TIMEOUT_MS * 1000u;
}

static void handle_leave_response(struct embedded_store *s, const struct raft_message *msg,
				  struct outbox *outbox)
{
	const struct vote_release *own = embedded_find_release(s, s->cfg.self);

	if (own == NULL || !own->announced || msg->term < raft_term(&s->raft))
		return;
	struct vote_release finished = *own;
	s->leave.releases[own - s->leave.releases] = s->leave.releases[s->leave.count - 1];
	s->leave.count--;
	notify_result(s, &finished, msg->leave.result, outbox);
}

void leave_step(struct embedded_store *s, const struct peer *from, const struct raft_message *msg,
		struct outbox *outbox)
{
	if (msg->kind == RAFT_LEAVE)
		handle_leave(s, from, msg);
	else
		handle_leave_response(s, msg, outbox);
}

uint64_t leave_deadline_us(const struct embedded_store *s)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < s->leave.count; i++) {
		const struct vote_release *release = &s->leave.releases[i];
		bool resends = id_equal(release->node, s->cfg.self) && s->boot_synced &&
			       !raft_is_leader(&s->raft);
		uint64_t next_us = resends ? release->next_send_us : release->deadline_us;

		if (is_hopeless_stop(s, release))
			return s->now_us;
		next_us = min_u64(next_us, release->deadline_us);
		deadline_us = min_u64(deadline_us, next_us);
	}
	return deadline_us;
}
