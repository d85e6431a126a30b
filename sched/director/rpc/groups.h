/* Request handlers for worker groups. */
#ifndef SCHED_DIRECTOR_RPC_GROUPS_H
#define SCHED_DIRECTOR_RPC_GROUPS_H

#include "sched/director/rpc/handler.h"

/* RPC_GROUP_SET: create a group, or update some of its fields. */
rpc_handler rpc_handle_group_set;

/* RPC_GROUP and RPC_GROUP_REMOVE. */
rpc_handler rpc_handle_group;

#endif
