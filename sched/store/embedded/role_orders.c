/* Keeps `voters` schedulers running among agents, and at most one spare.
 *
 * While fewer are present, the leader offers the role to a new agent, or orders a worker to take it.
 * membership.c then gives the new scheduler the absent one's vote, as it would any other. A scheduler
 * that returns becomes the spare, so a rolling restart changes at most one role. Further ones, and
 * those that decline the role, are ordered to become workers.
 *
 * Nothing here is replicated. An order is a hello that is repeated in every round, and each leader
 * decides afresh. A race can leave a scheduler too many or too few, which later rounds correct. */
#include "sched/store/embedded/role_orders.h"

#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/role_offers.h"

#define SPARES_MAX 1u

void role_orders_observe(struct embedded_store *s, struct known_node *known,
			 const struct raft_message *msg)
{
	known->role.is_agent = msg->hello.is_agent;
	known->role.declines = msg->hello.declines;
	known->role.has_refused |= msg->kind == RAFT_HELLO_RESPONSE && msg->hello.is_order;
	s->role_orders.has_seen_agent |= msg->hello.is_agent;
}

bool role_orders_are_possible(const struct embedded_store *s)
{
	return (s->cfg.automatic_role || s->role_orders.has_seen_agent) &&
	       !trust_has_ca(s->raft.cfg.trust);
}

struct round {
	struct embedded_store *s;
	const struct membership_candidate *candidates;
	uint32_t count;
	uint32_t present;   /* schedulers that stay, and are not absent or are arriving */
	uint32_t caught_up; /* those of them that are up to date */
	bool has_voter;     /* one of the latter votes */
};

static bool votes(const struct embedded_store *s, const struct membership_candidate *candidate)
{
	return voters_has_vote(&s->raft.voters, candidate->voter);
}

static struct known_node *find_peer(const struct round *round,
				    const struct membership_candidate *candidate)
{
	return candidate->self ? NULL : known_nodes_find(&round->s->known_nodes, candidate->node);
}

static void count_schedulers(struct round *round)
{
	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *candidate = &round->candidates[i];
		const struct known_node *known = find_peer(round, candidate);

		if (!candidate->scheduler || candidate->left || candidate->declines)
			continue;
		if (!embedded_has_member(round->s, candidate->node)) {
			round->present += known != NULL && scheduler_is_arriving(round->s, known);
		} else if (!candidate->absent) {
			const bool is_ready = candidate->caught_up && !candidate->stopping;

			round->present++;
			round->caught_up += is_ready;
			round->has_voter |= is_ready && votes(round->s, candidate);
		}
	}
}

/* These rate a node for an order. Higher is better, and 0 is not eligible. */
typedef uint32_t rate_fn(const struct round *round, const struct membership_candidate *candidate);

/* In order of priority: a machine without a scheduler, no vote that the restart would interrupt, and
 * a zone without a scheduler. */
static uint32_t rate_promotion(const struct round *round,
			       const struct membership_candidate *candidate)
{
	bool has_own_machine = true, has_own_zone = true;

	if (candidate->scheduler || candidate->declines || candidate->stopping ||
	    candidate->absent || (candidate->left && !candidate->barred))
		return 0;
	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *other = &round->candidates[i];

		if (!other->scheduler || !other->alive)
			continue;
		has_own_machine &= !membership_same_machine(other, candidate);
		has_own_zone &= !membership_same_zone(other, candidate);
	}
	return 1u + has_own_machine * 4u + !votes(round->s, candidate) * 2u + has_own_zone;
}

/* Only a node that is up to date knows which of its files are needed. */
static uint32_t rate_demotion(const struct round *round,
			      const struct membership_candidate *candidate)
{
	if (!candidate->scheduler || !candidate->caught_up || candidate->stopping)
		return 0;
	if (candidate->declines)
		return round->has_voter ? 2 : 0;
	return !votes(round->s, candidate) &&
	       round->caught_up > round->s->cfg.target_voters + SPARES_MAX;
}

/* The node whose order is open, else the one that was asked least recently, else the best. */
static struct known_node *choose_peer(const struct round *round, rate_fn *rate)
{
	struct known_node *best = NULL;
	uint32_t best_rating = 0;

	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *candidate = &round->candidates[i];
		struct known_node *known = find_peer(round, candidate);

		if (known == NULL || !known->role.is_agent || !candidate->alive)
			continue;
		const uint32_t rating = rate(round, candidate);

		if (rating == 0)
			continue;
		if (role_change_is_awaited(round->s, known))
			return known;
		if (best == NULL || known->role.asked_us < best->role.asked_us ||
		    (known->role.asked_us == best->role.asked_us && rating > best_rating)) {
			best = known;
			best_rating = rating;
		}
	}
	return best;
}

static void order_role(const struct round *round, enum raft_role_offer role, rate_fn *rate,
		       struct outbox *outbox)
{
	struct embedded_store *s = round->s;
	struct known_node *known = choose_peer(round, rate);
	const bool is_open = known != NULL && role_change_is_awaited(s, known);
	const bool is_untried = known != NULL && known->role.asked_us == 0;

	/* The leader's own restart costs an election, so it comes last. */
	if (!is_open && !is_untried && rate(round, &round->candidates[0]) > 0 &&
	    role_choice_obey(s, role, outbox))
		return;
	if (known == NULL)
		return;
	if (!is_open) {
		if (is_untried && role == OFFER_SCHEDULER)
			outbox_log(outbox, LOG_LEVEL_INFO,
				   "promoting a worker: name=%s schedulers=%u wanted=%u",
				   known->name, round->present, s->cfg.target_voters);
		known->role.asked_us = s->now_us;
		known->role.has_refused = false;
	}
	hello_send_order(s, known, role, outbox);
}

/* Only a hello tells an agent from a service. */
static void poll_workers(const struct round *round, struct outbox *outbox)
{
	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *candidate = &round->candidates[i];
		struct known_node *known = find_peer(round, candidate);

		if (known != NULL && candidate->alive && !candidate->scheduler &&
		    known->schema_version == 0)
			hello_send_query(round->s, known, outbox);
	}
}

void role_orders_send(struct embedded_store *s, const struct membership_candidate *candidates,
		      uint32_t count, struct outbox *outbox)
{
	struct round round = {.s = s, .candidates = candidates, .count = count};

	if (!role_orders_are_possible(s))
		return;
	/* A leader that has been paused has not yet stepped down, and takes everybody for absent. */
	if (!membership_has_responsive_quorum(s, &s->raft.voters))
		return;
	count_schedulers(&round);
	if (round.present < s->cfg.target_voters) {
		poll_workers(&round, outbox);
		order_role(&round, OFFER_SCHEDULER, rate_promotion, outbox);
	}
	order_role(&round, OFFER_WORKER, rate_demotion, outbox);
}
