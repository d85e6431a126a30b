/* Recovery of a damaged replica. It may have forgotten votes and acknowledgements, so its voter id
 * is never used again.
 *
 *      damaged --invited by a leader of its store--> quarantined --> empty, joins as a learner
 *
 * Until that invitation the node acts as if it had no replica, but never creates a store. It leaves
 * store/ untouched, because the other replicas may be damaged too. */
#include "sched/store/embedded/damage.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/store/embedded/internal.h"

#define LOG_INTERVAL_US 60000000u

bool damage_is_only_member(const struct embedded_store *s)
{
	const struct voters *set = &s->raft.voters;

	return set->count == 1 && id_equal(set->members[0].voter, s->wal.voter);
}

/* The mark comes first, because the valid prefix may end before the others joined. */
bool damage_has_peers(const struct embedded_store *s)
{
	if (s->wal.mark.file != 0)
		return !s->wal.mark.is_only_member;
	return s->raft.voters.count > 1;
}

const char *embedded_damage(const struct embedded_store *s)
{
	return s->damage.reason;
}

enum err damage_handle(struct embedded_store *s, char error[200])
{
	const bool has_peers = damage_has_peers(s) || !embedded_is_scheduler(s);

	if (s->cfg.on_damage == DAMAGE_REFUSE ||
	    (s->cfg.on_damage == DAMAGE_REJOIN && !has_peers)) {
		text_append(error, 200, "; %s, and run `witan store salvage --check`",
			    has_peers ? "use another replica, or keep store/"
				      : "this may be the only copy: keep store/");
		return ERR_CORRUPT;
	}
	snprintf(s->damage.reason, sizeof(s->damage.reason), "%s", error);
	s->damage.store = s->wal.store;
	s->damage.generation = s->wal.generation.number > s->wal.mark.generation
				       ? s->wal.generation.number
				       : s->wal.mark.generation;
	if (s->cfg.on_damage == DAMAGE_REJOIN)
		quarantine_forget_replica(s);
	return OK;
}

/* A leader of an earlier generation, or of an unrelated store, lacks what this replica held. */
static bool can_replace_replica(const struct embedded_store *s, const struct raft_message *msg)
{
	if (id_equal(msg->store, s->damage.store))
		return generation_of_term(msg->term) >= s->damage.generation;
	return id_is_none(s->damage.store) || embedded_is_retired(s, s->damage.store);
}

bool damage_handle_invitation(struct embedded_store *s, const struct raft_message *msg,
			      struct outbox *outbox)
{
	if (!embedded_is_damaged(s) || msg->kind != RAFT_HELLO || !msg->hello.is_leader)
		return false;
	if (can_replace_replica(s, msg)) {
		embedded_write_founded_marker(s, s->damage.store, outbox);
		quarantine_move_files(s, s->damage.reason, outbox);
		s->damage = (struct damage_state){0};
	}
	return true;
}

void damage_turn(struct embedded_store *s, struct outbox *outbox)
{
	if (damage_deadline_us(s) > s->now_us)
		return;
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "%s; this node will not vote until a director has replaced its replica",
		   s->damage.reason);
	if (!embedded_is_scheduler(s)) {
		s->damage.next_log_us = UINT64_MAX;
		return;
	}
	outbox_log(
		outbox, LOG_LEVEL_WARN,
		"if no director appears, start the other voters; if they have no quorum, stop this "
		"node and run `witan director confirm-loss` on an intact scheduler; if none "
		"is left, stop it and run `witan store salvage --check`");
	s->damage.next_log_us = s->now_us + LOG_INTERVAL_US;
}

uint64_t damage_deadline_us(const struct embedded_store *s)
{
	return embedded_is_damaged(s) ? s->damage.next_log_us : UINT64_MAX;
}
