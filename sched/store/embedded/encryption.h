/* Batches and pieces of snapshots under the store key, so that a witness keeps what it can not read, and so that nothing
 * can be moved: where it stands is part of what is authenticated.
 *
 * Sealed: nonce 24 | XChaCha20-Poly1305. The nonce is a keyed hash of the place and the content: no counter and no
 * randomness to lose, and two different contents never share one. */
#ifndef SCHED_STORE_EMBEDDED_ENCRYPTION_H
#define SCHED_STORE_EMBEDDED_ENCRYPTION_H

#include "core/base/bytes.h"
#include "core/base/id.h"

#define ENCRYPTION_OVERHEAD 40u

struct encryption_context {
	struct id store;
	struct epoch epoch;
	uint64_t index; /* the position in the log; for a snapshot the position it was taken at */
	uint64_t chunk; /* 0: a batch; else a snapshot's piece, from 1 */
};

/* Appended to `out`. */
MUST_USE enum err encryption_seal(const uint8_t key[32], const struct encryption_context *context,
				  struct bytes plaintext, struct buffer *out);
/* ERR_AUTH: another key, another place, or touched. */
MUST_USE enum err encryption_open(const uint8_t key[32], const struct encryption_context *context,
				  struct bytes sealed, struct buffer *out);

#endif
