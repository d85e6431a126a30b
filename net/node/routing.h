/* The node's knowledge of where the director is, combined from the store, the worker and gossip.
 * It supplies the RPC router (net/rpc/router.h) with the peers to forward to. */
#pragma once

#include "net/node/internal.h"

/* The director as far as this node knows, or none. */
struct id routing_director_id(const struct node *n);
/* Likewise, with its address. The id is none if the address is unknown. */
struct peer routing_director_peer(const struct node *n);
/* The highest epoch that the store or the worker has seen. */
struct epoch routing_epoch(const struct node *n);

/* Route a request by this node's current knowledge of the cluster; see router_route(). */
enum router_target routing_route_request(struct node *n, const struct event *event,
					 const struct rpc_request *request);
/* Likewise for router_hold(). */
void routing_hold_request(struct node *n, const struct event *event,
			  const struct rpc_request *question);
/* Detect a change of director at the end of a turn, and inform the router. */
void routing_turn(struct node *n);
