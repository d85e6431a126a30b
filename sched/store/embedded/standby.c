/* Standby tracking on the director.
 *
 * Under load a follower may never have every committed entry, because some are always in flight. It
 * therefore counts as caught up if it has reached the commit index of one to two minimum election
 * timeouts ago. */
#include "sched/store/embedded/standby.h"

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

static void sample_commit_index(struct embedded_store *s)
{
	const struct raft *r = &s->raft;

	if (!s->standbys.notified)
		/* A standby needs at least the first entry of this term. */
		s->standbys.commit_samples[0] = s->standbys.commit_samples[1] = r->term_start_index;
	else if (s->standbys.sampled_us + raft_election_min_us(r) > s->now_us)
		return;
	s->standbys.sampled_us = s->now_us;
	s->standbys.commit_samples[1] = s->standbys.commit_samples[0];
	if (r->commit_index > s->standbys.commit_samples[0])
		s->standbys.commit_samples[0] = r->commit_index;
}

bool standby_is_caught_up(const struct embedded_store *s, const struct raft_progress *follower)
{
	must(raft_is_leader(&s->raft));
	return !follower->timing.unhealthy &&
	       follower->match_index >= s->standbys.commit_samples[1] &&
	       follower->match_index >= s->raft.term_start_index;
}

static uint32_t collect_standbys(struct embedded_store *s, struct standby out[STORE_REPLICAS_MAX])
{
	const struct raft *r = &s->raft;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->voters.count; i++) {
		const struct raft_member *member = &r->voters.members[i];
		const struct raft_progress *follower = raft_find_progress(&s->raft, member->voter);

		if (!member->scheduler || follower == NULL)
			continue;
		out[count++] = (struct standby){
			.node = member->node,
			.is_voter = member->votes && !member->outgoing,
			.reachable =
				follower->last_contact_us + raft_election_min_us(r) > s->now_us,
			.caught_up = standby_is_caught_up(s, follower),
		};
	}
	return count;
}

static bool same_standby(const struct standby *a, const struct standby *b)
{
	return id_equal(a->node, b->node) && a->is_voter == b->is_voter &&
	       a->reachable == b->reachable && a->caught_up == b->caught_up;
}

void standby_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct standby current[STORE_REPLICAS_MAX];
	struct notification notification = {.kind = NOTIFY_STANDBYS};
	bool changed = !s->standbys.notified;
	uint32_t count;
	bool quorum;

	if (!embedded_is_serving(s)) {
		s->standbys.notified = false;
		return;
	}
	sample_commit_index(s);
	count = collect_standbys(s, current);
	quorum = raft_has_quorum_without_self(&s->raft);
	changed = changed || count != s->standbys.count || quorum != s->standbys.has_quorum;
	for (uint32_t i = 0; i < count && !changed; i++)
		changed = !same_standby(&current[i], &s->standbys.list[i]);
	if (!changed)
		return;
	for (uint32_t i = 0; i < count; i++)
		s->standbys.list[i] = current[i];
	s->standbys.count = count;
	s->standbys.has_quorum = quorum;
	s->standbys.notified = true;
	notification.standbys.has_quorum = quorum;
	notification.standbys.list = s->standbys.list;
	notification.standbys.count = count;
	outbox_notify(outbox, &notification);
}
