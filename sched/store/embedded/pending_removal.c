/* `witan node remove` on a director that has lost its quorum because all other schedulers stopped.
 *
 * The stopped voters are a majority and may restart without this node, so it must not commit alone.
 * But its term has no other leader, so it may still append an entry, as if it had not stepped down.
 * It appends a joint configuration whose new half is this node alone. Committing that takes a
 * majority of the old voters. If they elect another leader instead, the entry is truncated. */
#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/last_leader.h"

static bool is_stopped_scheduler(const struct embedded_store *s, const char *name)
{
	uint32_t matches = 0;

	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct known_node *known =
			known_nodes_find_const(&s->known_nodes, member->node);

		if (!embedded_member_has_name(s, member, name))
			continue;
		if (!member->scheduler || known == NULL || !known->stopping)
			return false;
		matches++;
	}
	return matches == 1;
}

static void propose_sole_voter(struct embedded_store *s, struct outbox *outbox)
{
	struct voters next = s->raft.voters, joint;

	for (uint32_t i = 0; i < next.count; i++)
		next.members[i].votes = id_equal(next.members[i].voter, s->wal.voter);
	if (!voters_enter_joint(&s->raft.voters, &next, &joint))
		return;
	raft_append_voters_after_step_down(&s->raft, &joint);
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "removal of the stopped voters is pending until a quorum returns");
}

bool embedded_remove_stopped(struct embedded_store *s, const char *name, struct outbox *outbox)
{
	const struct raft *r = &s->raft;

	if (embedded_state(s) == STORE_FAULT || !id_is_none(r->leader) || !raft_is_voter(r) ||
	    !last_leader_is_self(s) || !is_stopped_scheduler(s, name))
		return false;
	if (r->voters_index <= r->commit_index && !voters_is_joint(&r->voters))
		propose_sole_voter(s, outbox);
	return embedded_is_becoming_sole_voter(s) && r->voters_index <= r->synced_index;
}
