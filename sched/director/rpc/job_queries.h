/* Request handlers that list, show and wait for jobs. */
#ifndef SCHED_DIRECTOR_RPC_JOB_QUERIES_H
#define SCHED_DIRECTOR_RPC_JOB_QUERIES_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_JOBS: see job_listing.h. */
void rpc_handle_job_list(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

/* RPC_JOB and RPC_JOB_STEPS. */
void rpc_handle_job_show(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

/* RPC_JOB_WAIT: a long poll on the job's status. */
void rpc_handle_job_wait(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

#endif
