/* The request handler for all changes to users, tokens and sessions. */
#ifndef SCHED_DIRECTOR_RPC_USERS_H
#define SCHED_DIRECTOR_RPC_USERS_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_USER_ADD, _PASSWORD, _ROLE and _REMOVE, RPC_TOKEN_CREATE and _REVOKE, RPC_LOGIN_FINISH and
 * RPC_LOGOUT. Repeating a request that created something succeeds, so clients can retry. */
void rpc_handle_access_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox);

#endif
