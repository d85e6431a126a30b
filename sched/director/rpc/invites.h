/* Request handlers that create, list and revoke invites. */
#ifndef SCHED_DIRECTOR_RPC_INVITES_H
#define SCHED_DIRECTOR_RPC_INVITES_H

#include "sched/director/rpc/handler.h"

/* RPC_INVITE_CREATE, RPC_INVITE_REVOKE and RPC_INVITE_REDEEM. All are safe to repeat. */
rpc_handler rpc_handle_invite_change;
/* Lists the invites that are neither expired nor revoked. */
rpc_handler rpc_handle_invite_list;

#endif
