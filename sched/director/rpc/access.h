/* Request handlers that read users and tokens. */
#ifndef SCHED_DIRECTOR_RPC_ACCESS_H
#define SCHED_DIRECTOR_RPC_ACCESS_H

#include "sched/director/rpc/handler.h"

rpc_handler rpc_handle_user_list;
rpc_handler rpc_handle_token_list;
rpc_handler rpc_handle_login_begin;
/* RPC_AUTHORIZE: decide a request that a scheduler cannot decide from its own replica. */
rpc_handler rpc_handle_authorize;

#endif
