/* The embedded store's health and members, as this node sees them. */
#include "sched/store/embedded/status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "core/proto/status_values.h"
#include "sched/store/embedded/internal.h"

/* A new leader initializes last_contact_us to leader_since_us, so only a later time is real. */
static bool has_responded(const struct embedded_store *s, const struct raft_progress *follower)
{
	return follower != NULL && follower->last_contact_us > s->raft.leader_since_us;
}

static uint64_t no_quorum_after_us(const struct raft *r)
{
	return 3 * raft_election_max_us(r);
}

/* A leaderless voter keeps asking the others for votes, so it knows which of them answer. Other
 * members rely on gossip. The voters of a newer configuration answer only the survey. */
static bool is_reachable(const struct embedded_store *s, const struct raft_member *member)
{
	const struct raft *r = &s->raft;
	const struct raft_progress *peer = raft_find_progress_const(r, member->voter);

	if (id_equal(member->voter, s->wal.voter))
		return true;
	if (survey_is_outdated(s))
		return survey_find(s, member) != NULL;
	if (peer == NULL)
		return true;
	if (!raft_is_voter(r))
		return embedded_sees_alive(s, member->node);
	return peer->timing.heard_us != 0 &&
	       peer->timing.heard_us + no_quorum_after_us(r) > s->now_us;
}

static bool reaches_majority(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	bool reachable[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < set->count; i++)
		reachable[i] = is_reachable(s, &set->members[i]);
	return voters_have_quorum(set, reachable);
}

static bool has_lost_quorum(const struct embedded_store *s)
{
	return id_is_none(s->raft.leader) && s->leadership.lost_us != 0 &&
	       s->leadership.lost_us + no_quorum_after_us(&s->raft) <= s->now_us &&
	       !reaches_majority(s);
}

/* The leader judges by Raft responses in its term. Other nodes combine its reports with gossip.
 * Without a quorum there are no reports, and gossip also sees a node that has lost its replica. */
static bool is_up(const struct embedded_store *s, const struct raft_member *member)
{
	const struct raft_progress *follower = raft_find_progress_const(&s->raft, member->voter);

	if (id_equal(member->voter, s->wal.voter))
		return !s->disk_full && !raft_disk_is_stalled(&s->raft);
	if (raft_is_leader(&s->raft))
		return has_responded(s, follower) && raft_is_healthy(&s->raft, member->voter);
	if (follower != NULL && follower->timing.unhealthy)
		return false;
	if (member->votes && has_lost_quorum(s) && !is_reachable(s, member))
		return false;
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, member->node);
	return known != NULL && known_node_is_alive(known);
}

static bool has_standby(const struct embedded_store *s)
{
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct raft_progress *follower =
			raft_find_progress_const(&s->raft, member->voter);

		if (!member->scheduler || !member->votes || !is_up(s, member) ||
		    id_equal(member->node, s->raft.leader_node))
			continue;
		if (!raft_is_leader(&s->raft) ||
		    (follower != NULL && standby_is_caught_up(s, follower)))
			return true;
	}
	return false;
}

bool embedded_is_last_replica(const struct embedded_store *s)
{
	bool votes = false;

	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];

		if (id_equal(member->voter, s->wal.voter))
			votes = member->votes && member->scheduler;
		else if (member->scheduler && is_up(s, member))
			return false;
	}
	return votes;
}

/* A new leader's commit index is too low until an entry of its term commits. */
bool embedded_is_current(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;

	if (raft_is_leader(r))
		return embedded_is_serving(s);
	return r->leader_commit_index > 0 && s->applied >= r->leader_commit_index &&
	       s->applied_term == raft_term(r) && embedded_quorum_lost_us(s) == 0;
}

enum store_state embedded_state(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;

	if (s->fault != OK || s->disk_full || raft_disk_is_stalled(r))
		return STORE_FAULT;
	if (r->voters.count == 0)
		return STORE_EMPTY;
	if (embedded_is_leaderless_learner(s))
		return reaches_majority(s) ? STORE_NO_DIRECTOR : STORE_NO_QUORUM;
	if (!id_is_none(s->leadership.last.leader.node_id))
		return has_standby(s) ? STORE_COUPLED : STORE_UNCOUPLED;
	return has_lost_quorum(s) ? STORE_NO_QUORUM : STORE_NO_DIRECTOR;
}

/* How many more voters make a majority of the new set or, if joint, of the old one. */
static uint32_t shortfall(const struct embedded_store *s, bool old_set)
{
	const struct voters *set = survey_voters(s);
	uint32_t size = 0, reachable = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];
		const bool votes = old_set ? member->votes_in_old : member->votes;

		size += votes;
		reachable += votes && is_reachable(s, member);
	}
	return size == 0 || reachable > size / 2 ? 0 : size / 2 + 1 - reachable;
}

const char *embedded_node_name(const struct embedded_store *s, struct id node)
{
	const struct voters *set = survey_voters(s);
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, node);
	uint32_t slot = voters_find_node(set, node);

	if (known != NULL)
		return known->name;
	return slot == VOTERS_NONE ? "" : set->members[slot].name;
}

bool embedded_member_has_name(const struct embedded_store *s, const struct raft_member *member,
			      const char *name)
{
	size_t len = strlen(name);

	return (len > 0 && strcmp(embedded_node_name(s, member->node), name) == 0) ||
	       (len >= 4 && strncmp(id_text(member->node).s, name, len) == 0);
}

/* Append the member's name, or its id if no name identifies it. */
static void append_name(const struct embedded_store *s, const struct raft_member *member,
			const char *separator, char out[STORE_NAMES_MAX])
{
	const struct voters *set = survey_voters(s);
	const char *name = embedded_node_name(s, member->node);
	const struct id_text id = id_text(member->node);

	for (uint32_t i = 0; i < set->count; i++) {
		const struct id other = set->members[i].node;

		if (!id_equal(other, member->node) &&
		    strcmp(embedded_node_name(s, other), name) == 0)
			name = "";
	}
	text_append_item(out, STORE_NAMES_MAX, separator, name[0] != '\0' ? name : id.s);
}

/* The node with entries that confirm-loss on this one would drop, or NULL. */
static const struct survey_answer *find_ahead_of_survivors(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	struct log_position best = survey_own_position(s);

	for (uint32_t i = 0; i < set->count; i++) {
		const struct survey_answer *answer = survey_find(s, &set->members[i]);

		if (answer != NULL && voters_has_vote(set, answer->voter) &&
		    log_position_is_after(answer->end, best))
			best = answer->end;
	}
	return survey_find_ahead(s, best);
}

static struct store_missing find_missing(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	const uint32_t in_new = shortfall(s, false), in_old = shortfall(s, true);
	const uint32_t needed = in_new > in_old ? in_new : in_old;
	struct store_missing missing = {0};
	char names[STORE_NAMES_MAX] = "";
	uint32_t count = 0;
	bool any_runs = false;

	if (embedded_state(s) != STORE_NO_QUORUM)
		return missing;
	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];

		if (!(member->votes || member->votes_in_old) || is_reachable(s, member))
			continue;
		count++;
		any_runs |= embedded_sees_alive(s, member->node);
		append_name(s, member, ", ", names);
		append_name(s, member, " ", missing.lost);
	}
	if (needed < count)
		snprintf(missing.needed, STORE_NAMES_MAX, "%" PRIu32 " of %.380s", needed, names);
	else
		memcpy(missing.needed, names, sizeof(names));
	const struct survey_answer *ahead = find_ahead_of_survivors(s);
	const struct known_node *silent = survey_find_silent(s);

	if (ahead != NULL) {
		const char *name = embedded_node_name(s, ahead->node);

		snprintf(missing.ahead, sizeof(missing.ahead), "%s",
			 name[0] != '\0' ? name : id_text(ahead->node).s);
	} else if (silent != NULL) {
		snprintf(missing.ahead, sizeof(missing.ahead), "%s", silent->name);
	}
	if (any_runs || ahead != NULL || silent != NULL)
		missing.lost[0] = '\0';
	return missing;
}

/* The healthy voters beyond a majority; negative if too few. A joint configuration needs a majority
 * of the old set too. */
static int spare_voters(const struct embedded_store *s, uint32_t healthy)
{
	const struct voters *set = survey_voters(s);
	int spare = (int)healthy - (int)voters_quorum(set), old_size = 0, old_healthy = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		old_size += set->members[i].votes_in_old;
		old_healthy += set->members[i].votes_in_old && is_up(s, &set->members[i]);
	}
	const int old_spare = old_healthy - (old_size / 2 + 1);
	return old_size > 0 && old_spare < spare ? old_spare : spare;
}

static struct store_quorum count_quorum(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	struct store_quorum quorum = {.voters = voters_voting_count(set),
				      .split_brain = s->wal.rival.number > 0};

	if (quorum.voters == 0)
		return quorum;
	for (uint32_t i = 0; i < set->count; i++)
		quorum.healthy += set->members[i].votes && is_up(s, &set->members[i]);
	const int spare = spare_voters(s, quorum.healthy);
	quorum.lost = spare < 0 || embedded_state(s) == STORE_NO_QUORUM;
	if (!quorum.lost && !quorum.split_brain && embedded_quorum_lost_us(s) == 0)
		quorum.tolerance = (uint32_t)spare;
	return quorum;
}

bool embedded_is_becoming_sole_voter(const struct embedded_store *s)
{
	const struct voters next = voters_leave_joint(&s->raft.voters);

	return voters_is_joint(&s->raft.voters) && voters_is_sole_voter(&next, s->wal.voter);
}

const char *embedded_fault_tolerance(const struct embedded_store *s, char out[STORE_TOLERANCE_MAX])
{
	const struct store_quorum quorum = count_quorum(s);
	const struct store_missing missing = find_missing(s);

	if (quorum.voters == 0)
		snprintf(out, STORE_TOLERANCE_MAX, "no store here");
	else if (quorum.split_brain)
		snprintf(out, STORE_TOLERANCE_MAX,
			 "split brain between two generations, scheduling is paused: run `witan "
			 "store`, then retire one");
	else if (quorum.lost && embedded_is_becoming_sole_voter(s))
		snprintf(out, STORE_TOLERANCE_MAX,
			 SURVIVES_PREFIX_ONE_VOTER
			 " is pending; no quorum: nothing is committed%s%.50s",
			 missing.needed[0] != '\0' ? "; waiting for " : "", missing.needed);
	else if (missing.needed[0] != '\0')
		snprintf(out, STORE_TOLERANCE_MAX,
			 "no quorum: nothing is committed; waiting for %.80s", missing.needed);
	else if (quorum.lost)
		snprintf(out, STORE_TOLERANCE_MAX, "no quorum: nothing is committed");
	else if (embedded_quorum_lost_us(s) != 0)
		snprintf(out, STORE_TOLERANCE_MAX, "no director: nothing is committed");
	else if (quorum.voters == 1)
		snprintf(out, STORE_TOLERANCE_MAX,
			 SURVIVES_PREFIX_ONE_VOTER ": its loss stops everything");
	else if (quorum.tolerance > 0)
		snprintf(out, STORE_TOLERANCE_MAX,
			 SURVIVES_PREFIX_TOLERATES "the loss of any %" PRIu32, quorum.tolerance);
	else if (quorum.voters == 2)
		snprintf(out, STORE_TOLERANCE_MAX,
			 "the loss of either stops commits until confirm-loss; nothing "
			 "acknowledged can be lost");
	else
		snprintf(out, STORE_TOLERANCE_MAX, "the loss of one more stops commits");
	return out;
}

static const char *role_name(const struct embedded_store *s, const struct raft_member *member)
{
	if (id_equal(member->node, s->raft.leader_node))
		return member->scheduler ? "director" : "witness, leads";
	if (!member->scheduler)
		return member->votes ? "witness" : "witness, learns";
	return member->votes ? "standby" : "standby, learns";
}

static struct store_member describe_member(const struct embedded_store *s,
					   const struct raft_member *member, uint64_t now_us)
{
	const struct raft_progress *follower = raft_find_progress_const(&s->raft, member->voter);
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, member->node);
	struct store_member out = {
		.node = member->node,
		.replica = member->voter,
		.name = known == NULL ? member->name : known->name,
		.role = role_name(s, member),
		.is_scheduler = member->scheduler,
		.votes = member->votes,
		.healthy = is_up(s, member),
	};

	/* A node knows its own durable index, and the leader knows every member's. */
	if (id_equal(member->voter, s->wal.voter)) {
		out.has_position = out.has_contact = true;
		out.position = s->raft.synced_index;
	} else if (raft_is_leader(&s->raft) && follower != NULL) {
		out.has_position = true;
		out.position = follower->match_index;
		out.has_contact = has_responded(s, follower) && now_us >= follower->last_contact_us;
		if (out.has_contact)
			out.contact_age_ms = (now_us - follower->last_contact_us) / 1000;
	}
	if (out.has_position && out.position < s->raft.commit_index)
		out.lag = s->raft.commit_index - out.position;
	if (id_equal(member->node, s->cfg.self))
		out.schema_version = embedded_announced_schema(s);
	else if (known != NULL)
		out.schema_version = known->schema_version;
	return out;
}

void embedded_describe(const struct store *store, uint64_t now_us, struct store_description *out)
{
	const struct embedded_store *s = (const struct embedded_store *)store;
	const struct voters *set = survey_voters(s);
	struct embedded_identity identity = embedded_identity(s);
	struct id director =
		embedded_is_leaderless_learner(s) ? id_none : s->leadership.last.leader.node_id;
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, director);

	*out = (struct store_description){
		.id = identity.store,
		.epoch = identity.epoch,
		.director = director,
		.director_name = known == NULL ? "" : known->name,
		.quorum = count_quorum(s),
		.missing = find_missing(s),
		.is_last_replica = embedded_is_last_replica(s),
		.member_count = set->count,
	};
	(void)embedded_fault_tolerance(s, out->fault_tolerance);
	for (uint32_t i = 0; i < out->member_count; i++)
		out->members[i] = describe_member(s, &set->members[i], now_us);
}

struct store_stats embedded_stats(const struct embedded_store *s)
{
	return (struct store_stats){
		.applied = s->applied,
		.committed = s->raft.commit_index,
		.last_index = log_last_index(&s->raft.log),
		.elections = s->raft.elections,
		.rejected = s->rejected,
		.syncs = s->wal.flush_count,
	};
}
