/* A batch is one atomic change to the replicated map: a timestamp and a list of puts and deletes.
 * The director computes it and the store encrypts it. Applying a batch makes no decisions, so
 * replicas of different versions cannot diverge.
 *
 * Encoding: [timestamp_us, [key, value, key, value, ...]], where a nil value deletes the key. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/state/kv.h"

struct batch {
	struct buffer ops;
	uint32_t count; /* puts and deletes */
};

void batch_init(struct batch *b);
void batch_fini(struct batch *b);
MUST_USE enum err batch_put(struct batch *b, struct bytes key, struct bytes value);
MUST_USE enum err batch_delete(struct batch *b, struct bytes key);
/* Append the encoded batch to `out`. Fails with ERR_TOO_BIG above BATCH_MAX, or with ERR_FULL. */
MUST_USE enum err batch_encode(const struct batch *b, uint64_t timestamp_us, struct buffer *out);
/* Whether the batch writes `key`. Sets the last value, which borrows from it and is empty for a delete. */
bool batch_find(const struct batch *b, struct bytes key, struct bytes *value);

struct batch_reader {
	struct bytes remaining;
	uint64_t timestamp_us;
	uint32_t count; /* operations left */
};

MUST_USE enum err batch_reader_init(struct bytes encoded, struct batch_reader *r);
/* Read the next operation; `key` and `value` borrow from the batch. A delete has an empty value.
 * Returns ERR_NOT_FOUND after the last. */
MUST_USE enum err batch_reader_next(struct batch_reader *r, struct bytes *key, struct bytes *value,
				    bool *is_delete);
/* Check that every operation is well-formed. `growth` is an upper bound, in bytes, on how much the
 * batch grows the map. */
MUST_USE enum err batch_validate(struct bytes encoded, size_t *growth);
/* Apply all of the batch or, if it is malformed or might not fit (ERR_FULL), none of it. */
MUST_USE enum err batch_apply(struct bytes encoded, struct kv *kv);
