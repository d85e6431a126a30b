/* Locates the director, and chooses the nodes to forward requests to. */
#include "net/node/routing.h"

#include <stdio.h>

#include "core/machine/log_event.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/transport/link.h"
#include "sched/shared/api/workers.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/external/external.h"
#include "sched/worker/worker.h"

#define RELAY_CANDIDATES_MAX 16u /* Members examined when choosing a node to forward to. */
#define FAILOVER_WINDOW_US   UINT64_C(3000000) /* A normal failover completes within this time. */

static struct peer member_peer(const struct node *n, struct id id)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], id);

	if (!info)
		return (struct peer){0};
	return (struct peer){.id = id, .addr = info->addr};
}

/* Requests carry tokens and jobs, so in secure mode they never go to a witness that leads. */
static struct peer leader_peer(const struct node *n, struct id id)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	if (trust_is_secure(n->trust) && member && !(member->info->roles & ROLE_SCHEDULER))
		return (struct peer){0};
	return member_peer(n, id);
}

/* The leader according to the local store, unless that is stale. A worker that is no longer a
 * witness receives no further leadership changes. */
static struct id live_store_leader(const struct node *n)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], n->lifecycle.leader);
	bool superseded = n->worker && epoch_cmp(worker_epoch(n->worker), n->lifecycle.epoch) > 0;

	return member != NULL && member_is_live(member) && !superseded ? n->lifecycle.leader
								       : id_none;
}

/* A scheduler trusts its store first, and a worker its session with the director. A relayed link
 * lasts only while the relay follows the node at its end. */
struct id routing_director_id(const struct node *n)
{
	struct peer session_peer;
	bool has_session = n->worker && worker_director(n->worker, &session_peer);

	if (node_is_member_only(n))
		return swim_director(n->views[VIEW_ALL]);
	if (!n->views[VIEW_SCHEDULERS])
		return has_session ? session_peer.id : live_store_leader(n);
	if (!id_is_none(n->lifecycle.leader))
		return n->lifecycle.leader;
	if (links_relayed(n->links).director.link)
		return links_relayed(n->links).director.id;
	return has_session && !id_equal(session_peer.id, n->lifecycle.lost_leader) ? session_peer.id
										   : id_none;
}

struct peer routing_director_peer(const struct node *n)
{
	struct id id = routing_director_id(n);
	struct peer session_peer;

	if (n->worker && worker_director(n->worker, &session_peer) && id_equal(session_peer.id, id))
		return session_peer;
	if (id_is_none(id))
		return (struct peer){0};
	return leader_peer(n, id);
}

/* A worker that is not a store member learns the epoch only from its director. */
struct epoch routing_epoch(const struct node *n)
{
	if (node_is_member_only(n))
		return swim_director_epoch(n->views[VIEW_ALL]);
	if (n->worker && epoch_cmp(worker_epoch(n->worker), n->lifecycle.epoch) > 0)
		return worker_epoch(n->worker);
	return n->lifecycle.epoch;
}

/* Waits until gossip has brought the director's name. */
static void report_director(struct node *n, struct id director)
{
	struct event event = node_make_event(n, EVENT_WAKE);
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], director);
	unsigned long long epoch = routing_epoch(n).term;

	if (info == NULL)
		return;
	n->lifecycle.reported_director = director;
	event_history_add(&n->history, &event, "director", info, "epoch=%llu", epoch);
	/* A worker and the director itself log this on their own. */
	if (!n->worker && !id_equal(director, n->identity->id))
		outbox_log_event(n->outbox, LOG_LEVEL_INFO, LOG_EVENT_DIRECTOR,
				 log_subject_of(info), "director is %s: epoch=%llu", info->name,
				 epoch);
}

void routing_turn(struct node *n)
{
	const struct id current = routing_director_id(n), last = n->lifecycle.last_director;

	if (!node_is_member_only(n))
		swim_set_director(n->views[VIEW_ALL], current, routing_epoch(n));
	if (id_is_none(current))
		return;
	if (!id_is_none(last) && !id_equal(current, last))
		router_director_replaced(n->router, last, n->now_us);
	n->lifecycle.last_director = current;
	if (!id_equal(current, n->lifecycle.reported_director))
		report_director(n, current);
}

/* A member-only node has no session that redials the director, and its requests may be far apart.
 * So it avoids the director until a link is up again. */
static bool is_avoided(const struct node *n, struct id peer)
{
	if (node_is_member_only(n) && id_equal(peer, routing_director_id(n)) &&
	    !links_is_connected(n->links, peer))
		return router_last_link_failed(n->router, peer);
	return router_is_unreachable(n->router, peer, n->now_us);
}

/* Choose a member with `roles` to forward to. Skips `excluded`, the lost leader and nodes that were
 * recently unreachable. */
static struct peer pick_other_member(struct node *n, struct id excluded, uint8_t roles)
{
	struct id candidate = n->identity->id;

	for (uint32_t i = 0; i < RELAY_CANDIDATES_MAX &&
			     swim_next_member(n->views[VIEW_ALL], candidate, roles, &candidate);
	     i++)
		if (!id_equal(candidate, excluded) &&
		    !id_equal(candidate, n->lifecycle.lost_leader) && !is_avoided(n, candidate))
			return member_peer(n, candidate);
	return (struct peer){0};
}

/* The last resort. A relay sees the request and can forge the response, so secure mode never uses
 * a worker. */
static struct peer pick_any_member(struct node *n, struct id excluded)
{
	return pick_other_member(n, excluded, trust_is_secure(n->trust) ? ROLE_SCHEDULER : 0);
}

/* Choose a node that may know the director when we do not. A scheduler does not relay during a
 * failover: no node knows more, and the relay might wait on the dead director, so the caller
 * retries instead. After that window, we may be the only node cut off from the director. */
static struct peer pick_relay(struct node *n, const struct event *event, struct peer scheduler)
{
	if (n->views[VIEW_SCHEDULERS] &&
	    n->now_us < n->lifecycle.leaderless_since_us + FAILOVER_WINDOW_US)
		return (struct peer){0};
	return id_is_none(scheduler.id) ? pick_any_member(n, event->frame.peer.id) : scheduler;
}

/* Prefer the director, because only the leader knows the state of every replica. */
static struct peer pick_scheduler(struct node *n, const struct event *event)
{
	const struct peer director = routing_director_peer(n);

	if (!id_is_none(director.id) && !id_equal(director.id, event->frame.peer.id) &&
	    !is_avoided(n, director.id))
		return director;
	const struct peer other = pick_other_member(n, event->frame.peer.id, ROLE_SCHEDULER);

	if (!node_is_member_only(n) || id_is_none(director.id))
		return other;
	if (id_is_none(other.id))
		return director;
	/* Dial in the background, so that no client waits to learn whether the cut has healed. */
	router_probe(n->router, &director, PURPOSE_RPC, n->effects);
	return other;
}

/* Choose a member that may reach `target` when we cannot. Prefer the director, which has a link to
 * every working worker. */
static struct peer pick_named_relay(struct node *n, struct id target)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], target);
	struct peer relay = leader_peer(n, routing_director_id(n));

	if (!member || !member_is_live(member))
		return (struct peer){0};
	if (id_is_none(relay.id) || id_equal(relay.id, target) ||
	    id_equal(relay.id, n->identity->id) ||
	    router_is_unreachable(n->router, relay.id, n->now_us))
		relay = pick_other_member(n, target, ROLE_SCHEDULER);
	return id_is_none(relay.id) ? pick_any_member(n, target) : relay;
}

/* The error for a request that needs the director, or NULL if this node knows no specific cause. */
static const char *no_director_reason(const struct node *n)
{
	if (!n->director)
		return NULL;
	if (n->external)
		return external_problem(n->external);
	if (n->lifecycle.role.no_quorum_text[0] != '\0')
		return n->lifecycle.role.no_quorum_text;
	return NULL;
}

static bool is_absent(const struct node *n, struct id id)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	return !id_equal(id, n->identity->id) && (!member || !member_is_live(member));
}

static struct router_view current_view(struct node *n, const struct event *event,
				       const struct rpc_request *request)
{
	struct router_view view = {
		.is_director = n->lifecycle.is_director,
		.is_worker = n->worker != NULL,
		.is_scheduler = n->views[VIEW_SCHEDULERS] != NULL,
		.self = n->identity->id,
		.director = routing_director_peer(n),
		.no_director_reason = no_director_reason(n),
	};

	if (!n->lifecycle.is_director && rpc_method_route(request->method) != ROUTE_LOCAL) {
		view.scheduler = pick_scheduler(n, event);
		/* A member has no relayed link, so a standby forwards for it across a cut. */
		if (node_is_member_only(n))
			view.director = view.scheduler;
		/* Tokens are never relayed through workers. */
		if (!request->has_token || !id_is_none(view.scheduler.id))
			view.relay = pick_relay(n, event, view.scheduler);
	}
	if (!id_is_none(request->node) && !id_equal(request->node, n->identity->id)) {
		view.named_node = member_peer(n, request->node);
		view.named_relay = pick_named_relay(n, request->node);
	}
	/* A scheduler may have a copy of an absent worker's output. */
	if (!view.is_scheduler && event->frame.purpose == PURPOSE_LOCAL &&
	    request->method == RPC_OUTPUT && is_absent(n, request->node) &&
	    !id_is_none(view.scheduler.id))
		view.named_node = view.scheduler;
	/* Only a scheduler can tell whether a login node's user may ask a node, even this one. */
	if (!view.is_scheduler && event->frame.purpose == PURPOSE_LOCAL &&
	    request->local_role == ACCESS_OPERATOR &&
	    rpc_method_route(request->method) == ROUTE_NODE &&
	    !rpc_method_allows_peer(request->method, PEER_WORKER)) {
		view.self = id_none;
		view.named_node = view.scheduler;
		view.named_relay = (struct peer){0};
	}
	return view;
}

void routing_hold_request(struct node *n, const struct event *event,
			  const struct rpc_request *question)
{
	const struct router_view view = current_view(n, event, question);

	router_hold(n->router, event, question, &view, n->effects);
}

/* Answer `witan node remove` for a standby whose stop has cost this node its quorum. */
static bool answer_pending_removal(struct node *n, const struct event *event,
				   const struct rpc_request *request)
{
	const struct worker_admin_response response = {.removal_is_pending = true};
	struct worker_admin_request args;

	/* Only a director verifies a relayed token. */
	if (request->method != RPC_WORKER_ADMIN || request->has_token || !n->embedded ||
	    worker_admin_request_decode(request->arguments, &args) != OK ||
	    args.action != WORKER_ACTION_REMOVE ||
	    !embedded_remove_stopped(n->embedded, args.node, n->effects))
		return false;
	router_respond(event, EXIT_OK,
		       OUTBOX_ENCODE(n->effects, worker_admin_response_encode, &response), NULL,
		       n->effects);
	return true;
}

/* A frozen node keeps its connections, so each read of an array's elements would wait for its own
 * timeout. Readers repeat a refused read for as long as they want to wait. */
static bool refuse_read_from_absent_node(struct node *n, const struct event *event,
					 const struct rpc_request *request,
					 const struct router_view *view)
{
	char error[NAME_MAX_LEN + 16];

	if (request->method != RPC_OUTPUT || !id_equal(view->named_node.id, request->node))
		return false;
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], request->node);

	if (!info || !is_absent(n, request->node))
		return false;
	snprintf(error, sizeof(error), "%s is down", info->name);
	router_respond_error(event, EXIT_UNAVAILABLE, error, n->effects);
	return true;
}

enum router_target routing_route_request(struct node *n, const struct event *event,
					 const struct rpc_request *request)
{
	if (answer_pending_removal(n, event, request))
		return ROUTER_HANDLED;
	const struct router_view view = current_view(n, event, request);

	if (refuse_read_from_absent_node(n, event, request, &view))
		return ROUTER_HANDLED;
	return router_route(n->router, event, request, &view, n->effects);
}
