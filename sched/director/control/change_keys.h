/* Idempotency keys of changes other than submissions: the `keyed` rows of core/proto/rpc_methods.h.
 *
 * The key commits in the batch that makes the change. So a director that has the key knows that the
 * request took effect, and one that lacks it knows that it did not. A request that changes nothing
 * stores no key. Handlers need not know of this: they only name the request in a commit action.
 *
 * The records are those of submissions (sched/shared/job/spec/idempotency.h), and expire like them. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/spec/idempotency.h"

struct director;

/* The key is private to the caller, the method and the arguments. */
struct change_key change_keys_derive(const struct rpc_request *request,
				     const struct principal *caller);
/* Whether the request has taken effect. */
bool change_keys_find(const struct director *d, const struct change_key *key,
		      struct idempotency_record *out);
/* Whether an earlier try has been accepted, but not decided yet. */
bool change_keys_is_pending(const struct director *d, const struct change_key *key);
/* Add the keys of the batch's requests, just before it is proposed. */
void change_keys_stage(struct director *d, struct pending_batch *batch);
