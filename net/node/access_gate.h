/* The gate that every request passes before it is routed. It verifies the token and applies the
 * method table (core/proto/rpc_methods.h).
 *
 * A scheduler decides from its own replica, which works without a quorum. If the replica lacks the
 * token, a login node's user, or the job whose output is requested, it may merely be behind: the router then holds the
 * request while the director answers RPC_AUTHORIZE. User events take the same path, to be audited.
 *
 * A request for the director keeps its token, which the director verifies again. Any other request
 * is decided here in full, and continues with only the principal's uid.
 *
 * In secure mode a local user has a role too, and only a scheduler may speak for any user. A login
 * node may speak for those on its list (sched/shared/auth/login_users.h), as operators. Other peers can
 * call just the methods that the table opens to them. */
#pragma once

#include "net/node/internal.h"
#include "sched/shared/auth/principal.h"

/* Returns true if the updated `request` should be routed. Otherwise it has been answered or is
 * held. `approval` is NULL for a new request, and the director's answer for a released one. */
bool access_gate_admit(struct node *n, const struct event *event, struct rpc_request *request,
		       const struct rpc_response *approval);
/* The caller of an admitted request. A scheduler gives an account its uid in the cluster. */
struct principal access_gate_caller(const struct node *n, const struct rpc_request *request);
