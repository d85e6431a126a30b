/* Encrypts batches and snapshot chunks with the store key. A witness stores them without
 * decrypting. Their position is authenticated, so ciphertext cannot be moved elsewhere.
 *
 * Format: nonce 24 | XChaCha20-Poly1305. The nonce is a keyed hash of position and plaintext. It
 * needs no counter or randomness, and different plaintexts never share one. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/proto/identity.h"

#define ENCRYPTION_OVERHEAD 40u

struct encryption_context {
	struct id store;
	struct epoch epoch;
	uint64_t index; /* of the log entry or the snapshot */
	uint64_t chunk; /* 0 for a batch; snapshot chunks count from 1 */
};

/* Both functions append to `out`, and return ERR_FULL if it reaches its limit. */
MUST_USE enum err encryption_seal(const uint8_t key[32], const struct encryption_context *context,
				  struct bytes plaintext, struct buffer *out);
/* Returns ERR_AUTH for a wrong key, a wrong context or modified data. */
MUST_USE enum err encryption_open(const uint8_t key[32], const struct encryption_context *context,
				  struct bytes sealed, struct buffer *out);
/* Likewise with any store key of `ring`. Sets `*stale`, unless NULL, if that was not the current
 * key, and never clears it. */
MUST_USE enum err encryption_open_any(const struct keyring *ring,
				      const struct encryption_context *context, struct bytes sealed,
				      struct buffer *out, bool *stale);

/* Tells a back end when to re-encrypt its state by taking a snapshot. */
struct rekey_tracker {
	uint64_t key_id; /* of the store key last seen; 0 at first */
	bool due;        /* stored data may have another key; cleared by the back end */
};

/* Set `due` if the current store key has changed since the last call. */
void rekey_tracker_update(struct rekey_tracker *tracker, const struct keyring *ring);

#define STORE_TAG_LEN 32u

/* A MAC over a sequence of byte strings. Its initial value names its purpose. */
struct store_tag {
	uint8_t b[STORE_TAG_LEN];
};

void store_tag_extend(struct store_tag *tag, const uint8_t key[32], struct bytes data);
bool store_tag_matches(const struct store_tag *tag, struct bytes received);
