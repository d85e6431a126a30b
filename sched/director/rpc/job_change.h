/* What the requests that change a job have in common. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/job.h"

struct director;

/* An element can run again for as long as its array can. Returns NULL, or why `entry` is an element
 * that `action` cannot apply to. */
const char *job_change_check_element(const struct director *d, const struct job_entry *entry,
				     enum job_action action);
/* `entry` is the stand-in of a derived element if the index lacks the job. */
struct pending_batch *job_change_stage(struct director *d, const struct job_entry *entry,
				       const struct job *job);
/* Add an audit record, unless the caller owns the job. */
void job_change_audit(struct director *d, struct pending_batch *batch, const struct job *job,
		      const char *action, const struct reply_target *reply);
