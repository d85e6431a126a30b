/* Request handlers that explain placement, for `witan plan` and `witan why`.
 *
 * They use the same placement code as the scheduling loop, but assign nothing. */
#ifndef SCHED_DIRECTOR_RPC_EXPLAIN_H
#define SCHED_DIRECTOR_RPC_EXPLAIN_H

#include "sched/director/rpc/handler.h"

/* RPC_PLAN: where a job would run if it were next in the queue. */
rpc_handler rpc_handle_plan;

/* RPC_JOB_EXPLAIN: what a job is doing and, if it is queued, why each worker does not take it. */
rpc_handler rpc_handle_job_explain;

#endif
