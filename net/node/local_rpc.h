/* The RPC methods that a node serves itself, without the director or the worker. */
#ifndef NET_NODE_LOCAL_RPC_H
#define NET_NODE_LOCAL_RPC_H

#include "net/node/internal.h"

/* Handle a request that was routed to ROUTER_LOCAL. Some methods respond later. */
void local_rpc_handle(struct node *n, const struct event *event, const struct rpc_request *request,
		      struct outbox *outbox);

#endif
