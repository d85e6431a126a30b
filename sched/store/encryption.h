/* Encrypts batches and snapshot chunks with the store key. A witness stores them without
 * decrypting. Their position is authenticated, so ciphertext cannot be moved elsewhere.
 *
 * Format: nonce 24 | XChaCha20-Poly1305. The nonce is a keyed hash of position and plaintext. It
 * needs no counter or randomness, and different plaintexts never share one. */
#ifndef SCHED_STORE_ENCRYPTION_H
#define SCHED_STORE_ENCRYPTION_H

#include "core/base/bytes.h"
#include "core/base/id.h"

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

#endif
