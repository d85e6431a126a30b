/* Commit and fence requests from the director, and the application of committed entries. */
#pragma once

#include "sched/store/embedded/embedded.h"

/* A commit or fence that awaits a quorum. */
struct commit_request {
	uint64_t token;
	uint64_t wait_for; /* log index of a commit, or round of a fence */
	uint64_t term;
	size_t growth; /* upper bound on the bytes that the batch adds to the map */
	/* A copy of the batch, which saves the leader from decrypting its own entry. */
	struct buffer plaintext;
};

/* A FIFO of at most STORE_PENDING_MAX requests, allocated on first use. */
struct commit_queue {
	struct commit_request *ring;
	uint32_t head;
	uint32_t count;
};

/* Free both queues without answering their requests. */
void commits_fini(struct embedded_store *s);
/* Handle NOTIFY_COMMIT: encrypt and append the batch, or reject it at once. */
void commits_propose(struct embedded_store *s, const struct notification *notification,
		     struct outbox *outbox);
/* Handle NOTIFY_FENCE: start a heartbeat round, or reject the request at once. */
void commits_fence(struct embedded_store *s, const struct notification *notification,
		   struct outbox *outbox);
/* Apply a bounded number of committed entries, and answer the commits among them. */
void commits_apply(struct embedded_store *s, struct outbox *outbox);
/* Answer the confirmed fences. If leadership was lost, fail all pending requests instead. */
void commits_resolve_pending(struct embedded_store *s, struct outbox *outbox);
/* For export.c: apply the uncommitted entries too. The store must not run afterwards. */
MUST_USE enum err commits_apply_whole_log(struct embedded_store *s);
