/* The workers that a job stays away from because of failures: the one on which its last attempt
 * failed, those without room for its input, and those that are paused for its owner
 * (sched/director/model/failure_streak.h). It stays away from one whose prolog fails for its owner
 * even if there is no other. */
#pragma once

#include "sched/director/model/fair_queue.h"

enum avoidance {
	AVOID_NONE,
	AVOID_PAUSED,
	AVOID_FOR_RETRY, /* those, and the class's failed_worker and refusers */
};

/* The most that the flow's jobs would avoid if there were enough other workers. */
enum avoidance avoidance_wanted(const struct job_flow *flow);
/* Whether the worker's prolog fails for the flow's owner. `flow` may be NULL. */
bool avoidance_prolog_fails(const struct job_flow *flow, const struct worker_entry *worker);
/* Why the flow's jobs avoid the worker, as a phrase, or NULL if they do not. */
const char *avoidance_reason(const struct job_flow *flow, enum avoidance avoidance,
			     const struct worker_entry *worker);
/* Whether a job may wait for this worker in order to avoid another. */
bool avoidance_is_alternative(const struct worker_table *table, const struct worker_entry *worker);
