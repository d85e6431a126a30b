/* Operator actions that wait because their job has an uncommitted change, or for the copy of
 * its checkpoint. */
#pragma once

#include <stdint.h>

#include "sched/api/jobs.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

struct director;

struct deferred_action {
	struct id job;
	struct job_action_request args;
	struct reply_target reply;
	uint64_t deadline_us; /* UINT64_MAX unless it may wait for a checkpoint */
};

struct deferred_actions {
	struct deferred_action *items; /* in order of arrival */
	uint32_t count;
	uint32_t capacity;
};

/* Performs an action and sees to the response, or returns false if it still has to wait. Must not
 * defer an action. */
typedef bool job_action_fn(struct director *d, struct id job, const struct job_action_request *args,
			   const struct reply_target *reply);

/* Queue an action, or refuse it with a retryable error if the queue is full. */
void deferred_actions_add(struct director *d, struct id job, const struct job_action_request *args,
			  const struct reply_target *reply, bool may_await_checkpoint);

/* A large checkpoint takes longer than a client waits. So such an action is refused after a short
 * time, and does not take effect after its client has given up. The copy continues. */
void deferred_actions_turn(struct director *d);
uint64_t deferred_actions_deadline_us(const struct director *d);

/* Call `run` for each action, in order. */
void deferred_actions_run(struct director *d, job_action_fn *run);

/* Tell all waiting clients to retry with the next director. */
void deferred_actions_stop(struct director *d);

void deferred_actions_fini(struct director *d);
