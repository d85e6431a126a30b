/* A batch on its way to the store, and what is promised to happen when it is committed. Nothing of it happens before:
 * no order goes out, no client and no worker is told.
 *
 * Invariants:
 *  1. A promise is kept only after its batch is committed and applied here; when the batch failed, it is never kept.
 *  2. Batches leave in the order in which they were opened, at most PENDING_BATCHES_MAX at one time. */
#ifndef SCHED_DIRECTOR_MODEL_PENDING_BATCH_H
#define SCHED_DIRECTOR_MODEL_PENDING_BATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/machine/event.h"
#include "sched/proto/worker_protocol.h"
#include "sched/state/batch.h"

/* Where an answer goes. */
struct reply_target {
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
	uint32_t uid; /* who asked */
};

enum commit_action_kind {
	ON_COMMIT_REPLY_SUBMITTED, /* answer the client: [job id, position] */
	ON_COMMIT_REPLY_OK,        /* answer the client: done */
	ON_COMMIT_START_ATTEMPT,   /* the job's worker begins */
	ON_COMMIT_END_ATTEMPT,     /* the job's worker ends it */
	ON_COMMIT_ACK_REPORT,      /* the worker may forget the attempt */
	ON_COMMIT_ACK_ATTACH,      /* the worker's registration stands */
	ON_COMMIT_ROLE_RECORDED,   /* our row stands: who asked for it is answered */
	ON_COMMIT_HAND_OVER,       /* leadership may go */
	ON_COMMIT_START_DRILL,     /* we may fall silent */
	ON_COMMIT_WORKER_UPDATED,  /* a worker's row stands: who asked for it is answered */
	ON_COMMIT_GRANT_GRACE,     /* the same; its agent may be started again in peace */
};

struct commit_action {
	enum commit_action_kind kind;
	struct id subject; /* a job; ATTACHED, WORKER, GRACE: a worker */
	struct attempt attempt;
	struct reply_target reply;
};

struct pending_batch {
	uint64_t token;
	struct batch batch;
	struct id *jobs; /* whose records it changes */
	uint32_t job_count, job_capacity;
	struct commit_action *actions;
	uint32_t action_count, action_capacity;
	bool sent;
	TAILQ_ENTRY(pending_batch) link;
};

struct pending_batches {
	TAILQ_HEAD(, pending_batch) list; /* oldest first */
	uint32_t in_flight;
	uint64_t last_token; /* of the last one opened; never used again */
	size_t unsent_bytes; /* waiting to be sent */
};

void pending_batches_init(struct pending_batches *batches);
void pending_batches_fini(struct pending_batches *batches);
/* The batch under construction; a new one when there is none or the last is sent or large enough. */
struct pending_batch *pending_batches_current(struct pending_batches *batches);
/* The next to be sent; NULL when there is none, or the window is full. */
struct pending_batch *pending_batches_next_unsent(const struct pending_batches *batches);
void pending_batches_mark_sent(struct pending_batches *batches, struct pending_batch *pending);
/* Takes the one with this token out; NULL when it is unknown (a batch of an epoch before). The caller frees it. */
struct pending_batch *pending_batches_take(struct pending_batches *batches, uint64_t token);
/* Takes the oldest out, or NULL. */
struct pending_batch *pending_batches_pop(struct pending_batches *batches);
void pending_batch_free(struct pending_batch *pending);

/* A record into the batch. Its bounds hold that it fits: must. */
void pending_batch_put(struct pending_batches *batches, struct pending_batch *pending,
		       struct bytes key, struct bytes value);
void pending_batch_delete(struct pending_batches *batches, struct pending_batch *pending,
			  struct bytes key);
void pending_batch_add_job(struct pending_batch *pending, struct id job);
void pending_batch_on_commit(struct pending_batch *pending, const struct commit_action *action);

static inline bool pending_batches_is_empty(const struct pending_batches *batches)
{
	return TAILQ_EMPTY(&batches->list);
}

#endif
