/* Request handlers that administer workers. */
#ifndef SCHED_DIRECTOR_RPC_WORKERS_H
#define SCHED_DIRECTOR_RPC_WORKERS_H

#include "sched/director/rpc/handler.h"

/* RPC_WORKER_ADMIN: see enum worker_action. */
rpc_handler rpc_handle_worker_admin;
/* List the ended jobs that saved result files on a worker. */
rpc_handler rpc_handle_worker_results;

/* A worker record has committed: respond to the client that requested the change, if any. */
void rpc_workers_committed(struct director *d, const struct commit_action *action,
			   struct outbox *outbox);

#endif
