/* A node's credentials: its certificate, the trust bundle and the keys that its role may have.
 *
 * In secure mode they are stored in one file in the node's data directory, which takes the place of
 * the keyring file. The node updates the struct in place, and the cores borrow `trust` and the
 * keyrings. The struct points into itself: copy it with credentials_copy(). */
#pragma once

#include "core/proto/trust_bundle.h"

#define CREDENTIALS_FILE "credentials" /* mode 0600 */
/* The file, or a message that holds it: a bundle, and under 2 KiB for the rest. */
#define CREDENTIALS_MAX (TRUST_BUNDLE_MAX + 4096u)
/* Scheduler addresses that a node remembers, in case it misses a rotation. */
#define CREDENTIALS_CONTACTS_MAX 16u
#define SHARED_KEYS_MAX          (KEYRING_KEYS_MAX - 1) /* leaves room for the new key */
/* A scheduler that is this far behind still writes with a key that the cluster has not dropped. */
#define LATER_STORE_KEYS (STORE_SALTS_MAX - 4)

struct credentials {
	struct trust trust;
	struct keyring keyring;           /* in secure mode, a worker's has no store key */
	struct keyring scheduler_keyring; /* for the schedulers view; without store keys */
	uint8_t ca_secret[32];            /* all zero on a worker */

	/* From shared-key mode. The cluster keys are kept until the conversion ends. Schedulers keep
	 * the store key for old backups; it is all zero in a cluster that was always secure. */
	uint8_t shared_keys[SHARED_KEYS_MAX][32];
	uint32_t shared_key_count;
	uint8_t shared_store_key[32];

	struct addr contacts[CREDENTIALS_CONTACTS_MAX];
	uint32_t contact_count;
	struct trust_bundle bundle;
};

/* Shared-key mode. Such credentials cannot be encoded. */
void credentials_from_keyring(struct credentials *out, const struct keyring *keyring);
/* Create a secure cluster, and the credentials of its first scheduler, whose public key is
 * `node_key`. ERR_MALFORMED for an invalid cluster id. */
MUST_USE enum err credentials_create(struct credentials *out, const char *cluster,
				     const uint8_t random[32], const uint8_t node_key[32],
				     uint64_t wall_s);
/* Make another node's credentials from a scheduler's. ROLE_SCHEDULER implies ROLE_WORKER. */
void credentials_issue(const struct credentials *issuer, const uint8_t node_key[32], uint8_t roles,
		       struct credentials *out);
/* Recompute a scheduler's keys and certificate after `bundle` has changed. */
void credentials_derive(struct credentials *c);
bool credentials_has_ca_secret(const struct credentials *c);
/* The 32 bytes that the HTTPS CA and the backup key derive from. They change only when a conversion
 * completes. Schedulers only. */
const uint8_t *credentials_stable_secret(const struct credentials *c);
/* The store keys of the next LATER_STORE_KEYS rotations, with which a saved copy of the credentials
 * reads a database. `out` has none on a worker, or outside secure mode. */
void credentials_later_store_keys(const struct credentials *c, struct keyring *out);
void credentials_copy(struct credentials *to, const struct credentials *from);
void credentials_wipe(struct credentials *c);

/* The file is "witan-credentials 1\n", one msgpack array and a checksum. The caller checks that
 * trust.certificate.key is the node's. On failure `out` is wiped. */
MUST_USE enum err credentials_encode(const struct credentials *c, struct buffer *out);
MUST_USE enum err credentials_decode(struct bytes file, struct credentials *out);
/* Wipe and free a buffer that holds encoded credentials. */
void credentials_buffer_fini(struct buffer *encoded);

/* --- RPC_CREDENTIALS: a node asks a scheduler for its current credentials --- */

struct credentials_request {
	uint8_t key[32]; /* must be the caller's, as authenticated by the link */
	uint8_t roles;   /* wanted; ignored if the certificate is valid */
	struct certificate certificate;
	uint64_t saved_digest; /* of the bundle that is on the caller's disk; 0 if none */
	struct bytes invite;   /* a new node's secret, or empty */
	struct bytes bundle;   /* the caller's, if the scheduler seems to be behind; or empty */
	bool or_spare;         /* with `invite`: see struct invite_request */
};

MUST_USE enum err credentials_request_encode(const struct credentials_request *request,
					     struct buffer *out);
/* The result borrows from `arguments`. */
MUST_USE enum err credentials_request_decode(struct bytes arguments,
					     struct credentials_request *out);

/* The response is empty if the caller is up to date. Otherwise it is a grant: the caller's new
 * credentials file, followed by the CA's signature of it. */
MUST_USE enum err credentials_grant_encode(const struct credentials *issuer,
					   const uint8_t node_key[32], uint8_t roles,
					   struct buffer *out);
/* ERR_AUTH unless the grant is for `node_key` and from `ca_key`. NULL accepts any CA. */
MUST_USE enum err credentials_grant_decode(struct bytes grant, const uint8_t *ca_key,
					   const uint8_t node_key[32], struct credentials *out);
