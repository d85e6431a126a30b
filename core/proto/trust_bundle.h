/* The trust bundle: a secure cluster's mode, key versions and revoked nodes, signed by its CA.
 *
 * Every node has a copy, and the director commits each new version to the store. It holds no key.
 * Keys are derived from its salts and the CA's secret (core/proto/credentials.h), so any
 * scheduler that sees a bundle has the keys, and no worker does. */
#pragma once

#include "core/proto/trust.h"

/* A revocation is permanent. At the limit, further ones are refused. */
#define REVOKED_NODES_MAX 4096u
/* Schedulers in a cluster that is being converted; real clusters have three or five. */
#define CONVERTED_SCHEDULERS_MAX 64u
#define STORE_SALTS_MAX          KEYRING_OTHER_STORE_KEYS_MAX
/* The encoding of a bundle in which every list is full, rounded up. */
#define TRUST_BUNDLE_MAX       (68u << 10)
#define CERTIFICATE_LIFETIME_S (90u * 86400u)

/* Wire format. A rotation goes through INSTALL and SWITCH, and back to STABLE. */
enum rotation_phase {
	ROTATION_STABLE,  /* one key */
	ROTATION_INSTALL, /* the old key encrypts, and both decrypt */
	ROTATION_SWITCH,  /* the new key encrypts, and both decrypt */
};

struct key_salt {
	uint8_t b[16];
};

struct trust_bundle {
	uint8_t ca_key[32];
	uint64_t version; /* 0 in shared-key mode */
	enum trust_mode mode;

	/* Certificates. All are issued with the same times. */
	uint64_t issued_s, expires_s;
	uint64_t expiry_cutoff_s;

	/* Keys. */
	enum rotation_phase phase;
	uint32_t generation; /* of the newest cluster key, counted from 1 */
	bool rotates_store;  /* this rotation also installs store_salts[0] */
	bool rotate_again;   /* a node that may know the new key was revoked meanwhile */
	bool forced;         /* this rotation does not wait for nodes that fail to confirm */
	struct key_salt salt, previous_salt;
	uint32_t store_salt_count;
	struct key_salt store_salts[STORE_SALTS_MAX]; /* newest first; at least one */

	/* TRUST_CONVERTING: the only nodes that are given a scheduler's credentials. */
	uint32_t scheduler_count;
	struct id schedulers[CONVERTED_SCHEDULERS_MAX];

	uint32_t revoked_count;
	struct id revoked[REVOKED_NODES_MAX]; /* sorted by id_cmp() */
	uint8_t signature[64];
};

/* Increment the version and sign. Call after changing a bundle. */
void trust_bundle_publish(struct trust_bundle *bundle, const struct identity *ca);
bool trust_bundle_verify(const struct trust_bundle *bundle, const uint8_t ca_key[32]);
/* Identifies a signed bundle; 0 for a zeroed one. */
uint64_t trust_bundle_digest(const struct trust_bundle *bundle);
void trust_bundle_pack(struct pack *p, const struct trust_bundle *bundle);
/* Checks the format, not the signature. */
MUST_USE enum err trust_bundle_decode(struct bytes encoded, struct trust_bundle *out);
/* The digest of an encoded bundle, without decoding it; 0 if `encoded` is not one. */
uint64_t trust_bundle_peek_digest(struct bytes encoded);
/* True until a conversion has passed ROTATION_INSTALL. Nothing depends on the CA before that, and a
 * director that lacks its secret makes a new one. */
bool trust_bundle_is_provisional(const struct trust_bundle *bundle);

/* The store salt after that many more rotations. Store salts count up, because the only copy of a
 * random one might be in the store that it encrypts. */
struct key_salt trust_bundle_later_store_salt(const struct trust_bundle *bundle,
					      uint32_t rotations);
/* Start a rotation, with `random` as the cluster key's salt. At STORE_SALTS_MAX the oldest store key
 * is dropped. */
void trust_bundle_rotate(struct trust_bundle *bundle, struct key_salt random, bool store_key);
/* Go to the next phase. Reaching ROTATION_STABLE also completes a conversion. */
void trust_bundle_advance(struct trust_bundle *bundle);
/* Replace all certificates. Whatever `wall_s` is, the current ones stay valid. */
void trust_bundle_renew(struct trust_bundle *bundle, uint64_t wall_s);
/* Fails with ERR_EXISTS or ERR_FULL. */
MUST_USE enum err trust_bundle_revoke(struct trust_bundle *bundle, struct id node);

/* Whether `a` is `b`, or a later version with all its revocations and store keys. */
bool trust_bundle_covers(const struct trust_bundle *a, const struct trust_bundle *b);
/* Make `bundle` cover `other` too. Versions diverge if a cluster is restored from an old copy. The
 * result does not depend on the order of the two, or on the scheduler that merges them. */
void trust_bundle_merge(struct trust_bundle *bundle, const struct trust_bundle *other,
			const struct identity *ca);
