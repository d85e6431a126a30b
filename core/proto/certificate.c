/* Encoding, signing and verification of node certificates. */
#include "core/proto/certificate.h"

#include <assert.h>
#include <string.h>

#include "core/base/must.h"

#define FORMAT_VERSION   1u
#define KEY_OFFSET       1u
#define ROLES_OFFSET     33u
#define ISSUED_OFFSET    34u
#define EXPIRES_OFFSET   42u
#define SIGNATURE_OFFSET 50u
#define SIGNATURE_DOMAIN "witan-certificate-1"
#define DOMAIN_LEN       (sizeof(SIGNATURE_DOMAIN) - 1)

static_assert(CERTIFICATE_LEN == SIGNATURE_OFFSET + 64, "the signature ends the certificate");
static_assert(CERTIFICATE_LEN <= CERTIFICATE_MAX, "a certificate fits a hello");

void certificate_encode(const struct certificate *certificate, uint8_t out[CERTIFICATE_LEN])
{
	out[0] = FORMAT_VERSION;
	memcpy(out + KEY_OFFSET, certificate->key, sizeof(certificate->key));
	out[ROLES_OFFSET] = certificate->roles;
	put_u64(out + ISSUED_OFFSET, certificate->issued_s);
	put_u64(out + EXPIRES_OFFSET, certificate->expires_s);
	memcpy(out + SIGNATURE_OFFSET, certificate->signature, sizeof(certificate->signature));
}

enum err certificate_decode(struct bytes encoded, struct certificate *out)
{
	*out = (struct certificate){0};
	if (encoded.len == 0)
		return OK;
	if (encoded.data[0] != FORMAT_VERSION)
		return ERR_VERSION;
	if (encoded.len != CERTIFICATE_LEN || encoded.data[ROLES_OFFSET] == 0)
		return ERR_MALFORMED;
	memcpy(out->key, encoded.data + KEY_OFFSET, sizeof(out->key));
	out->roles = encoded.data[ROLES_OFFSET];
	out->issued_s = get_u64(encoded.data + ISSUED_OFFSET);
	out->expires_s = get_u64(encoded.data + EXPIRES_OFFSET);
	memcpy(out->signature, encoded.data + SIGNATURE_OFFSET, sizeof(out->signature));
	return OK;
}

void certificate_pack(struct pack *p, const struct certificate *certificate)
{
	uint8_t encoded[CERTIFICATE_LEN];

	certificate_encode(certificate, encoded);
	pack_bin(p, bytes_of(encoded, certificate_is_present(certificate) ? sizeof(encoded) : 0));
}

void certificate_unpack(struct unpack *u, struct certificate *out)
{
	enum err err = certificate_decode(unpack_bin(u, CERTIFICATE_MAX), out);

	if (err)
		unpack_fail(u, err);
}

static struct bytes signed_bytes(const struct certificate *certificate,
				 uint8_t scratch[DOMAIN_LEN + CERTIFICATE_LEN])
{
	memcpy(scratch, SIGNATURE_DOMAIN, DOMAIN_LEN);
	certificate_encode(certificate, scratch + DOMAIN_LEN);
	return bytes_of(scratch, DOMAIN_LEN + SIGNATURE_OFFSET);
}

void certificate_sign(struct certificate *certificate, const struct identity *ca)
{
	uint8_t scratch[DOMAIN_LEN + CERTIFICATE_LEN];

	must(certificate_is_present(certificate));

	identity_sign(ca, signed_bytes(certificate, scratch), certificate->signature);
}

bool certificate_verify(const struct certificate *certificate, const uint8_t ca_key[32])
{
	uint8_t scratch[DOMAIN_LEN + CERTIFICATE_LEN];

	return certificate_is_present(certificate) &&
	       identity_verify(ca_key, signed_bytes(certificate, scratch), certificate->signature);
}

bool certificate_equal(const struct certificate *a, const struct certificate *b)
{
	return a->roles == b->roles && a->issued_s == b->issued_s && a->expires_s == b->expires_s &&
	       memcmp(a->key, b->key, sizeof(a->key)) == 0 &&
	       memcmp(a->signature, b->signature, sizeof(a->signature)) == 0;
}
