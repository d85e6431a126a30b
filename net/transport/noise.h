/* Noise_XXpsk0_25519_ChaChaPoly_BLAKE2b (noiseprotocol.org, revision 34), built on libsodium.
 *
 *     -> psk, e
 *     <- e, ee, s, es
 *     -> s, se
 *
 * HKDF uses HMAC-BLAKE2b (block 128, hash 64), built from crypto_generichash. The caller supplies
 * the ephemeral key, so this module needs no randomness. After a handshake error, the state
 * must not be used again. The caller wipes it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define NOISE_TAG_LEN     16u
#define NOISE_MESSAGE_MAX 65535u
#define NOISE_HASH_LEN    64u

/* Cipher state for one direction. The caller decides when to rekey, from the plaintext byte
 * count. */
struct noise_cipher {
	uint8_t key[32];
	uint64_t nonce;
	uint64_t bytes_since_rekey;
};

struct noise_keys {
	uint8_t secret[32];
	uint8_t public_key[32];
};

struct noise {
	bool initiator;
	uint8_t next_message; /* 0 to 2; 3 when the handshake is done */
	uint8_t psk[32];
	uint8_t chaining_key[NOISE_HASH_LEN];
	uint8_t hash[NOISE_HASH_LEN];
	struct noise_cipher cipher;
	struct noise_keys local_static;
	struct noise_keys ephemeral;
	uint8_t peer_static[32]; /* valid once the peer's "s" token has been read */
	uint8_t peer_ephemeral[32];
};

/* `ephemeral` is 32 fresh random bytes that must not be reused. */
void noise_init(struct noise *n, bool initiator, struct bytes prologue, const uint8_t psk[32],
		const struct noise_keys *local_static, const uint8_t ephemeral[32]);
bool noise_is_done(const struct noise *n);
bool noise_is_our_turn(const struct noise *n); /* true if we write the next message */

/* Append the next handshake message to `out`. Returns ERR_FULL if `out` is full, or ERR_AUTH if the
 * peer's key is invalid. */
MUST_USE enum err noise_write(struct noise *n, struct bytes payload, struct buffer *out);
/* Read the next handshake message and append its payload to `payload`. Fails with ERR_TRUNCATED,
 * ERR_TOO_BIG, ERR_AUTH or ERR_FULL. */
MUST_USE enum err noise_read(struct noise *n, struct bytes message, struct buffer *payload);
/* Derive the transport keys from a completed handshake. */
void noise_split(const struct noise *n, struct noise_cipher *send_cipher,
		 struct noise_cipher *recv_cipher);

/* Write plaintext.len + NOISE_TAG_LEN bytes to `to`, which may equal plaintext.data. */
void noise_encrypt(struct noise_cipher *cipher, uint8_t *to, struct bytes plaintext,
		   struct bytes associated);
/* Write ciphertext.len - NOISE_TAG_LEN bytes to `to`, which may equal ciphertext.data. Fails with
 * ERR_TRUNCATED or ERR_AUTH. */
MUST_USE enum err noise_decrypt(struct noise_cipher *cipher, uint8_t *to, struct bytes ciphertext,
				struct bytes associated);
void noise_rekey(struct noise_cipher *cipher);

/* HMAC-BLAKE2b-512 of `a` followed by `b`, which may be empty. */
void noise_hmac(const uint8_t key[NOISE_HASH_LEN], struct bytes a, struct bytes b,
		uint8_t out[NOISE_HASH_LEN]);
