/* The leader's membership controller. It moves the configuration towards the policy one change at a
 * time, and confirms its leadership with a fence before each.
 *
 * Gossip can flap, so changes that rely on it, or that only improve placement, are at least
 * change_interval_ms apart. The limit does not apply to growth up to the target, to learners, or to
 * a vote that is of no use: its node leaves or is absent, or its WAL was lost, cloned or restored. */
#include "sched/store/embedded/membership.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/store/embedded/absence.h"
#include "sched/store/embedded/internal.h"

/* How long a sole voter waits for a third candidate before it settles for two voters. */
#define THIRD_VOTER_WAIT_US 60000000u

struct membership_policy membership_policy(const struct embedded_store *s)
{
	return (struct membership_policy){
		.target_voters = s->cfg.target_voters,
		.spread = s->cfg.spread,
		.wait_for_third =
			s->membership.third_wait_started_us == 0 ||
			s->membership.third_wait_started_us + THIRD_VOTER_WAIT_US > s->now_us,
	};
}

static bool is_caught_up(const struct embedded_store *s, struct id voter)
{
	const struct raft *r = &s->raft;
	const struct raft_progress *follower = raft_find_progress_const(r, voter);

	return follower != NULL && follower->match_index >= r->term_start_index &&
	       follower->match_index + APPEND_ENTRIES_MAX >= log_last_index(&r->log) &&
	       follower->last_contact_us + raft_election_min_us(r) > s->now_us &&
	       raft_is_healthy(r, voter);
}

static struct membership_candidate candidate_from_gossip(const struct embedded_store *s,
							 const struct known_node *known,
							 uint32_t schema_version)
{
	struct membership_candidate candidate = {.node = known->node,
						 .voter = known->voter,
						 .zone = known->zone,
						 .scheduler = known_node_is_scheduler(known),
						 .alive = known_node_is_alive(known),
						 .declines = known->role.declines};
	uint64_t replace_after_us = (uint64_t)s->cfg.replace_after_ms * 1000;
	bool left = known->state[VIEW_ALL] == MEMBER_LEFT ||
		    known->state[VIEW_SCHEDULERS] == MEMBER_LEFT;
	uint32_t slot = voters_find_node(&s->raft.voters, known->node);

	memcpy(candidate.machine, known->machine, sizeof(candidate.machine));
	/* A worker that is too old for the schema cannot be a witness. Such a scheduler exits when
	 * it is invited. */
	if (!candidate.scheduler && known->schema_version != 0 &&
	    known->schema_version < schema_version)
		candidate.alive = false;
	candidate.responsive = raft_is_healthy(&s->raft, known->voter);
	candidate.expired = !candidate.alive && known->down_since_us != 0 &&
			    s->now_us - known->down_since_us >= replace_after_us;
	left = left && !candidate.alive && !known->stopping;
	/* Its announcement was missed, so it may only have stopped. */
	candidate.absent = left && leave_keeps_voter_count(s) && slot != VOTERS_NONE &&
			   s->raft.voters.members[slot].votes;
	candidate.left = known->leaving || (left && !candidate.absent);
	/* It has lost its replica, and takes no new one. */
	candidate.left |= known->role.declines && known->empty && !candidate.scheduler;
	/* It would refuse to witness, and the leader invites only one worker at a time. */
	if (!candidate.scheduler && slot == VOTERS_NONE && s->now_us < known->foreign_until_us)
		candidate.declines = true;
	candidate.stopping = known->stopping;
	candidate.caught_up = candidate.alive && is_caught_up(s, known->voter);
	candidate.cloned = clone_is_detected(s, known->voter);
	return candidate;
}

static struct membership_candidate candidate_from_member(const struct embedded_store *s,
							 const struct raft_member *member)
{
	uint64_t replace_after_us = (uint64_t)s->cfg.replace_after_ms * 1000;

	struct membership_candidate candidate = {
		.node = member->node,
		.voter = member->voter,
		.zone = "",
		.scheduler = member->scheduler,
		.responsive = raft_is_healthy(&s->raft, member->voter),
		.expired = s->now_us - s->raft.leader_since_us >= replace_after_us};

	/* It may have left before this node started. A learner that returns is invited again. */
	if (!voters_has_vote(&s->raft.voters, member->voter) && member_is_absent(s, member->node))
		candidate.expired = true;
	/* Its machine is unknown, so treat it as unique. */
	memcpy(candidate.machine, member->node.b, sizeof(candidate.machine));
	return candidate;
}

static void restrict_witnesses(const struct embedded_store *s,
			       struct membership_candidate *candidate)
{
	const uint32_t slot = voters_find_node(&s->raft.voters, candidate->node);

	if (!candidate->scheduler && !witness_list_allows(&s->witnesses, candidate->node))
		candidate->left = candidate->barred = true;
	/* Witnesses that only relay cannot give a vote back, so they never take a scheduler's. */
	if (candidate->scheduler && trust_has_ca(s->raft.cfg.trust) && slot != VOTERS_NONE &&
	    s->raft.voters.members[slot].votes)
		candidate->expired = false;
	candidate->left |= trust_is_revoked(s->raft.cfg.trust, candidate->node);
}

uint32_t membership_candidates(const struct embedded_store *s,
			       struct membership_candidate out[STORE_MEMBERS_MAX])
{
	uint32_t count = 0, schema_version = schema_version_read(s->kv);
	struct membership_candidate *self = &out[count++];

	*self = (struct membership_candidate){.node = s->cfg.self,
					      .voter = s->wal.voter,
					      .zone = s->cfg.zone,
					      .scheduler = embedded_is_scheduler(s),
					      .declines = s->cfg.declines_roles,
					      .self = true,
					      .alive = true,
					      .responsive = true,
					      .caught_up = true};
	memcpy(self->machine, s->cfg.machine, sizeof(self->machine));
	for (uint32_t i = 0; i < s->known_nodes.count && count < STORE_MEMBERS_MAX; i++)
		if (!id_equal(s->known_nodes.nodes[i].node, s->cfg.self))
			out[count++] =
				candidate_from_gossip(s, &s->known_nodes.nodes[i], schema_version);
	/* Members that gossip does not know. */
	for (uint32_t i = 0; i < s->raft.voters.count && count < STORE_MEMBERS_MAX; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];

		if (known_nodes_find_const(&s->known_nodes, member->node) == NULL &&
		    !id_equal(member->node, s->cfg.self))
			out[count++] = candidate_from_member(s, member);
	}
	for (uint32_t i = 0; i < count; i++) {
		const struct vote_release *release = embedded_find_release(s, out[i].node);

		restrict_witnesses(s, &out[i]);
		out[i].absent |= member_is_absent(s, out[i].node);
		out[i].left |= release != NULL && release->permanent;
		if (release == NULL || release->permanent || !release->needs_change)
			continue;
		out[i].yields_vote = leave_keeps_voter_count(s);
		out[i].must_demote = !out[i].yields_vote;
	}
	return count;
}

/* Never switch to a configuration whose quorum depends on unresponsive members, or in which only
 * relaying witnesses could be elected. */
bool membership_has_responsive_quorum(const struct embedded_store *s, const struct voters *next)
{
	bool agrees[STORE_REPLICAS_MAX];

	if (trust_has_ca(s->raft.cfg.trust) && !embedded_has_successor(s, next, id_none, true))
		return false;
	for (uint32_t i = 0; i < next->count; i++)
		agrees[i] = raft_is_healthy(&s->raft, next->members[i].voter);
	return voters_have_quorum(next, agrees);
}

static void record_names(const struct embedded_store *s, struct voters *next)
{
	for (uint32_t i = 0; i < next->count; i++)
		snprintf(next->members[i].name, sizeof(next->members[i].name), "%s",
			 embedded_node_name(s, next->members[i].node));
}

/* ---- logging ---- */

enum member_status { STATUS_REMOVED, STATUS_LEARNER, STATUS_VOTER, STATUS_WITNESS };

static const char *const status_names[] = {
	[STATUS_REMOVED] = "dismissed",
	[STATUS_LEARNER] = "learner",
	[STATUS_VOTER] = "voter",
	[STATUS_WITNESS] = "witness",
};

static enum member_status member_status(const struct voters *set, const struct raft_member *member)
{
	uint32_t slot = voters_find(set, member->voter);

	if (slot == VOTERS_NONE || set->members[slot].outgoing)
		return STATUS_REMOVED;
	if (!set->members[slot].votes)
		return STATUS_LEARNER;
	return member->scheduler ? STATUS_VOTER : STATUS_WITNESS;
}

static void append_changes(const struct embedded_store *s, const struct voters *set,
			   const struct voters *from, const struct voters *to, bool only_removed,
			   char *text, size_t capacity)
{
	for (uint32_t i = 0; i < set->count; i++) {
		enum member_status before = member_status(from, &set->members[i]);
		enum member_status after = member_status(to, &set->members[i]);
		const char *name = embedded_node_name(s, set->members[i].node);

		if (before == after || (only_removed && after != STATUS_REMOVED))
			continue;
		if (name[0] == '\0')
			name = set->members[i].name;
		text_append(text, capacity, " %s=%s", status_names[after],
			    name[0] != '\0' ? name : id_text(set->members[i].node).s);
	}
}

static void log_change(const struct embedded_store *s, const struct voters *from,
		       const struct voters *to, const char *reason, struct outbox *outbox)
{
	char changes[512] = "";

	append_changes(s, to, from, to, false, changes, sizeof(changes));
	append_changes(s, from, from, to, true, changes, sizeof(changes));
	outbox_log(outbox, LOG_LEVEL_INFO,
		   "store members changed: voters=%u learners=%u position=%llu%s%s why=\"%s\"",
		   voters_voting_count(to), to->count - voters_voting_count(to),
		   (unsigned long long)log_last_index(&s->raft.log), changes,
		   voters_is_joint(&s->raft.voters) ? " by=joint" : "", reason);
}

/* ---- making changes ---- */

/* Every member tracks when the voters last changed, so that the rate limit survives a change of
 * leader. */
static void track_voter_changes(struct embedded_store *s)
{
	if (s->membership.seen_index == s->raft.voters_index)
		return;
	s->membership.seen_index = s->raft.voters_index;
	if (!voters_votes_differ(&s->membership.last_voters, &s->raft.voters))
		return;
	s->membership.last_voters = s->raft.voters;
	s->membership.last_change_us = s->now_us;
	s->membership.third_wait_started_us = 0;
}

static bool rate_limit_allows(const struct embedded_store *s, const struct membership_plan *plan)
{
	return !plan->changes_voters || plan->urgent ||
	       s->membership.last_change_us + (uint64_t)s->cfg.change_interval_ms * 1000 <=
		       s->now_us;
}

/* Find the change to make now, if any. Recording new boots comes before any membership plan. */
static bool next_change(struct embedded_store *s, struct membership_plan *plan)
{
	struct membership_candidate candidates[STORE_MEMBERS_MAX];
	struct membership_policy policy = membership_policy(s);

	if (clone_record_boots(s, &plan->next)) {
		plan->changes_voters = false;
		plan->reason = NULL;
		return true;
	}
	uint32_t count = membership_candidates(s, candidates);
	bool found = membership_plan_next(&s->raft.voters, candidates, count, policy, plan);
	if (s->membership.third_wait_started_us == 0 && policy.wait_for_third &&
	    !(found && plan->changes_voters)) {
		struct membership_plan without_waiting;

		policy.wait_for_third = false;
		if (membership_plan_next(&s->raft.voters, candidates, count, policy,
					 &without_waiting) &&
		    without_waiting.changes_voters)
			s->membership.third_wait_started_us = s->now_us;
	}
	if (!found ||
	    (rate_limit_allows(s, plan) && membership_has_responsive_quorum(s, &plan->next)))
		return found;
	/* Learner changes need not wait for a blocked voter change. */
	policy.learners_only = true;
	return plan->changes_voters &&
	       membership_plan_next(&s->raft.voters, candidates, count, policy, plan);
}

/* A leading witness transfers leadership to a voting scheduler. It changes the configuration itself
 * only if there is none. */
static bool has_transfer_target(const struct embedded_store *s)
{
	return embedded_has_successor(s, &s->raft.voters, id_none, true);
}

/* A new leader treats all members as responsive for one election timeout. Planning on that
 * assumption could count on a dead voter. */
static bool has_unconfirmed_voter(const struct embedded_store *s)
{
	const struct voters *set = &s->raft.voters;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_progress *follower =
			raft_find_progress_const(&s->raft, set->members[i].voter);

		if (set->members[i].votes && follower != NULL &&
		    follower->last_contact_us <= s->raft.leader_since_us &&
		    raft_is_responsive(&s->raft, follower->voter))
			return true;
	}
	return false;
}

static bool may_change(const struct embedded_store *s)
{
	return raft_is_leader(&s->raft) && raft_can_change_membership(&s->raft) &&
	       !has_unconfirmed_voter(s) && !(s->raft.cfg.witness && has_transfer_target(s));
}

bool membership_is_due(const struct embedded_store *s)
{
	/* A deposed leader keeps its fence round until its next turn. */
	if (!raft_is_leader(&s->raft))
		return false;
	const bool due = s->membership.fence_round == 0
				 ? s->membership.next_plan_us <= s->now_us
				 : raft_confirmed_round(&s->raft) >= s->membership.fence_round;

	return due && may_change(s);
}

void membership_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct membership_plan plan;

	track_voter_changes(s);
	if (!may_change(s))
		s->membership.fence_round = 0;
	if (!membership_is_due(s))
		return;
	s->membership.next_plan_us = s->now_us + s->raft.cfg.heartbeat_us / 2;
	if (!next_change(s, &plan)) {
		s->membership.fence_round = 0;
		return;
	}
	if (s->membership.fence_round == 0) {
		s->membership.fence_round = raft_begin_fence(&s->raft);
		return;
	}
	s->membership.fence_round = 0;
	struct voters before = s->raft.voters;
	record_names(s, &plan.next);
	if (raft_change_membership(&s->raft, &plan.next) && plan.reason != NULL)
		log_change(s, &before,
			   voters_is_joint(&s->raft.voters) ? &plan.next : &s->raft.voters,
			   plan.reason, outbox);
}
