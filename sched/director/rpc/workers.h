/* Request handlers that administer workers. */
#ifndef SCHED_DIRECTOR_RPC_WORKERS_H
#define SCHED_DIRECTOR_RPC_WORKERS_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_WORKER_ADMIN: see enum worker_action. */
void rpc_handle_worker_admin(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply, struct outbox *outbox);
/* List the ended jobs that saved result files on a worker. */
void rpc_handle_worker_results(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply, struct outbox *outbox);

/* A worker record has committed: respond to the client that requested the change, if any. */
void rpc_workers_committed(struct director *d, const struct commit_action *action,
			   struct outbox *outbox);

#endif
