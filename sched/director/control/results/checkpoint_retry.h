/* The last try to store a checkpoint that found no room, before its job runs again or its worker is
 * drained. */
#pragma once

#include "sched/director/control/results/result_copies.h"

#define ERROR_STORING_CHECKPOINT "the job's checkpoint is being stored; try again"
/* A conflict, because clients would repeat a retryable error many times a second. */
#define ERROR_CHECKPOINT_POSTPONED                                                                 \
	"the job's checkpoint cannot be stored now: the director's storage is full, "              \
	"or its worker is down; try again later, or cancel the job and submit it again"

/* How long a request waits for a try, and an outcome for its request. */
#define CHECKPOINT_RETRY_WAIT_US (2 * SECOND_US)

/* Whether the checkpoint of a job, or of any failed element of an array, awaits room. */
bool checkpoint_retry_is_needed(const struct director *d, const struct job_entry *job);
/* Try once more to store those. Returns COPY_RETRY_QUEUED while that is under way; a commit follows
 * its end. Then it returns COPY_RETRY_POSTPONED if a later try may save a job from starting over, or
 * else COPY_RETRY_NONE, and the next call tries again. */
enum copy_retry checkpoint_retry_once(struct director *d, struct job_entry *job);
/* Drop the outcome of a try that has ended, and that its caller has not collected. */
void checkpoint_retry_forget(struct director *d, struct job_entry *job);
/* Whether running the job or the array's failed elements again would give up a checkpoint. */
bool checkpoint_retry_gives_up(const struct director *d, const struct job_entry *entry,
			       const struct job *job);
