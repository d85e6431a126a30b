/* The node's identity and the cluster's keyring.
 *
 * The identity is an Ed25519 key pair; the node id is derived from its public key. The keyring
 * holds the cluster id and the shared keys. A cluster key encrypts datagrams and is the pre-shared
 * key of streams. The store key encrypts batches. In shared-key mode every node has it; in secure
 * mode only schedulers do (core/proto/credentials.h). The agent keeps both structs in locked memory; wipe them
 * after use. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

struct identity {
	struct id id;
	uint8_t public_key[32];
	uint8_t secret_key[64];
};

#define KEYRING_KEYS_MAX 4u /* a key rotation needs two */
/* Store keys that are kept for old backups: over five years of monthly rotation. */
#define KEYRING_OTHER_STORE_KEYS_MAX 64u

struct cluster_key {
	uint32_t id; /* first 4 bytes of a hash of the key; sent unencrypted */
	uint8_t secret[32];
};

struct keyring {
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	struct cluster_key keys[KEYRING_KEYS_MAX]; /* keys[0] encrypts; all of them decrypt */
	uint32_t count;
	uint8_t store_key[32]; /* encrypts; all zero if this node has none */
	/* These only decrypt; newest first. A keyring file has none. */
	uint8_t other_store_keys[KEYRING_OTHER_STORE_KEYS_MAX][32];
	uint32_t other_store_key_count;
};

/* `seed` must be random. */
void identity_from_seed(struct identity *identity, const uint8_t seed[32]);
/* The node key file (mode 0600) is the text `witan-node-key 1\n<hex seed>\n`. */
MUST_USE enum err identity_decode(struct bytes file, struct identity *identity);
MUST_USE enum err identity_encode(const uint8_t seed[32], struct buffer *out);
void identity_wipe(struct identity *identity);
void identity_sign(const struct identity *identity, struct bytes text, uint8_t signature[64]);
bool identity_verify(const uint8_t public_key[32], struct bytes text, const uint8_t signature[64]);

/* The keyring file (mode 0640) is the text `witan-keyring 1\ncluster <id>\nkey <hex>\n...store
 * <hex>\n`. Without a `store` line, the store key is derived from the last key, which is the
 * oldest. keyring_encode() always writes that line, so rotating the cluster keys never changes the
 * store key. */
MUST_USE enum err keyring_decode(struct bytes file, struct keyring *ring);
MUST_USE enum err keyring_encode(const struct keyring *ring, struct buffer *out);
/* Create a keyring with the one random key `secret`. ERR_MALFORMED for an invalid cluster id. */
MUST_USE enum err keyring_init(struct keyring *ring, const char *cluster, const uint8_t secret[32]);
/* Returns NULL if no key has this id. */
const struct cluster_key *keyring_find(const struct keyring *ring, uint32_t id);
struct cluster_key cluster_key_from_secret(const uint8_t secret[32]);
bool keyring_has_store_key(const struct keyring *ring);
/* The keys to try when decrypting, starting with the current one. NULL after the last. */
const uint8_t *keyring_store_key_at(const struct keyring *ring, uint32_t index);
void keyring_wipe(struct keyring *ring);
/* A cluster id is also used as a directory name: 1 to CLUSTER_ID_MAX_LEN bytes, without control
 * characters, '/' or a leading '.'. */
bool keyring_is_valid_cluster_id(const char *cluster);
/* A 4-byte unkeyed hash of the cluster id. Only for diagnostics, not for authentication. */
uint32_t keyring_cluster_tag(const char *cluster);
