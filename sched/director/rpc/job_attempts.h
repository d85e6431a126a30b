/* The rows of a job's attempts. */
#pragma once

#include "core/proto/column.h"
#include "sched/director/model/job_index.h"

struct director;

/* Start `listing`, and add the attempts that have ended, then those that run. */
void job_attempts_listing(const struct director *d, const struct rpc_request *request,
			  const struct job_entry *entry, const struct job *job,
			  struct listing_builder *listing);
