/* The RPC methods that a node serves itself, without the director or the worker. */
#pragma once

#include "net/node/internal.h"

/* Handle a request that was routed to ROUTER_LOCAL. Some methods respond later. */
void local_rpc_handle(struct node *n, const struct event *event, const struct rpc_request *request);
