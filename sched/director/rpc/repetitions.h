/* Answers requests that a client sends again with the same idempotency key. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* For a request with a key. Returns true if it has responded. Otherwise the request is new, and
 * `reply` now has the key to commit with its change. */
bool repetitions_answer(struct director *d, const struct rpc_request *request,
			struct reply_target *reply);
