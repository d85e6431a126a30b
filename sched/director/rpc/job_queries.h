/* Request handlers that list, show and wait for jobs.
 *
 * Rows are built cell by cell, in the column order of sched/api/columns.h. */
#ifndef SCHED_DIRECTOR_RPC_JOB_QUERIES_H
#define SCHED_DIRECTOR_RPC_JOB_QUERIES_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_JOBS: active jobs, then ended ones if requested, newest first. If they exceed
 * JOB_LISTING_ROWS_MAX, running jobs come first and a quarter of the rows is reserved for ended
 * jobs. */
void rpc_handle_job_list(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

/* RPC_JOB and RPC_JOB_STEPS. */
void rpc_handle_job_show(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

/* RPC_JOB_WAIT: a long poll on the job's status. */
void rpc_handle_job_wait(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

#endif
