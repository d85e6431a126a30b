/* The calendar entries whose latest result is a failure, for the metrics.
 *
 * `failed/NAME` exists from a run that failed or could not be submitted, until one succeeds. It is a
 * row of its own because the job may be deleted, and the next run may begin, before anyone looks. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/job.h"

struct director;

void calendar_failures_set(struct director *d, struct pending_batch *batch, const char *name);
void calendar_failures_clear(struct director *d, struct pending_batch *batch, const char *name);
/* Call for a job that has succeeded or failed. Does nothing unless it is the run of an entry. */
void calendar_failures_record_job(struct director *d, struct pending_batch *batch,
				  const struct job *job);
bool calendar_failures_has(const struct director *d, const char *name);
