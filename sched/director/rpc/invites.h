/* Request handlers that create, list and revoke invites. */
#ifndef SCHED_DIRECTOR_RPC_INVITES_H
#define SCHED_DIRECTOR_RPC_INVITES_H

#include "sched/director/control/reply.h"

/* RPC_INVITE_CREATE, RPC_INVITE_REVOKE and RPC_INVITE_REDEEM. All are safe to repeat. */
void rpc_handle_invite_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox);
/* Lists the invites that are neither expired nor revoked. */
void rpc_handle_invite_list(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply, struct outbox *outbox);

#endif
