/* Operator actions that wait because their job has an uncommitted change. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/jobs.h"

struct director;

extern const struct director_module deferred_actions_module;

/* Performs an action and sees to the response, or returns false if it still has to wait. Must not
 * defer an action. */
typedef bool job_action_fn(struct director *d, struct id job, const struct job_action_request *args,
			   const struct reply_target *reply);

/* Queue an action, or refuse it with a retryable error if the queue is full. */
void deferred_actions_add(struct director *d, struct id job, const struct job_action_request *args,
			  const struct reply_target *reply);

/* Call `run` for each action, in order. */
void deferred_actions_run(struct director *d, job_action_fn *run);

bool deferred_actions_has_key(const struct director *d, const struct change_key *key);
