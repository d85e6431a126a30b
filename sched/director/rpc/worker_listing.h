/* The worker listing. */
#ifndef SCHED_DIRECTOR_RPC_WORKER_LISTING_H
#define SCHED_DIRECTOR_RPC_WORKER_LISTING_H

#include "sched/director/rpc/handler.h"

/* RPC_WORKERS, ordered by id. */
rpc_handler rpc_list_workers;

#endif
