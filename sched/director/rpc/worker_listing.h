/* The worker listing. */
#ifndef SCHED_DIRECTOR_RPC_WORKER_LISTING_H
#define SCHED_DIRECTOR_RPC_WORKER_LISTING_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_WORKERS, ordered by id. */
void rpc_list_workers(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);

#endif
