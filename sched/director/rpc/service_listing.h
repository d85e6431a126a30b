/* The service listing. */
#ifndef SCHED_DIRECTOR_RPC_SERVICE_LISTING_H
#define SCHED_DIRECTOR_RPC_SERVICE_LISTING_H

#include "sched/director/rpc/handler.h"

/* RPC_SERVICES, ordered by name. */
rpc_handler rpc_list_services;

#endif
