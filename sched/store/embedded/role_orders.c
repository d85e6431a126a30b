/* Keeps `voters` schedulers running among nodes with automatic roles, and at most one more.
 *
 * While fewer are present, the leader offers the role to a new agent, or orders a worker to take it.
 * membership.c then gives the new scheduler the absent one's vote, as it would any other. A scheduler
 * that returns becomes the spare, so a rolling restart changes at most one role. Further ones, and
 * those that decline the role, are ordered to become workers.
 *
 * A leader that knows of a split brain orders nothing, because it may be on the side to retire.
 *
 * Nothing here is replicated. An order is a hello that is repeated in every round, and each leader
 * decides afresh. A race can leave a scheduler too many or too few, which later rounds correct. */
#include "sched/store/embedded/role_orders.h"

#include "core/base/minmax.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/role_offers.h"

#define SPARES_MAX 1u
/* How long a promotion waits for workers that do not report their health. */
#define POLL_TIMEOUT_US (4u * HELLO_INTERVAL_US)
#define UPTIME_BITS     24u /* of a rating */

/* Keys are given when a machine joins, and never by an order. */
static bool has_keys_to_schedule(const struct embedded_store *s, const struct known_node *known)
{
	return !trust_has_ca(s->raft.cfg.trust) ||
	       (trust_is_secure(s->raft.cfg.trust) && known->has_scheduler_keys);
}

void role_orders_observe(struct embedded_store *s, struct known_node *known,
			 const struct raft_message *msg)
{
	known->role.is_agent = msg->hello.is_agent && has_keys_to_schedule(s, known);
	known->role.declines = msg->hello.declines;
	known->role.has_refused |= msg->kind == RAFT_HELLO_RESPONSE && msg->hello.is_order;
}

bool embedded_may_call_up(const struct embedded_store *s, struct id node)
{
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, node);

	return known != NULL && known->role.is_agent && !known->role.declines;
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

static enum service_state service_state_of(const struct embedded_store *s, struct id node)
{
	const struct embedded_host *host = &s->cfg.host;

	return host->service_state ? host->service_state(host->context, node) : SERVICE_NORMAL;
}

static void count_schedulers(struct round *round)
{
	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *candidate = &round->candidates[i];
		const struct known_node *known = find_peer(round, candidate);

		if (!candidate->scheduler || candidate->left || candidate->declines)
			continue;
		if (service_state_of(round->s, candidate->node) == SERVICE_AWAITED) {
			round->present++; /* a replacement would end the hold */
		} else if (!embedded_has_member(round->s, candidate->node)) {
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

/* The preferences decide in their order, and the uptime last. */
static uint32_t rate_promotion(const struct round *round,
			       const struct membership_candidate *candidate)
{
	const struct known_node *known = find_peer(round, candidate);
	const enum service_state service = service_state_of(round->s, candidate->node);
	bool has_own_machine = true, has_own_zone = true;

	if (service == SERVICE_DRAINED)
		return 0;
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
	const bool preferences[] = {
		known != NULL && hello_has_recent_response(round->s, known),
		has_own_machine,
		known != NULL && !known->is_unhealthy,
		service == SERVICE_NORMAL,
		!votes(round->s, candidate), /* the restart would interrupt its vote */
		has_own_zone,
	};
	uint32_t rating = 1;

	for (size_t i = 0; i < sizeof(preferences) / sizeof(*preferences); i++)
		rating = rating << 1 | preferences[i];
	return rating << UPTIME_BITS |
	       (uint32_t)min_u64(known != NULL ? known->uptime_s : 0, (1u << UPTIME_BITS) - 1);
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

/* Only a hello tells whether a role is automatic, and how healthy its node is. Returns true once all have
 * answered, or have had the time to. */
static bool poll_workers(const struct round *round, struct outbox *outbox)
{
	struct embedded_store *s = round->s;
	bool have_all_answered = true;

	if (s->role_orders.poll.lapses_us <= s->now_us)
		s->role_orders.poll.deadline_us = s->now_us + POLL_TIMEOUT_US;
	s->role_orders.poll.lapses_us = s->now_us + POLL_TIMEOUT_US;
	for (uint32_t i = 0; i < round->count; i++) {
		const struct membership_candidate *candidate = &round->candidates[i];
		struct known_node *known = find_peer(round, candidate);

		if (known == NULL || !candidate->alive || candidate->scheduler ||
		    !has_keys_to_schedule(s, known))
			continue;
		if (known->schema_version != 0 && (!known->role.is_agent || known->role.declines))
			continue;
		hello_send_query(s, known, outbox);
		have_all_answered &= hello_has_recent_response(s, known);
	}
	return have_all_answered || s->role_orders.poll.deadline_us <= s->now_us;
}

void role_orders_send(struct embedded_store *s, const struct membership_candidate *candidates,
		      uint32_t count, struct outbox *outbox)
{
	struct round round = {.s = s, .candidates = candidates, .count = count};

	if (embedded_sees_split_brain(s))
		return;
	/* A leader that has been paused has not yet stepped down, and takes everybody for absent. */
	if (!membership_has_responsive_quorum(s, &s->raft.voters))
		return;
	count_schedulers(&round);
	if (round.present < s->cfg.target_voters && poll_workers(&round, outbox))
		order_role(&round, OFFER_SCHEDULER, rate_promotion, outbox);
	order_role(&round, OFFER_WORKER, rate_demotion, outbox);
}
