/* Request handlers that list, show and wait for jobs. */
#ifndef SCHED_DIRECTOR_RPC_JOB_QUERIES_H
#define SCHED_DIRECTOR_RPC_JOB_QUERIES_H

#include "sched/director/rpc/handler.h"

/* RPC_JOBS: see job_listing.h. */
rpc_handler rpc_handle_job_list;

/* RPC_JOB and RPC_JOB_STEPS. */
rpc_handler rpc_handle_job_show;

/* RPC_JOB_WAIT: a long poll on the job's status. */
rpc_handler rpc_handle_job_wait;

#endif
