/* Request handlers for `witan keys`, `witan secure` and `witan node revoke`. */
#ifndef SCHED_DIRECTOR_RPC_KEYS_H
#define SCHED_DIRECTOR_RPC_KEYS_H

#include "sched/director/control/reply.h"

void rpc_list_keys(struct director *d, const struct rpc_request *request,
		   const struct reply_target *reply, struct outbox *outbox);
/* Responds once the change has begun. Repeating a request while it is in progress is harmless. */
void rpc_handle_keys_change(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply, struct outbox *outbox);

#endif
