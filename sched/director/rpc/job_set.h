/* `witan job set`: changing the priority, timeout or max_parallel of a job. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/jobs.h"

struct director;

/* Check the change of the committed `entry`, whose record is `job`, and see to the response. */
void job_set_run(struct director *d, const struct job_entry *entry, const struct job *job,
		 const struct job_set_request *args, const struct reply_target *reply);
/* Continue the changes of timeouts that wait for workers. */
void job_set_commit_confirmed(struct director *d);
