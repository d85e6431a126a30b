/* Request handler that tells where the result files of an ended job or array are. */
#ifndef SCHED_DIRECTOR_RPC_JOB_RESULTS_H
#define SCHED_DIRECTOR_RPC_JOB_RESULTS_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

void rpc_handle_job_results(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply, struct outbox *outbox);

#endif
