/* What `witan director` shows of the store. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/model/role_monitor.h"
#include "sched/store/embedded/internal.h"

const char *embedded_leader_change_reason(const struct embedded_store *s)
{
	return s->raft.change_reason == NULL ? "start" : s->raft.change_reason;
}

static const struct raft_progress *seat_follower(const struct embedded_store *s,
						 const struct raft_member *member)
{
	for (uint32_t i = 0; i < s->raft.follower_count; i++)
		if (id_equal(s->raft.followers[i].voter, member->voter))
			return &s->raft.followers[i];
	return NULL;
}

/* A new leader gives everybody the time of its beginning. */
static bool has_responded(const struct embedded_store *s, const struct raft_progress *follower)
{
	return follower != NULL && follower->last_contact_us > s->raft.leader_since_us;
}

/* Only the leader hears the others, and only since it leads; elsewhere the views say. */
static bool is_up(const struct embedded_store *s, const struct raft_member *member)
{
	const struct raft_progress *follower = seat_follower(s, member);
	const struct known_node *known;

	if (id_equal(member->voter, s->wal.voter))
		return true;
	if (raft_is_leader(&s->raft))
		return has_responded(s, follower) &&
		       follower->last_contact_us + s->raft.cfg.election_max_us > s->now_us;
	known = known_nodes_find_const(&s->known_nodes, member->node);
	return known != NULL && known_node_is_alive(known);
}

static bool has_standby(const struct embedded_store *s)
{
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct raft_progress *follower = seat_follower(s, member);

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

enum store_state embedded_state(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;
	uint64_t timeout_us = 3 * r->cfg.election_max_us;

	if (s->fault != OK || s->disk_full)
		return STORE_FAULT;
	if (r->voters.count == 0)
		return STORE_EMPTY;
	if (s->lead_told && !id_is_none(s->lead.leader.node_id))
		return has_standby(s) ? STORE_COUPLED : STORE_UNCOUPLED;
	if (id_is_none(r->leader) && s->old_lost_us != 0 &&
	    s->old_lost_us + timeout_us <= s->now_us)
		return STORE_NO_QUORUM;
	return STORE_NO_DIRECTOR;
}

const char *embedded_fault_tolerance(const struct embedded_store *s, char out[128])
{
	uint32_t voters = voters_voting_count(&s->raft.voters), up = 0, quorum;

	if (voters == 0) {
		snprintf(out, 128, "no store here");
		return out;
	}
	if (s->wal.rival.number > 0) {
		snprintf(out, 128,
			 "two generations met, nothing is assigned: look at `witan store`, then "
			 "retire one");
		return out;
	}
	quorum = voters_quorum(&s->raft.voters);
	for (uint32_t i = 0; i < s->raft.voters.count; i++)
		up += s->raft.voters.members[i].votes && is_up(s, &s->raft.voters.members[i]);
	if (up < quorum)
		snprintf(out, 128, "no quorum: nothing is committed");
	else if (voters == 1)
		snprintf(out, 128, "one voter: its loss stops everything");
	else if (up > quorum)
		snprintf(out, 128, "tolerates the loss of any %" PRIu32, up - quorum);
	else if (voters == 2 && up == 2)
		snprintf(out, 128,
			 "the loss of either stops commits until confirm-loss; nothing "
			 "acknowledged can be lost");
	else
		snprintf(out, 128, "the loss of one more stops commits");
	return out;
}

const char *const store_listing_columns[] = {
	"STATE",   "DIRECTOR", "DIRECTOR NAME", "EPOCH",    "SINCE",  "HOW",    "FROM",
	"TOOK MS", "HELD",     "SURVIVES",      "STORE",    "MEMBER", "NAME",   "ROLE",
	"VOTES",   "MATCH",    "BEHIND",        "HEARD_MS", "+VOTER", "+LEVEL", NULL,
};

static const char *role_name(const struct embedded_store *s, const struct raft_member *member)
{
	if (id_equal(member->node, s->raft.leader_node))
		return member->scheduler ? "director" : "witness, leads";
	if (!member->scheduler)
		return member->votes ? "witness" : "witness, learns";
	return member->votes ? "standby" : "standby, learns";
}

static void put_text(const char *text, struct listing_builder *listing)
{
	if (text[0])
		listing_text(listing, text);
	else
		listing_nil(listing);
}

/* How the role came to who has it, as the last director wrote. */
static void put_history(const struct role_monitor *role, struct listing_builder *listing)
{
	const struct role_record *row = &role->record;

	if (!role->has_record) {
		for (int n = 0; n < 4; n++)
			listing_nil(listing);
		return;
	}
	listing_text(listing, text_time(row->since_us).s);
	listing_text(listing, role_cause_name(row->cause));
	put_text(row->previous_name, listing);
	listing_u64(listing, row->outage_ms);
}

static void put_common(const struct embedded_store *s, const struct role_monitor *role,
		       struct listing_builder *listing)
{
	struct epoch entry = embedded_identity(s).epoch;
	char held[ROLE_HELD_TEXT_MAX], survives[128];
	const struct known_node *known;

	listing_text(listing, role_state_name(role->state));
	if (s->lead_told && !id_is_none(s->lead.leader.node_id)) {
		known = known_nodes_find_const(&s->known_nodes, s->lead.leader.node_id);
		listing_text(listing, id_text(s->lead.leader.node_id).s);
		put_text(known == NULL ? "" : known->name, listing);
	} else {
		listing_nil(listing);
		listing_nil(listing);
	}
	listing_format(listing, "%" PRIu64 ".%" PRIu64, entry.generation, entry.term);
	put_history(role, listing);
	put_text(role_monitor_is_held_for_other(role) ? role_held_text(&role->held, held) : "",
		 listing);
	listing_text(listing, embedded_fault_tolerance(s, survives));
	listing_text(listing, id_text(embedded_identity(s).store).s);
}

/* How far it is known to have the log: our own, or, when we lead, what it acknowledged. */
static bool known_match_index(const struct embedded_store *s, const struct raft_member *member,
			      uint64_t *match)
{
	const struct raft_progress *follower = seat_follower(s, member);

	if (id_equal(member->voter, s->wal.voter))
		*match = s->raft.synced_index;
	else if (raft_is_leader(&s->raft) && follower != NULL)
		*match = follower->match_index;
	else
		return false;
	return true;
}

static void put_seat(const struct embedded_store *s, const struct raft_member *member,
		     uint64_t now_us, struct listing_builder *listing)
{
	const struct raft_progress *follower = seat_follower(s, member);
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, member->node);
	uint64_t match, commit = s->raft.commit_index;

	listing_text(listing, id_text(member->node).s);
	listing_text(listing, known == NULL ? "" : known->name);
	listing_text(listing, role_name(s, member));
	listing_bool(listing, member->votes);
	if (known_match_index(s, member, &match)) {
		listing_u64(listing, match);
		listing_u64(listing, match < commit ? commit - match : 0);
	} else {
		listing_nil(listing);
		listing_nil(listing);
	}
	if (id_equal(member->voter, s->wal.voter))
		listing_u64(listing, 0);
	else if (raft_is_leader(&s->raft) && has_responded(s, follower) &&
		 now_us >= follower->last_contact_us)
		listing_u64(listing, (now_us - follower->last_contact_us) / 1000);
	else
		listing_nil(listing);
	listing_text(listing, id_text(member->voter).s);
}

/* What it announced, as far as we heard. */
static void put_level(const struct embedded_store *s, uint32_t slot,
		      struct listing_builder *listing)
{
	const struct raft_member *member = &s->raft.voters.members[slot];
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, member->node);

	if (id_equal(member->node, s->cfg.self))
		listing_u64(listing, s->cfg.schema_version);
	else if (known != NULL && known->schema_version != 0)
		listing_u64(listing, known->schema_version);
	else
		listing_nil(listing);
}

void embedded_listing(const struct embedded_store *s, const struct role_monitor *role,
		      uint64_t now_us, struct listing_builder *listing)
{
	if (s->raft.voters.count == 0) {
		put_common(s, role, listing);
		for (int n = 0; n < 9; n++)
			listing_nil(listing);
	}
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		put_common(s, role, listing);
		put_seat(s, &s->raft.voters.members[i], now_us, listing);
		put_level(s, i, listing);
	}
}
