/* A scheduler's side of RPC_CREDENTIALS: it gives a node what that node's role may have.
 *
 * A node with a certificate, even an expired one, is answered by any scheduler and without the
 * store, because a quorum may depend on that node. The request is never forwarded: the link
 * authenticates the caller's key, and keeps the response from all other nodes. */
#pragma once

#include "net/node/internal.h"

/* Handle RPC_CREDENTIALS and RPC_CREDENTIALS_NOTICE from other nodes, which bypass the access gate.
 * Returns false for any other request. For `approval`, see access_gate_admit(). */
bool credential_server_handle(struct node *n, const struct event *event,
			      const struct rpc_request *request,
			      const struct rpc_response *approval);
/* Refuse a request to the director, and return true, if it revokes a node that the store's quorum
 * depends on. */
bool credential_server_guard_quorum(const struct node *n, const struct event *event,
				    const struct rpc_request *request);
