/* Request handlers that read users and tokens. */
#ifndef SCHED_DIRECTOR_RPC_ACCESS_H
#define SCHED_DIRECTOR_RPC_ACCESS_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

void rpc_handle_user_list(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply, struct outbox *outbox);
void rpc_handle_token_list(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox);
void rpc_handle_login_begin(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply, struct outbox *outbox);
/* RPC_AUTHORIZE: decide a request that a scheduler cannot decide from its own replica. */
void rpc_handle_authorize(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply, struct outbox *outbox);

#endif
