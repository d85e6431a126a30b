/* Key derivation, and the encodings of credentials. */
#include "core/proto/credentials.h"

#include <sodium.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "core/proto/unpack_items.h"

#define FILE_HEADER    BYTES("witan-credentials 1\n")
#define FILE_FIELDS    8u
#define SECRET_LEN     ((size_t)32)
#define CHECKSUM_LEN   16u
#define SIGNATURE_LEN  64u
#define INVITE_LEN_MAX 256u
#define STORE_PURPOSE  "witan store key 1"

/* --- Derivation --- */

static void derive(uint8_t out[SECRET_LEN], const struct credentials *c, const char *purpose,
		   const struct key_salt *salt)
{
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, c->ca_secret, SECRET_LEN, SECRET_LEN);
	crypto_generichash_update(&hash, salt->b, sizeof(salt->b));
	crypto_generichash_update(&hash, (const uint8_t *)purpose, strlen(purpose));
	crypto_generichash_final(&hash, out, SECRET_LEN);
}

static void add_derived_key(struct keyring *ring, const struct credentials *c, const char *purpose,
			    const struct key_salt *salt)
{
	uint8_t secret[SECRET_LEN];

	derive(secret, c, purpose, salt);
	ring->keys[ring->count++] = cluster_key_from_secret(secret);
	sodium_memzero(secret, sizeof(secret));
}

static void derive_cluster_keys(struct keyring *ring, const struct credentials *c,
				const char *purpose)
{
	const struct trust_bundle *bundle = &c->bundle;

	sodium_memzero(ring->keys, sizeof(ring->keys));
	ring->count = 0;
	if (bundle->phase != ROTATION_INSTALL)
		add_derived_key(ring, c, purpose, &bundle->salt);
	for (uint32_t i = 0; i < c->shared_key_count; i++)
		ring->keys[ring->count++] = cluster_key_from_secret(c->shared_keys[i]);
	if (bundle->mode == TRUST_SECURE && bundle->phase != ROTATION_STABLE)
		add_derived_key(ring, c, purpose, &bundle->previous_salt);
	if (bundle->phase == ROTATION_INSTALL)
		add_derived_key(ring, c, purpose, &bundle->salt);
}

static void derive_store_keys(struct credentials *c)
{
	const struct trust_bundle *bundle = &c->bundle;
	const uint32_t current = bundle->phase == ROTATION_INSTALL && bundle->rotates_store;
	const uint32_t count =
		bundle->store_salt_count + !sodium_is_zero(c->shared_store_key, SECRET_LEN);
	struct keyring *ring = &c->keyring;

	ring->other_store_key_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		uint8_t *key = i == current ? ring->store_key
					    : ring->other_store_keys[ring->other_store_key_count++];

		if (i < bundle->store_salt_count)
			derive(key, c, STORE_PURPOSE, &bundle->store_salts[i]);
		else
			memcpy(key, c->shared_store_key, SECRET_LEN);
	}
}

void credentials_later_store_keys(const struct credentials *c, struct keyring *out)
{
	keyring_wipe(out);
	if (!trust_is_secure(&c->trust) || !credentials_has_ca_secret(c))
		return;
	memcpy(out->cluster, c->keyring.cluster, sizeof(out->cluster));
	for (uint32_t rotations = 1; rotations <= LATER_STORE_KEYS; rotations++) {
		const struct key_salt salt = trust_bundle_later_store_salt(&c->bundle, rotations);

		derive(rotations == 1 ? out->store_key
				      : out->other_store_keys[out->other_store_key_count++],
		       c, STORE_PURPOSE, &salt);
	}
}

/* Fill in all that follows from the bundle, and drop the shared keys once they are obsolete. */
static void apply_bundle(struct credentials *c)
{
	c->trust.mode = c->bundle.mode;
	c->trust.expiry_cutoff_s = c->bundle.expiry_cutoff_s;
	c->trust.revoked = c->bundle.revoked;
	c->trust.revoked_count = c->bundle.revoked_count;
	memcpy(c->trust.ca_key, c->bundle.ca_key, sizeof(c->trust.ca_key));
	memcpy(c->scheduler_keyring.cluster, c->keyring.cluster, sizeof(c->keyring.cluster));
	if (c->bundle.mode == TRUST_SECURE) {
		sodium_memzero(c->shared_keys, sizeof(c->shared_keys));
		c->shared_key_count = 0;
	}
	if (credentials_has_ca_secret(c)) {
		derive_cluster_keys(&c->keyring, c, "witan cluster key 1");
		derive_cluster_keys(&c->scheduler_keyring, c, "witan scheduler key 1");
		derive_store_keys(c);
		return;
	}
	if (c->bundle.mode == TRUST_SECURE)
		sodium_memzero(c->shared_store_key, SECRET_LEN);
	memcpy(c->keyring.store_key, c->shared_store_key, SECRET_LEN);
	sodium_memzero(c->keyring.other_store_keys, sizeof(c->keyring.other_store_keys));
	c->keyring.other_store_key_count = 0;
	keyring_wipe(&c->scheduler_keyring);
}

static void sign_certificate(struct credentials *c)
{
	struct identity ca;

	must(credentials_has_ca_secret(c));
	identity_from_seed(&ca, c->ca_secret);
	if (c->trust.certificate.roles & (ROLE_SCHEDULER | ROLE_MEMBER))
		c->trust.certificate.roles |= ROLE_WORKER;
	c->trust.certificate.issued_s = c->bundle.issued_s;
	c->trust.certificate.expires_s = c->bundle.expires_s;
	certificate_sign(&c->trust.certificate, &ca);
	identity_wipe(&ca);
}

void credentials_derive(struct credentials *c)
{
	sign_certificate(c);
	apply_bundle(c);
}

void credentials_from_keyring(struct credentials *out, const struct keyring *keyring)
{
	credentials_wipe(out);
	out->keyring = *keyring;
	out->shared_key_count = keyring->count < SHARED_KEYS_MAX ? keyring->count : SHARED_KEYS_MAX;
	for (uint32_t i = 0; i < out->shared_key_count; i++)
		memcpy(out->shared_keys[i], keyring->keys[i].secret, SECRET_LEN);
	memcpy(out->shared_store_key, keyring->store_key, SECRET_LEN);
}

enum err credentials_create(struct credentials *out, const char *cluster, const uint8_t random[32],
			    const uint8_t node_key[32], uint64_t wall_s)
{
	struct trust_bundle *bundle = &out->bundle;
	struct identity ca;

	credentials_wipe(out);
	if (!keyring_is_valid_cluster_id(cluster))
		return ERR_MALFORMED;
	memcpy(out->keyring.cluster, cluster, strlen(cluster) + 1);
	memcpy(out->ca_secret, random, SECRET_LEN);
	memcpy(out->trust.certificate.key, node_key, sizeof(out->trust.certificate.key));
	out->trust.certificate.roles = ROLE_SCHEDULER;
	/* The first salts are zero: the secret is as new as the keys. */
	bundle->mode = TRUST_SECURE;
	bundle->generation = 1;
	bundle->store_salt_count = 1;
	trust_bundle_renew(bundle, wall_s);
	identity_from_seed(&ca, random);
	trust_bundle_publish(bundle, &ca);
	identity_wipe(&ca);
	credentials_derive(out);
	return OK;
}

void credentials_issue(const struct credentials *issuer, const uint8_t node_key[32], uint8_t roles,
		       struct credentials *out)
{
	credentials_copy(out, issuer);
	memcpy(out->trust.certificate.key, node_key, sizeof(out->trust.certificate.key));
	out->trust.certificate.roles = roles;
	sign_certificate(out);
	if (!(roles & ROLE_SCHEDULER))
		sodium_memzero(out->ca_secret, SECRET_LEN);
	apply_bundle(out);
}

bool credentials_has_ca_secret(const struct credentials *c)
{
	return !sodium_is_zero(c->ca_secret, SECRET_LEN);
}

const uint8_t *credentials_stable_secret(const struct credentials *c)
{
	return trust_is_secure(&c->trust) ? c->ca_secret : c->shared_store_key;
}

void credentials_copy(struct credentials *to, const struct credentials *from)
{
	*to = *from;
	to->trust.revoked = to->bundle.revoked;
}

void credentials_wipe(struct credentials *c)
{
	sodium_memzero(c, sizeof(*c));
}

/* --- The file --- */

void credentials_buffer_fini(struct buffer *encoded)
{
	if (encoded->data)
		sodium_memzero(encoded->data, encoded->capacity);
	buffer_fini(encoded);
}

enum err credentials_encode(const struct credentials *c, struct buffer *out)
{
	uint8_t checksum[CHECKSUM_LEN];

	must(trust_has_ca(&c->trust));
	struct pack p = pack_to(out);
	pack_raw(&p, FILE_HEADER);
	pack_array(&p, FILE_FIELDS);
	pack_str(&p, c->keyring.cluster);
	certificate_pack(&p, &c->trust.certificate);
	trust_bundle_pack(&p, &c->bundle);
	pack_array(&p, c->contact_count);
	for (uint32_t i = 0; i < c->contact_count; i++)
		pack_addr(&p, c->contacts[i]);
	pack_array(&p, c->keyring.count);
	for (uint32_t i = 0; i < c->keyring.count; i++)
		pack_bin(&p, bytes_of(c->keyring.keys[i].secret, SECRET_LEN));
	pack_bin(&p, bytes_of(c->shared_keys, c->shared_key_count * SECRET_LEN));
	pack_bin(&p, bytes_of(c->shared_store_key, SECRET_LEN));
	pack_bin(&p, bytes_of(c->ca_secret, SECRET_LEN));
	if (pack_err(&p) == OK) {
		crypto_generichash(checksum, sizeof(checksum), out->data + p.start_len,
				   out->len - p.start_len, NULL, 0);
		pack_raw(&p, bytes_of(checksum, sizeof(checksum)));
	}
	return pack_end(&p);
}

static enum err decode_fields(struct bytes record, struct credentials *c)
{
	struct unpack u;

	uint32_t count = unpack_begin(&u, record, FILE_FIELDS);
	unpack_str(&u, c->keyring.cluster, sizeof(c->keyring.cluster));
	certificate_unpack(&u, &c->trust.certificate);
	if (trust_bundle_decode(unpack_raw(&u, TRUST_BUNDLE_MAX), &c->bundle) != OK)
		unpack_fail(&u, ERR_MALFORMED);
	c->contact_count = unpack_array_in(&u, 0, CREDENTIALS_CONTACTS_MAX);
	for (uint32_t i = 0; i < c->contact_count; i++)
		c->contacts[i] = unpack_addr(&u);
	c->keyring.count = unpack_array_in(&u, 1, KEYRING_KEYS_MAX);
	for (uint32_t i = 0; i < c->keyring.count; i++) {
		unpack_items(&u, c->keyring.keys[i].secret, SECRET_LEN, 1, 1);
		c->keyring.keys[i] = cluster_key_from_secret(c->keyring.keys[i].secret);
	}
	c->shared_key_count = unpack_items(&u, c->shared_keys, SECRET_LEN, 0, SHARED_KEYS_MAX);
	unpack_items(&u, c->shared_store_key, SECRET_LEN, 1, 1);
	unpack_items(&u, c->ca_secret, SECRET_LEN, 1, 1);
	if (!keyring_is_valid_cluster_id(c->keyring.cluster) ||
	    !certificate_is_present(&c->trust.certificate) ||
	    credentials_has_ca_secret(c) != ((c->trust.certificate.roles & ROLE_SCHEDULER) != 0))
		unpack_fail(&u, ERR_MALFORMED);
	return unpack_end(&u, count - FILE_FIELDS);
}

enum err credentials_decode(struct bytes file, struct credentials *out)
{
	const struct bytes header = FILE_HEADER;
	uint8_t checksum[CHECKSUM_LEN];

	credentials_wipe(out);
	if (file.len < header.len + CHECKSUM_LEN || memcmp(file.data, header.data, header.len) != 0)
		return ERR_MALFORMED;
	file.len -= CHECKSUM_LEN;
	crypto_generichash(checksum, sizeof(checksum), file.data, file.len, NULL, 0);
	if (memcmp(checksum, file.data + file.len, CHECKSUM_LEN) != 0)
		return ERR_CORRUPT;

	enum err err = decode_fields(bytes_of(file.data + header.len, file.len - header.len), out);
	if (err)
		credentials_wipe(out);
	else
		apply_bundle(out);
	return err;
}

/* --- The exchange --- */

CODEC_TYPE(certificate, struct certificate, certificate_pack, certificate_unpack);

CODEC(credentials_request,
      FIELD_FIXED(key),
      FIELD_U8(roles),
      FIELD_CUSTOM(certificate, certificate),
      FIELD_U64(saved_digest),
      FIELD_BIN(invite, INVITE_LEN_MAX),
      FIELD_BIN(bundle, TRUST_BUNDLE_MAX),
      FIELDS_IF_SET(FIELD_BOOL(or_spare)));

enum err credentials_grant_encode(const struct credentials *issuer, const uint8_t node_key[32],
				  uint8_t roles, struct buffer *out)
{
	const size_t start = out->len;
	uint8_t signature[SIGNATURE_LEN];
	struct credentials issued;
	struct identity ca;

	credentials_issue(issuer, node_key, roles, &issued);
	enum err err = credentials_encode(&issued, out);
	credentials_wipe(&issued);
	if (err)
		return err;
	identity_from_seed(&ca, issuer->ca_secret);
	identity_sign(&ca, bytes_of(out->data + start, out->len - start), signature);
	identity_wipe(&ca);
	return buffer_append(out, bytes_of(signature, sizeof(signature)));
}

enum err credentials_grant_decode(struct bytes grant, const uint8_t *ca_key,
				  const uint8_t node_key[32], struct credentials *out)
{
	if (grant.len < SIGNATURE_LEN)
		return ERR_TRUNCATED;

	const struct bytes file = bytes_of(grant.data, grant.len - SIGNATURE_LEN);
	enum err err = credentials_decode(file, out);
	if (err)
		return err;
	if ((!ca_key || memcmp(ca_key, out->trust.ca_key, sizeof(out->trust.ca_key)) == 0) &&
	    memcmp(out->trust.certificate.key, node_key, sizeof(out->trust.certificate.key)) == 0 &&
	    identity_verify(out->trust.ca_key, file, file.data + file.len))
		return OK;
	credentials_wipe(out);
	return ERR_AUTH;
}
