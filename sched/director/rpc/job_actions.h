/* Request handlers for operator actions on a job: cancel, stop, abort, resume, retry, skip and
 * archive.
 *
 * An action that is already in effect succeeds without a write, so clients can retry. While a
 * job's worker is unreachable only cancel is accepted; it is recorded, and carried out when the
 * worker returns. */
#pragma once

#include "core/proto/column.h"
#include "sched/director/model/job_index.h"
#include "sched/director/rpc/handlers.h"

/* The names of the actions that `caller` may apply now and that would change the job. The owner's
 * limits can still refuse a retry. Skipping also depends on the step: see job_skip_check(). */
struct listing_cell job_actions_cell(struct buffer *scratch, const struct director *d,
				     const struct job_entry *entry, const struct job *job,
				     const struct principal *caller);
bool job_actions_allow_skip(const struct director *d, const struct job_entry *entry,
			    const struct job *job, const struct principal *caller);

/* Run the actions that waited for their job's batch. Call after a batch has committed or failed. */
void rpc_job_actions_run_deferred(struct director *d);
/* Check and commit a retry of the committed `entry`, whose record is `job`, and respond. */
void job_actions_retry(struct director *d, struct job_entry *entry, struct job *job,
		       bool discards_checkpoint, const struct reply_target *reply);
