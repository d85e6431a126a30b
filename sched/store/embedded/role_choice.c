/* Automatic roles. Such a node starts as a scheduler, so that it can found the store. If the leader
 * finds it without a replica, it stays a scheduler only while fewer than `voters` schedulers are up.
 * Otherwise it records that it is a worker, and restarts as one. So that the others see one
 * join, it stays out of the scheduler view until it has a replica, and does not leave the view `all`
 * for the restart.
 *
 * A node that has taken a replica stays a scheduler, so a race can leave one too many. That one is
 * an ordinary learner. */
#include "sched/store/embedded/role_choice.h"

#include "sched/store/embedded/internal.h"

static bool is_member(const struct embedded_store *s, const struct known_node *known)
{
	return voters_find_node(&s->raft.voters, known->node) != VOTERS_NONE;
}

enum raft_role_offer role_choice_offer(const struct embedded_store *s,
				       const struct known_node *known)
{
	uint32_t schedulers = embedded_is_scheduler(s) ? 1 : 0;
	uint32_t ahead = 0; /* candidates that come before this one */

	if (!known_node_is_scheduler(known) || is_member(s, known))
		return OFFER_SCHEDULER;
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *other = &s->known_nodes.nodes[i];

		if (!known_node_is_scheduler(other) || !known_node_is_alive(other) ||
		    id_equal(other->node, s->cfg.self))
			continue;
		if (is_member(s, other))
			schedulers++;
		else if (id_cmp(other->node, known->node) < 0)
			ahead++;
	}
	if (schedulers >= s->cfg.target_voters)
		return OFFER_WORKER;
	return schedulers + ahead < s->cfg.target_voters ? OFFER_SCHEDULER : OFFER_UNDECIDED;
}

bool role_choice_declines(struct embedded_store *s, const struct raft_message *msg,
			  struct outbox *outbox)
{
	const bool has_accepted = embedded_has_proposal(s) && id_equal(msg->store, s->wal.store);

	if (!s->cfg.automatic_role || !embedded_is_scheduler(s) ||
	    msg->hello.offer == OFFER_SCHEDULER)
		return false;
	if (!embedded_is_empty(s) && !has_accepted)
		return false;
	if (msg->hello.offer == OFFER_WORKER) {
		const struct id_text store = id_text(msg->store);

		/* The marker replaces the acceptance, which bootstrap_turn drops in the next boot. */
		s->role_choice.write_token = embedded_new_disk_token(s);
		outbox_put(outbox, WORKER_MARKER_FILE, bytes_str(store.s),
			   s->role_choice.write_token);
	}
	return true;
}

/* After a full disk, the leader's next hello repeats the attempt. */
void role_choice_handle_write(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	s->role_choice.write_token = 0;
	s->role_choice.is_worker = err == OK;
	if (err == OK)
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "the cluster has enough schedulers; restarting as a worker");
}

bool role_choice_is_changing(const struct embedded_store *s)
{
	return s->role_choice.write_token != 0 || s->role_choice.is_worker;
}

bool embedded_is_role_undecided(const struct embedded_store *s)
{
	return s->cfg.automatic_role && embedded_is_scheduler(s) &&
	       (embedded_is_empty(s) || embedded_is_blank(s));
}

bool embedded_has_become_worker(const struct embedded_store *s)
{
	return s->role_choice.is_worker;
}
