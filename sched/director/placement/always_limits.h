/* Applies the limits of owners and groups to jobs with `always`.
 *
 * Only the other jobs with `always` count, because the queue would take whatever a restart frees. The remaining
 * jobs start no more until the limits hold again. So a plan lets such a job wait for no limit, and leaves out one
 * that always_limits_allow() refuses.
 *
 * A job gets a place within the limits when it is first assigned. A new job must fit beside all that have a place.
 * One with a place must fit only beside those that run or keep room, or after a limit is lowered they would
 * wait for each other.
 *
 * A replacement inherits the place if it fits there. Only the director that cancels the old job knows that, so
 * after a failover before its first attempt, the replacement is a new job. */
#pragma once

#include "sched/director/model/job_index.h"

bool always_limits_has_place(const struct job_entry *entry);
/* A queued job of the flow that has a place, or NULL. */
const struct job_entry *always_limits_find_placed(const struct job_index *index,
						  const struct job_flow *flow);
/* Whether the job is in its backoff, and has reserved resources to keep (kept_room.h). */
bool always_limits_is_between_attempts(const struct job_entry *entry);

/* Each of these asks about a job of `flow`. `self` is that job or the one that it replaces, or NULL for a new one. */

bool always_limits_allow(const struct job_index *index, const struct job_flow *flow,
			 const struct job_entry *self);
/* The owner's limit that the job would exceed, or BOUND_NONE. */
struct limit_excess always_limits_owner_excess(const struct job_index *index,
					       const struct job_flow *flow,
					       const struct job_entry *self);
/* The group whose max_active it would exceed, or NULL. */
const struct worker_group *always_limits_full_group(const struct job_index *index,
						    const struct job_flow *flow,
						    const struct job_entry *self);
