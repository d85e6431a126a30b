/* Resolves the job references that clients send: an id, a unique id prefix, nNUMBER, or ID.INDEX
 * for an array element. */
#ifndef SCHED_DIRECTOR_CONTROL_JOBS_JOB_LOOKUP_H
#define SCHED_DIRECTOR_CONTROL_JOBS_JOB_LOOKUP_H

#include <stdint.h>

#include "core/machine/outbox.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/job/array.h"

struct director;

/* A "no such job" response, held until a fence confirms that this node still leads. A deposed
 * director would not know of jobs that its successor has accepted, or elements that it has started. */
struct deferred_not_found {
	char reason[REASON_TEXT_MAX];
	struct reply_target reply;
	uint64_t fence_token; /* 0 until the fence starts */
};

struct job_lookup_state {
	struct deferred_not_found *deferred;
	uint32_t deferred_count;
	uint32_t deferred_capacity;
};

/* Find the job that `prefix` names. On NULL the error response has been sent or deferred, and
 * the caller must not respond. */
struct job_entry *job_lookup(struct director *d, const char *prefix,
			     const struct reply_target *reply, struct outbox *outbox);

/* Make the responses deferred since the previous fence wait for this one. */
void job_lookup_fence_started(struct director *d, uint64_t token);

/* Send the responses that waited for this fence, or a retryable error if it failed. */
void job_lookup_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox);

/* Tell the clients of all deferred responses to retry with the next director. */
void job_lookup_stop(struct director *d, struct outbox *outbox);

void job_lookup_fini(struct director *d);

#endif
