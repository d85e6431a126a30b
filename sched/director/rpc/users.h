/* The request handler for all changes to users, tokens and sessions. */
#ifndef SCHED_DIRECTOR_RPC_USERS_H
#define SCHED_DIRECTOR_RPC_USERS_H

#include "sched/director/rpc/handler.h"

/* RPC_USER_ADD, _PASSWORD, _ROLE and _REMOVE, RPC_TOKEN_CREATE and _REVOKE, RPC_LOGIN_FINISH and
 * RPC_LOGOUT. Repeating a request that created something succeeds, so clients can retry. */
rpc_handler rpc_handle_access_change;

#endif
