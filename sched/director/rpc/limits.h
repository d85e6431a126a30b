/* Request handlers for owners' limits. */
#ifndef SCHED_DIRECTOR_RPC_LIMITS_H
#define SCHED_DIRECTOR_RPC_LIMITS_H

#include "sched/director/rpc/handlers.h"

rpc_handler rpc_list_limits, rpc_handle_limit_set;

#endif
