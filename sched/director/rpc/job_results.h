/* Request handler that tells where the result files of an ended job or array are. */
#ifndef SCHED_DIRECTOR_RPC_JOB_RESULTS_H
#define SCHED_DIRECTOR_RPC_JOB_RESULTS_H

#include "sched/director/rpc/handler.h"

rpc_handler rpc_handle_job_results;

#endif
