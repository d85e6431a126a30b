/* Counts the schedulers that serve or are about to, and offers a new agent what is still needed. */
#include "sched/store/embedded/role_offers.h"

#include "sched/store/embedded/absence.h"
#include "sched/store/embedded/internal.h"

/* For a node to take its new role. After that the next one is asked. */
#define PROMOTION_TIMEOUT_US 10000000u
#define DEMOTION_TIMEOUT_US  600000000u /* it first hands over its files */

bool embedded_has_member(const struct embedded_store *s, struct id node)
{
	return voters_find_node(&s->raft.voters, node) != VOTERS_NONE;
}

bool role_change_is_awaited(const struct embedded_store *s, const struct known_node *known)
{
	const bool is_demoted =
		known_node_is_scheduler(known) && embedded_has_member(s, known->node);
	const uint64_t timeout_us = is_demoted ? DEMOTION_TIMEOUT_US : PROMOTION_TIMEOUT_US;

	return known->role.asked_us != 0 && !known->role.has_refused &&
	       s->now_us < known->role.asked_us + timeout_us;
}

bool scheduler_is_arriving(const struct embedded_store *s, const struct known_node *known)
{
	return known_node_is_scheduler(known) && known_node_is_alive(known) &&
	       !id_equal(known->node, s->cfg.self) && !embedded_has_member(s, known->node) &&
	       !known->role.declines && !known->leaving &&
	       (known->role.asked_us == 0 || role_change_is_awaited(s, known));
}

/* A new agent takes the place of a scheduler that is down at once, since that costs no restart. */
static bool is_serving_scheduler(const struct embedded_store *s, const struct known_node *known)
{
	return known_node_is_scheduler(known) && known_node_is_alive(known) &&
	       !id_equal(known->node, s->cfg.self) && embedded_has_member(s, known->node) &&
	       !known->role.declines && !member_is_absent(s, known->node);
}

enum raft_role_offer role_offer_for(struct embedded_store *s, struct known_node *known)
{
	uint32_t schedulers = embedded_is_scheduler(s) && !s->cfg.declines_roles ? 1 : 0;
	uint32_t ahead = 0; /* candidates that come before this one */

	if (!known_node_is_scheduler(known) || embedded_has_member(s, known->node))
		return OFFER_SCHEDULER;
	if (embedded_sees_split_brain(s))
		return OFFER_UNDECIDED;
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *other = &s->known_nodes.nodes[i];

		schedulers += is_serving_scheduler(s, other);
		ahead += scheduler_is_arriving(s, other) && id_cmp(other->node, known->node) < 0;
	}
	if (schedulers >= s->cfg.target_voters)
		return OFFER_WORKER;
	if (schedulers + ahead >= s->cfg.target_voters)
		return OFFER_UNDECIDED;
	if (known->role.asked_us == 0)
		known->role.asked_us = s->now_us;
	return OFFER_SCHEDULER;
}
