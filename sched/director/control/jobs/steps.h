/* A job's progress from one attempt to the next: further steps, retries and the shared workdir. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/job.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct director;

/* Stage an attempt's result and return the batch. If the same worker continues, the same record
 * assigns the next attempt and the job keeps its slot. */
struct pending_batch *steps_finish_attempt(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *report);

/* Whether `node` may delete the shared workdir that attempt `run` created. `known` is false
 * while the job has an uncommitted change. */
bool steps_workdir_is_obsolete(const struct director *d, struct attempt run, struct id node,
			       bool *known);

/* Change `job` for an operator's retry; the caller stages it. The job resumes at the failed
 * step, or at the first if its workdir is lost. An array retries its failed elements. */
void steps_retry_job(struct director *d, struct job *job);
/* Call before steps_retry_job(). If `upload` differs from the job's, the job takes it and starts over
 * in a new workdir. */
void steps_replace_upload(struct director *d, struct job *job, const struct blob_id *upload);
/* For a job that runs again. If its limits grow, the worker with its workdir may be too small, so it starts
 * at the first step. */
void steps_prepare_resize(struct director *d, struct job *job, const struct job_spec *from,
			  const struct job_spec *to);

/* Cancel a job with all of its parallel steps or tasks. The caller stages it. */
void steps_cancel_job(struct director *d, struct job *job, const char *reason);
