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

	if (!s->standbys.report.notified)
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

void standby_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct standby current[STORE_REPLICAS_MAX];

	if (!embedded_is_serving(s)) {
		s->standbys.report.notified = false;
		return;
	}
	sample_commit_index(s);
	const uint32_t count = collect_standbys(s, current);

	store_report_standbys(&s->standbys.report, current, count,
			      raft_has_quorum_without_self(&s->raft), outbox);
}
