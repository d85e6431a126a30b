/* Request handler for `witan director switch-over`.
 *
 * It chooses and checks the target; sched/director/control/role/failover.h moves the role. */
#ifndef SCHED_DIRECTOR_RPC_SWITCHOVER_H
#define SCHED_DIRECTOR_RPC_SWITCHOVER_H

#include "sched/director/rpc/handler.h"

/* RPC_SWITCH_OVER, from an operator or from a scheduler that is configured as preferred. */
rpc_handler rpc_handle_switchover;

#endif
