/* Request handlers for `witan keys`, `witan secure` and `witan node revoke`. */
#ifndef SCHED_DIRECTOR_RPC_KEYS_H
#define SCHED_DIRECTOR_RPC_KEYS_H

#include "sched/director/rpc/handler.h"

rpc_handler rpc_list_keys;
/* Responds once the change has begun. Repeating a request while it is in progress is harmless. */
rpc_handler rpc_handle_keys_change;

#endif
