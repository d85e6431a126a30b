/* Request handler for the audit log. */
#ifndef SCHED_DIRECTOR_RPC_AUDIT_LOG_H
#define SCHED_DIRECTOR_RPC_AUDIT_LOG_H

#include "sched/director/rpc/handler.h"

/* RPC_AUDIT. */
rpc_handler rpc_handle_audit;

#endif
