/* The rows of a job's attempts. */
#ifndef SCHED_DIRECTOR_RPC_JOB_ATTEMPTS_H
#define SCHED_DIRECTOR_RPC_JOB_ATTEMPTS_H

#include "core/proto/column.h"
#include "sched/director/model/job_index.h"

struct director;

/* Start `listing`, and add the attempts that have ended, then those that run. */
void job_attempts_listing(const struct director *d, const struct rpc_request *request,
			  const struct job_entry *entry, const struct job *job,
			  struct listing_builder *listing);

#endif
