/* Prefetches (cli/client/prefetch.h) the start of the output that follow_job() will ask for. It runs
 * the same reader, and discards what that delivers. */
#pragma once

#include "cli/client/prefetch.h"
#include "cli/job/follow/follow.h"
#include "sched/api/job_output.h"

/* For one job. It starts zeroed, and must not move. */
struct output_prefetch {
	struct output_selection selection;
	struct job_output reader;
	struct job_output_request request;
	uint32_t request_count;
	size_t received_size;
};

/* The arguments of the RPC_JOB_WAIT with which follow_job() begins. They are valid as for ARGUMENTS(). */
struct bytes output_prefetch_status_arguments(struct id job);
/* Borrows `status`. If the options follow the job to its end, it must have ended. */
void output_prefetch_start(struct output_prefetch *p, struct prefetch *prefetch,
			   const struct follow_options *options, const struct job_status *status);
void output_prefetch_fini(struct output_prefetch *p);
