/* Applies the limits of owners and groups to jobs with `always`.
 *
 * Only the other jobs with `always` count, because the queue would take whatever a restart frees. Those count
 * while they run or keep room.
 * The remaining jobs start no more until the limits hold again. So a plan lets such a job wait for no limit,
 * and leaves out one that always_limits_allow() refuses. */
#pragma once

#include "sched/director/model/job_index.h"

/* Whether this job with `always` is in its backoff, and has reserved resources to keep (kept_room.h). */
bool always_limits_is_between_attempts(const struct job_entry *entry);

/* Each of these asks about one more job of `flow`. `leaving` is a job that is not to count, or NULL. */

bool always_limits_allow(const struct job_index *index, const struct job_flow *flow,
			 const struct job_entry *leaving);
/* The owner's limit that the job would exceed, or BOUND_NONE. */
struct limit_excess always_limits_owner_excess(const struct job_index *index,
					       const struct job_flow *flow,
					       const struct job_entry *leaving);
/* The group whose max_active it would exceed, or NULL. */
const struct worker_group *always_limits_full_group(const struct job_index *index,
						    const struct job_flow *flow,
						    const struct job_entry *leaving);
