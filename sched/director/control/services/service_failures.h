/* The services whose latest runs have all failed.
 *
 *     streak/NAME   [updated_us, failures]
 *
 * The row counts the runs that have failed since the last success, of the version of the service
 * that was stored at `updated_us`. Failures that are committed together count as one. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/job/job.h"

struct director;

/* Call for a job that has succeeded or failed. Does nothing unless it is the run of a service. */
void service_failures_record_job(struct director *d, struct pending_batch *batch,
				 const struct job *job);
void service_failures_clear(struct director *d, struct pending_batch *batch, const char *name);
void service_failures_list_problems(const struct director *d, struct problem_list *list);
