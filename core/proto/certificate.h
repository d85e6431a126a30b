/* Node certificates: the cluster CA's statement that a node's key has certain roles.
 *
 *     encoding  version 1 | key 32 | roles 1 | issued_s 8 | expires_s 8 | signature 64
 *     signed    "witan-certificate-1", then the bytes before the signature
 *
 * Integers are little-endian. The CA is an Ed25519 key pair that belongs to one cluster.
 * core/proto/trust.h decides whether a certificate is accepted. */
#pragma once

#include <stdint.h>

#include "core/base/pack.h"
#include "core/proto/identity.h"

#define CERTIFICATE_LEN 114u

/* A zeroed struct means "no certificate". */
struct certificate {
	uint8_t key[32];    /* the node's Ed25519 public key */
	uint8_t roles;      /* the roles it may take, as a mask of enum node_role; never 0 */
	uint64_t issued_s;  /* Unix time, by the issuer's clock */
	uint64_t expires_s; /* see trust.expiry_cutoff_s */
	uint8_t signature[64];
};

static inline bool certificate_is_present(const struct certificate *certificate)
{
	return certificate->roles != 0;
}

/* Fill in the signature. The caller has set the other fields. */
void certificate_sign(struct certificate *certificate, const struct identity *ca);
/* Check the signature only. False for an absent certificate. */
bool certificate_verify(const struct certificate *certificate, const uint8_t ca_key[32]);
bool certificate_equal(const struct certificate *a, const struct certificate *b);

void certificate_encode(const struct certificate *certificate, uint8_t out[CERTIFICATE_LEN]);
/* Checks the format only. Empty input gives an absent certificate. */
MUST_USE enum err certificate_decode(struct bytes encoded, struct certificate *out);
/* As one msgpack bin, which is empty for an absent certificate. Errors are left in `p` or `u`. */
void certificate_pack(struct pack *p, const struct certificate *certificate);
void certificate_unpack(struct unpack *u, struct certificate *out);
