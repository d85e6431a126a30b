/* Authenticated encryption of datagrams under the cluster key.
 *
 *     version 1 | cluster tag 4 | key id 4 | nonce 24 |
 *     XChaCha20-Poly1305(sender 16 | boot 8 | counter 8 | body)
 *
 * The associated data is the 33-byte cleartext header, the cluster id and one scope byte. A
 * datagram is therefore invalid in the other view, and in another cluster that has the same key by
 * mistake.
 *
 * The nonce is a 16-byte prefix, fixed at startup, followed by the counter. It is unique as long as
 * (random, sender, boot) is, and the boot number is persisted. Decrypted datagrams pass through a
 * replay window. Each scope has its own, because each has its own socket and one may be read long
 * after another.
 *
 * Invariants:
 *  1. No nonce is used twice.
 *  2. No state is kept for a sender until one of its datagrams is authenticated.
 *  3. A datagram is accepted at most once while its sender is tracked (net/transport/replay.h). */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/proto/identity.h"
#include "core/proto/view.h"
#include "net/transport/replay.h"

#define SEAL_VERSION 1u

enum seal_scope {
	SEAL_SCHEDULERS = VIEW_SCHEDULERS,
	SEAL_ALL = VIEW_ALL,
	SEAL_BEACON = VIEW_COUNT, /* multicast beacons, which belong to no view */
	SEAL_SCOPE_COUNT,
};

struct seal {
	const struct keyring *keyring;
	/* If set and not empty, its keys replace the cluster keys in SEAL_SCHEDULERS. Borrowed. */
	const struct keyring *scheduler_keyring;
	struct id self;
	uint64_t boot;
	uint64_t counter; /* of the last datagram encrypted */
	uint32_t cluster_tag;
	uint8_t nonce_prefix[16];
	struct replay replay[SEAL_SCOPE_COUNT];
	uint8_t plaintext[PACKET_MAX]; /* the last datagram decrypted */
};

struct decrypted_datagram {
	struct id sender;
	uint64_t boot;
	/* Not our primary key: a key rotation is in progress, or the sender missed one. */
	bool used_secondary_key;
	struct bytes body; /* valid until the next decryption */
};

/* Borrows `keyring`. Its keys may change between calls, but its cluster id may not. `random` need
 * not be secret, but must not repeat for the same boot number. */
void seal_init(struct seal *s, const struct keyring *keyring, struct id self, uint64_t boot,
	       const uint8_t random[32]);
void seal_fini(struct seal *s);

/* Encrypt `body` under the primary key and append the datagram to `out`. Returns ERR_TOO_BIG if the
 * body exceeds DATAGRAM_BODY_MAX, or ERR_FULL if `out` is full. */
MUST_USE enum err seal_encrypt(struct seal *s, enum view view, struct bytes body,
			       struct buffer *out);
MUST_USE enum err seal_encrypt_beacon(struct seal *s, struct bytes body, struct buffer *out);

/* Authenticate and decrypt a datagram.
 *   ERR_TRUNCATED      shorter than SEAL_OVERHEAD
 *   ERR_TOO_BIG        longer than PACKET_MAX
 *   ERR_VERSION        unknown format version
 *   ERR_WRONG_CLUSTER  another cluster's tag
 *   ERR_WRONG_KEY      our tag, but an unknown key id
 *   ERR_AUTH           corrupt, forged, or meant for another scope
 *   ERR_REPLAYED       a duplicate, outside the window, from an earlier boot, or our own
 *   ERR_FULL           no memory to track the sender */
MUST_USE enum err seal_decrypt(struct seal *s, enum view view, struct bytes datagram,
			       struct decrypted_datagram *out);
MUST_USE enum err seal_decrypt_beacon(struct seal *s, struct bytes datagram,
				      struct decrypted_datagram *out);
