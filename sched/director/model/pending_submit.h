/* Accepted submissions that are not yet committed, in order of arrival and indexed by idempotency
 * key. The caller owns the elements. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/tailq.h"

struct pending_submit {
	struct id job;
	char key[JOB_KEY_MAX + 1];
	uint64_t key_expires_us;
	uint64_t digest;
	struct reply_target reply;
	struct buffer record;
	/* The calendar entry that submitted the job; empty if a client did. */
	char calendar_name[NAME_MAX_LEN + 1];
	uint64_t batch_token; /* 0 until it is added to a batch */
	TAILQ_ENTRY(pending_submit) link;
};

struct pending_submits {
	TAILQ_HEAD(, pending_submit) list;
	void *by_key; /* tsearch tree of the submits that have a key */
	uint32_t count;
	size_t bytes; /* total size of their records */
};

void pending_submits_init(struct pending_submits *submits);
/* The key must be empty or unique. Key and record must not change until the submit is removed. */
void pending_submits_add(struct pending_submits *submits, struct pending_submit *submit);
void pending_submits_remove(struct pending_submits *submits, struct pending_submit *submit);
bool pending_submits_has_key(const struct pending_submits *submits, const char *key);

/* Iteration in order of arrival. Each returns NULL at the end. */
static inline struct pending_submit *pending_submits_first(const struct pending_submits *submits)
{
	return TAILQ_FIRST(&submits->list);
}

static inline struct pending_submit *pending_submits_last(const struct pending_submits *submits)
{
	return TAILQ_LAST_FAST(&submits->list, pending_submit, link);
}

static inline struct pending_submit *pending_submits_next(const struct pending_submit *submit)
{
	return TAILQ_NEXT(submit, link);
}
