/* A node's trust state: its security mode, the cluster CA, its certificate and the revoked nodes.
 *
 * The node owns one struct trust and updates it in place between steps; the transport and the cores
 * borrow it. It holds no secret. A NULL or zeroed struct means shared-key mode. */
#pragma once

#include "core/proto/certificate.h"

/* Wire format. A cluster only moves down this list. */
enum trust_mode {
	TRUST_SHARED_KEY, /* the cluster key grants every role */
	TRUST_CONVERTING, /* nodes present certificates and sign, but do not require either */
	TRUST_SECURE,     /* a peer has only the rights of its certificate */
};

struct trust {
	enum trust_mode mode;
	uint8_t ca_key[32];
	struct certificate certificate; /* this node's; absent until it has enrolled */
	/* Certificates with an earlier expires_s are refused. The cluster sets this time. The local
	 * clock is never used, so a wrong clock or a long power-off cannot lock a node out. */
	uint64_t expiry_cutoff_s;
	const struct id *revoked; /* sorted by id_cmp(); borrowed */
	uint32_t revoked_count;
};

enum trust_verdict {
	TRUST_ACCEPTED,
	TRUST_REVOKED,
	TRUST_NO_CERTIFICATE,
	TRUST_BAD_CERTIFICATE, /* for another key, or not signed by this cluster's CA */
	TRUST_WRONG_ROLE,
	TRUST_EXPIRED,
};

static inline bool trust_has_ca(const struct trust *trust)
{
	return trust != NULL && trust->mode != TRUST_SHARED_KEY;
}

static inline bool trust_is_secure(const struct trust *trust)
{
	return trust != NULL && trust->mode == TRUST_SECURE;
}

bool trust_is_revoked(const struct trust *trust, struct id node);
/* A worker's certificate also serves a member-only node. A certificate with ROLE_MEMBER grants no
 * other role: it has ROLE_WORKER only because its holder claims that role in the handshake. */
bool trust_grants_roles(const struct certificate *certificate, uint32_t roles);
/* Decide whether `certificate` lets the holder of `key` take all of `roles`, whatever the mode.
 * `verified` skips the signature check, for a certificate that has passed it before. TRUST_EXPIRED
 * means that nothing else is wrong. */
enum trust_verdict trust_check(const struct trust *trust, const struct certificate *certificate,
			       const uint8_t key[32], uint8_t roles, bool verified);
/* A clause about the peer, such as "it has been revoked". */
const char *trust_verdict_text(enum trust_verdict verdict);

/* The pre-shared key of enrolment links. Anyone who has seen an invite can derive it, so it grants
 * nothing; it only keeps a node silent towards strangers. */
void trust_enrolment_key(const uint8_t ca_key[32], struct cluster_key *out);
/* The same as a keyring. `cluster` must be a valid cluster id. */
void trust_enrolment_keyring(const char *cluster, const uint8_t ca_key[32], struct keyring *out);
