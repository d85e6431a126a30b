/* Idempotency keys, which let a client retry a submission without creating a second job.
 *
 * A generated key contains its creation time, so a retry that arrives after the key's record has
 * expired is rejected rather than run again. Keys chosen by users are kept longer, but once expired
 * they cannot be told from new ones. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

/* Format a key as `tSECONDS-HEX`. */
void idempotency_key_generate(uint64_t wall_us, const uint8_t random[16],
			      char out[JOB_KEY_MAX + 1]);
/* Extract the creation time. Returns false if the key is not a generated one. */
bool idempotency_key_time(const char *key, uint64_t *created_us);
/* Turn a generated key into one whose timestamp is not checked; the cluster keeps those for a day.
 * Use it when the director rejects the key because the clocks differ (EXIT_CONFIG), and only if no
 * earlier try can have been accepted. Also patches the key in `encoded`, unless that is NULL. */
void idempotency_key_drop_time(char key[JOB_KEY_MAX + 1], struct buffer *encoded);
/* Whether a user has chosen the key: it is not a generated one, with or without its time. */
bool idempotency_key_is_chosen(const char *key);

/* Replace `key` with one that is private to the named principal. A generated key keeps its time. */
void idempotency_key_scope(char key[JOB_KEY_MAX + 1], const char *principal);

/* Hash a request body and its sender. The director rejects a known key with a different digest. */
uint64_t idempotency_digest(struct bytes body, uint32_t uid);

/* Stored under `key/KEY`. */
struct idempotency_record {
	struct id job; /* id_none for another change than a submission */
	uint64_t digest;
	uint64_t expires_us; /* wall clock */
	/* For another change: when it was made, and the node that it concerned, if any. */
	struct epoch epoch;
	struct id subject;
	char warning[192];  /* that its response had */
	bool is_unfinished; /* it took effect only in part, and `warning` is its error */
};

MUST_USE enum err idempotency_record_encode(const struct idempotency_record *key,
					    struct buffer *out);
MUST_USE enum err idempotency_record_decode(struct bytes record, struct idempotency_record *out);
