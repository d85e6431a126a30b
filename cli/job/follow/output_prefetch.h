/* Prefetches (cli/client/prefetch.h) the start of the output that follow_job() will ask for. It runs
 * the same reader, and discards what that delivers.
 *
 * Of a job with steps, it asks for all short steps that have ended at once. A read moves the reader's hold
 * (sched/shared/proto/exec/output_hold.h) past the earlier steps, so only the first to each worker has one. */
#pragma once

#include "cli/client/prefetch.h"
#include "cli/job/follow/follow.h"
#include "sched/shared/api/job_output.h"

#define OUTPUT_PREFETCH_WORKERS_MAX 32u

struct prefetched_step;

/* For one job. It starts zeroed, and must not move. */
struct output_prefetch {
	struct output_selection selection;
	struct job_output reader;
	struct job_output_request request;
	uint32_t request_count;
	size_t received_size;
	struct prefetched_step *steps; /* the last one that was requested without its hold */
	uint64_t steps_size;           /* of the output of all requested steps */
	struct id workers[OUTPUT_PREFETCH_WORKERS_MAX]; /* that have the hold */
	uint32_t worker_count;
};

/* The arguments of the RPC_JOB_WAIT with which follow_job() begins. They are valid as for ARGUMENTS(). */
struct bytes output_prefetch_status_arguments(struct id job);
/* Whether the selection reads one step after another. */
bool output_prefetch_has_steps(const struct output_selection *selection,
			       const struct job_status *status);
/* Borrows `status`. If the options follow the job to its end, it must have ended or have steps. */
void output_prefetch_start(struct output_prefetch *p, struct prefetch *prefetch,
			   const struct follow_options *options, const struct job_status *status);
void output_prefetch_fini(struct output_prefetch *p);
