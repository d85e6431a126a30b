/* Request handlers for services: stored job files that are run by name.
 *
 * A job file is validated when it is stored, and again with the actual parameters when it runs. */
#ifndef SCHED_DIRECTOR_RPC_SERVICES_H
#define SCHED_DIRECTOR_RPC_SERVICES_H

#include "sched/director/rpc/handler.h"

/* RPC_SERVICE_PUT and RPC_SERVICE_REMOVE. */
rpc_handler rpc_handle_service_change;

/* RPC_SERVICE: responds with the stored record. */
rpc_handler rpc_handle_service_show;

/* RPC_SERVICE_SUBMIT: run a service. */
rpc_handler rpc_handle_service_submit;

#endif
