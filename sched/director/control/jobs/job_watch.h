/* Long polls on a job's status.
 *
 * A client sends the cursor of the last status it saw. The response is held until the job's
 * cursor differs or the wait times out. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/jobs.h"

struct director;

extern const struct director_module job_watch_module;

/* Send the job's status now if it has changed or the client does not want to wait; otherwise
 * hold the request. */
void job_watch_add(struct director *d, struct id job, const struct job_wait_request *args,
		   const struct reply_target *reply);

/* Respond to the job's waiters whose cursor is out of date. `entry` may be a parallel step. */
void job_watch_notify(struct director *d, const struct job_entry *entry);

/* Drop the waiters on a closed link. */
void job_watch_link_down(struct director *d, uint64_t link);
