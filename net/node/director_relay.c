/* The choice between a direct and a relayed link to the director. */
#include "net/node/director_relay.h"

#include <stdio.h>

#include "core/machine/log_event.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/transport/link.h"
#include "sched/worker/worker.h"

#define ROUND_US UINT64_C(1000000) /* longer than a normal failover */
/* A large cluster takes longer to attach to a new director, and must not add to its load. */
#define ROUND_PER_MEMBER_US UINT64_C(500)
#define FAST_ROUNDS         16u /* then the search slows down */
#define SLOW_FACTOR         4u
#define DIRECT_DIAL_US      UINT64_C(5000000)
#define SCHEDULERS_MAX      16u /* examined in one round */

static_assert(3 * DIRECT_DIAL_US < RELAY_IDLE_MS * UINT64_C(1000), "keepalives may be late");

static struct peer scheduler_peer(const struct node *n, struct id id)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	if (!member || !(member->info->roles & ROLE_SCHEDULER) || id_equal(id, n->identity->id))
		return (struct peer){0};
	return (struct peer){.id = id, .addr = member->info->addr};
}

void director_relay_handle_link(struct node *n, const struct event *event)
{
	const struct peer peer = {.id = event->link.peer.id};
	struct peer session;
	const bool is_lost_director = n->director
					      ? id_equal(peer.id, n->lifecycle.lost_leader)
					      : n->worker && worker_director(n->worker, &session) &&
							session.link == event->link.peer.link;

	/* Each side may have dialled. Do not wait for the second link to time out as well. */
	if (is_lost_director && event->link.purpose == PURPOSE_RPC && !event->link.up &&
	    !event->link.broken && id_is_none(n->director_relay.logged_relay) &&
	    !links_relayed(n->links).director.link && links_is_connected(n->links, peer.id))
		outbox_close_link(n->effects, &peer, PURPOSE_RPC);
	if (event->link.purpose == PURPOSE_RPC &&
	    id_equal(event->link.peer.id, n->lifecycle.leader))
		n->director_relay.disconnected_leader =
			event->link.up ? id_none : n->lifecycle.leader;
}

/* An external store names the leader even to a scheduler that cannot reach it. */
static bool lacks_director(const struct node *n)
{
	const struct id leader = n->lifecycle.leader;
	struct peer session;

	if (!n->director)
		return n->worker && !worker_director(n->worker, &session);
	return id_is_none(leader) || (id_equal(leader, n->director_relay.disconnected_leader) &&
				      !links_is_connected(n->links, leader));
}

static uint64_t round_interval_us(const struct node *n)
{
	const uint64_t lease_share_us = n->policy.current.lease_s * UINT64_C(1000000) / 8;
	const uint64_t interval_us = (lease_share_us < ROUND_US ? lease_share_us : ROUND_US) +
				     swim_size(n->views[VIEW_ALL]) * ROUND_PER_MEMBER_US;

	return n->director_relay.rounds < FAST_ROUNDS ? interval_us : interval_us * SLOW_FACTOR;
}

/* TCP notices a dead path only when it has something to send. A worker's attach requests and lease
 * requests see to that; a standby sends probes. */
static void search(struct node *n)
{
	struct director_relay *r = &n->director_relay;
	struct id id = r->last_asked, first = id_none, relay = id_none;
	bool any_unreachable = false;

	for (uint32_t i = 0;
	     i < SCHEDULERS_MAX && swim_next_member(n->views[VIEW_ALL], id, ROLE_SCHEDULER, &id) &&
	     !id_equal(id, first);
	     i++) {
		const struct peer scheduler = scheduler_peer(n, id);

		if (i == 0)
			first = id;
		if (n->director)
			router_probe(n->router, &scheduler, PURPOSE_RPC, n->effects);
		if (!links_is_connected(n->links, id))
			any_unreachable = true;
		else if (id_is_none(relay))
			relay = id;
	}
	if (!any_unreachable || id_is_none(relay) || links_relayed(n->links).director.link)
		return;
	const struct peer scheduler = scheduler_peer(n, relay);

	r->last_asked = relay;
	links_dial_relay(n->links, n->now_us, &scheduler, n->outbox);
}

static void search_turn(struct node *n, bool worker_waits)
{
	struct director_relay *r = &n->director_relay;

	if (worker_waits || !lacks_director(n)) {
		r->next_round_us = 0;
		r->rounds = 0;
	} else if (r->next_round_us == 0) {
		r->last_asked = n->identity->id; /* spreads the nodes over the schedulers */
		r->next_round_us = n->now_us + round_interval_us(n);
	} else if (n->now_us >= r->next_round_us) {
		search(n);
		/* A standby's probes must stay frequent, because its health depends on them. */
		r->rounds += !n->director;
		r->next_round_us = n->now_us + round_interval_us(n);
	}
}

struct name {
	char s[NAME_MAX_LEN + 1];
};

static struct name member_name(const struct node *n, struct id id)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], id);
	struct name name;

	snprintf(name.s, sizeof(name.s), "%s", info ? info->name : "-");
	return name;
}

static void relayed_link_turn(struct node *n)
{
	struct director_relay *r = &n->director_relay;
	const struct relayed_link link = links_relayed(n->links);

	if (!id_equal(link.relay, r->logged_relay)) {
		if (id_is_none(link.relay))
			outbox_log_event(n->effects, LOG_LEVEL_INFO, LOG_EVENT_OTHER,
					 log_subject_named(r->logged_relay,
							   member_name(n, r->logged_relay).s),
					 "relayed connection to the director ended: relay=%s",
					 member_name(n, r->logged_relay).s);
		else
			outbox_log_event(
				n->effects, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
				log_subject_named(link.director.id,
						  member_name(n, link.director.id).s),
				"cannot reach the director directly, another scheduler relays: "
				"director=%s addr=%s relay=%s",
				member_name(n, link.director.id).s, addr_text(link.director.addr).s,
				member_name(n, link.relay).s);
		r->logged_relay = link.relay;
		r->next_direct_dial_us = n->now_us + DIRECT_DIAL_US;
	}
	if (!id_is_none(link.relay) && n->now_us >= r->next_direct_dial_us) {
		/* The keepalive. It also reveals a dead relay to a node with nothing to send. */
		router_probe(n->router, &link.director, PURPOSE_RPC, n->effects);
		links_dial_direct(n->links, n->now_us, &link.director, n->outbox);
		r->next_direct_dial_us = n->now_us + DIRECT_DIAL_US;
	}
}

void director_relay_turn(struct node *n, bool worker_waits)
{
	if (n->director) {
		const struct peer director = scheduler_peer(n, n->lifecycle.leader);

		links_offer_relay(n->links, &director, n->outbox);
	}
	search_turn(n, worker_waits);
	relayed_link_turn(n);
}

uint64_t director_relay_deadline_us(const struct node *n)
{
	const struct director_relay *r = &n->director_relay;
	const uint64_t round_us = r->next_round_us ? r->next_round_us : UINT64_MAX;

	return !id_is_none(r->logged_relay) && r->next_direct_dial_us < round_us
		       ? r->next_direct_dial_us
		       : round_us;
}
