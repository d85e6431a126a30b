/* Submits that no batch holds yet, or whose batch is in flight: in their order, and by the idempotency key of those that have one. */
#ifndef SCHED_DIRECTOR_MODEL_PENDING_SUBMIT_H
#define SCHED_DIRECTOR_MODEL_PENDING_SUBMIT_H

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/director/model/pending_batch.h"

struct fresh {
	struct id job;
	char key[JOB_KEY_MAX + 1];
	uint64_t key_until_us;
	uint64_t digest;
	struct reply reply;
	struct buffer record;
	char entry[NAME_MAX_LEN + 1]; /* of the calendar, which began it; "": a client did */
	uint64_t token;               /* of its batch; 0: none yet */
	struct fresh *before, *next;
};

/* All zero: there are none. */
struct freshes {
	struct fresh *first, *last;
	void *keys; /* <search.h> */
	uint32_t count;
	size_t bytes; /* of their records */
};

/* From now on its key stays as it is, and so does its record. No other has the same key. */
void freshes_add(struct freshes *all, struct fresh *f);
void freshes_drop(struct freshes *all, struct fresh *f);
bool freshes_have(const struct freshes *all, const char *key);

#endif
