/* Uncommitted batches and their on-commit actions. No assignment, reply or acknowledgement leaves
 * the director before the batch that justifies it has committed.
 *
 * Invariants:
 *  1. An action runs only after its batch is committed and applied locally, never if it failed.
 *  2. Batches are sent in order of creation, with at most PENDING_BATCHES_MAX in flight. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/machine/event.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/state/batch.h"

/* See sched/director/control/change_keys.h. */
struct change_key {
	struct id hash;    /* id_none if the request has no key */
	bool is_generated; /* by the client, and not chosen by a user */
};

/* Where to send a response. */
struct reply_target {
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
	struct principal caller;
	struct change_key key;
	/* Set for an item of a list (sched/director/control/reply_lists.h). Then `peer.link` stands for
	 * the list, and `request_id` is the item's position. */
	struct reply_lists *lists;
};

enum commit_action_kind {
	ON_COMMIT_REPLY_SUBMITTED, /* send a submit_response */
	ON_COMMIT_REPLY_OK,        /* send a success response */
	ON_COMMIT_START_ATTEMPT,   /* send the assignment to the worker */
	ON_COMMIT_START_STEPS,     /* likewise for each assigned step of the attempt's job */
	ON_COMMIT_END_ATTEMPT,     /* tell the worker to kill the attempt */
	ON_COMMIT_SET_TIMEOUT,     /* see timeout_changes.h */
	ON_COMMIT_RELEASE_RESULTS, /* tell the workers of the job `subject` */
	ON_COMMIT_ACK_REPORT,      /* the worker may forget the attempt */
	ON_COMMIT_ACK_ATTACH,      /* the worker is registered */
	ON_COMMIT_ROLE_RECORDED,   /* this director's role record is stored */
	ON_COMMIT_HAND_OVER,       /* leadership may be transferred */
	ON_COMMIT_START_DRILL,     /* respond, then go silent */
	ON_COMMIT_WORKER_UPDATED,  /* respond to a worker admin request */
	ON_COMMIT_GRANT_GRACE,     /* grant the extended lease for an agent restart */
	ON_COMMIT_EXTEND_LEASE,    /* grant the extension for a planned outage */
};

struct commit_action {
	enum commit_action_kind kind;
	struct id subject; /* a job, or a worker for the kinds that write its record */
	struct attempt attempt;
	struct reply_target reply;
	const char *warning; /* for ON_COMMIT_REPLY_OK; static, or NULL */
	bool is_retry;       /* of `subject`, which is warned of as a submission is */
	bool is_unfinished;  /* a repetition of the request fails, with `warning` as its error */
	/* If not empty, the response to ON_COMMIT_REPLY_OK. The batch owns it. */
	struct buffer body;
};

struct pending_batch {
	uint64_t token;
	struct batch batch;
	struct id *jobs; /* jobs whose records the batch changes */
	uint32_t job_count, job_capacity;
	struct commit_action *actions;
	uint32_t action_count, action_capacity;
	struct kv *usage;     /* not yet written into `batch`; see usage_ledger.h */
	uint32_t failed_jobs; /* for the statistics */
	size_t key_bytes;     /* reserved for the keys of `actions`, which are written last */
	bool sent;
	TAILQ_ENTRY(pending_batch) link;
};

struct pending_batches {
	TAILQ_HEAD(, pending_batch) list; /* oldest first */
	uint32_t in_flight;
	uint64_t last_token; /* tokens are never reused */
	size_t unsent_bytes;
};

void pending_batches_init(struct pending_batches *batches);
void pending_batches_fini(struct pending_batches *batches);
/* The batch to add to. Starts a new one if the last was sent or has reached BATCH_FLUSH_BYTES. */
struct pending_batch *pending_batches_current(struct pending_batches *batches);
/* The same for a row of up to JOB_RECORD_MAX bytes, which may need a batch of its own. */
struct pending_batch *pending_batches_with_space(struct pending_batches *batches, size_t bytes);
/* NULL if there is nothing to send or too many batches are in flight. */
struct pending_batch *pending_batches_next_unsent(const struct pending_batches *batches);
void pending_batches_mark_sent(struct pending_batches *batches, struct pending_batch *pending);
/* Remove a sent batch; the caller frees it. Returns NULL for an unknown token, such as one from an
 * earlier epoch. */
struct pending_batch *pending_batches_take(struct pending_batches *batches, uint64_t token);
/* Remove the oldest batch, sent or not; the caller frees it. Returns NULL if there is none. */
struct pending_batch *pending_batches_pop(struct pending_batches *batches);
void pending_batch_free(struct pending_batch *pending);

/* Add a write. The size limits guarantee that a record fits in the current batch. */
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
