/* Encoding, signing, changing and merging of trust bundles. */
#include "core/proto/trust_bundle.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "core/proto/unpack_items.h"

#define FIELD_COUNT 17u
#define ITEM_LEN    ((size_t)16)

static_assert(sizeof(struct id) == ITEM_LEN && sizeof(struct key_salt) == ITEM_LEN,
	      "lists are encoded as one bin");

static void pack_signed_fields(struct pack *p, const struct trust_bundle *b)
{
	pack_bin(p, bytes_of(b->ca_key, sizeof(b->ca_key)));
	pack_u64(p, b->version);
	pack_u64(p, b->mode);
	pack_u64(p, b->issued_s);
	pack_u64(p, b->expires_s);
	pack_u64(p, b->expiry_cutoff_s);
	pack_u64(p, b->phase);
	pack_u64(p, b->generation);
	pack_bool(p, b->rotates_store);
	pack_bool(p, b->rotate_again);
	pack_bool(p, b->forced);
	pack_bin(p, bytes_of(&b->salt, ITEM_LEN));
	pack_bin(p, bytes_of(&b->previous_salt, ITEM_LEN));
	pack_bin(p, bytes_of(b->store_salts, b->store_salt_count * ITEM_LEN));
	pack_bin(p, bytes_of(b->schedulers, b->scheduler_count * ITEM_LEN));
	pack_bin(p, bytes_of(b->revoked, b->revoked_count * ITEM_LEN));
}

void trust_bundle_pack(struct pack *p, const struct trust_bundle *bundle)
{
	pack_array(p, FIELD_COUNT);
	pack_signed_fields(p, bundle);
	pack_bin(p, bytes_of(bundle->signature, sizeof(bundle->signature)));
}

static bool is_consistent(const struct trust_bundle *b)
{
	for (uint32_t i = 1; i < b->revoked_count; i++)
		if (id_cmp(b->revoked[i - 1], b->revoked[i]) >= 0)
			return false;
	if (b->version == 0 || b->phase > ROTATION_SWITCH)
		return false;
	if (b->mode == TRUST_CONVERTING)
		return b->phase != ROTATION_STABLE;
	return b->mode == TRUST_SECURE && (!b->rotates_store || b->store_salt_count > 1);
}

enum err trust_bundle_decode(struct bytes encoded, struct trust_bundle *out)
{
	struct unpack u;

	uint32_t count = unpack_begin(&u, encoded, FIELD_COUNT);
	unpack_items(&u, out->ca_key, sizeof(out->ca_key), 1, 1);
	out->version = unpack_u64(&u);
	out->mode = unpack_u8(&u);
	out->issued_s = unpack_u64(&u);
	out->expires_s = unpack_u64(&u);
	out->expiry_cutoff_s = unpack_u64(&u);
	out->phase = unpack_u8(&u);
	out->generation = unpack_u32(&u);
	out->rotates_store = unpack_bool(&u);
	out->rotate_again = unpack_bool(&u);
	out->forced = unpack_bool(&u);
	unpack_items(&u, &out->salt, ITEM_LEN, 1, 1);
	unpack_items(&u, &out->previous_salt, ITEM_LEN, 1, 1);
	out->store_salt_count = unpack_items(&u, out->store_salts, ITEM_LEN, 1, STORE_SALTS_MAX);
	out->scheduler_count =
		unpack_items(&u, out->schedulers, ITEM_LEN, 0, CONVERTED_SCHEDULERS_MAX);
	out->revoked_count = unpack_items(&u, out->revoked, ITEM_LEN, 0, REVOKED_NODES_MAX);
	unpack_items(&u, out->signature, sizeof(out->signature), 1, 1);
	if (!is_consistent(out))
		unpack_fail(&u, ERR_MALFORMED);
	return unpack_end(&u, count - FIELD_COUNT);
}

static struct buffer signed_bytes(const struct trust_bundle *bundle)
{
	struct buffer text = BUFFER_INIT(TRUST_BUNDLE_MAX);
	struct pack p = pack_to(&text);

	pack_str(&p, "witan-trust-bundle-1");
	pack_signed_fields(&p, bundle);
	must_ok(pack_end(&p));
	return text;
}

void trust_bundle_publish(struct trust_bundle *bundle, const struct identity *ca)
{
	memcpy(bundle->ca_key, ca->public_key, sizeof(bundle->ca_key));
	bundle->version++;
	must(is_consistent(bundle));

	AUTO_BUFFER text = signed_bytes(bundle);
	identity_sign(ca, buffer_bytes(&text), bundle->signature);
}

bool trust_bundle_verify(const struct trust_bundle *bundle, const uint8_t ca_key[32])
{
	AUTO_BUFFER text = signed_bytes(bundle);

	return memcmp(bundle->ca_key, ca_key, sizeof(bundle->ca_key)) == 0 &&
	       identity_verify(ca_key, buffer_bytes(&text), bundle->signature);
}

uint64_t trust_bundle_digest(const struct trust_bundle *bundle)
{
	return get_u64(bundle->signature);
}

uint64_t trust_bundle_peek_digest(struct bytes encoded)
{
	uint8_t signature[64] = {0};
	struct unpack u;

	unpack_begin(&u, encoded, FIELD_COUNT);
	unpack_skip(&u, FIELD_COUNT - 1);
	unpack_items(&u, signature, sizeof(signature), 1, 1);
	return get_u64(signature);
}

bool trust_bundle_is_provisional(const struct trust_bundle *bundle)
{
	return bundle->mode != TRUST_SECURE && bundle->phase != ROTATION_SWITCH;
}

/* --- Changes --- */

struct key_salt trust_bundle_later_store_salt(const struct trust_bundle *bundle, uint32_t rotations)
{
	struct key_salt salt = {0};
	uint64_t highest = 0;

	for (uint32_t i = 0; i < bundle->store_salt_count; i++)
		highest = MAX(highest, get_u64(bundle->store_salts[i].b));
	put_u64(salt.b, highest + rotations);
	return salt;
}

void trust_bundle_rotate(struct trust_bundle *bundle, struct key_salt random, bool store_key)
{
	must(bundle->phase == ROTATION_STABLE);

	bundle->phase = ROTATION_INSTALL;
	bundle->generation++;
	bundle->previous_salt = bundle->salt;
	bundle->salt = random;
	bundle->rotate_again = false;
	bundle->rotates_store = store_key;
	if (!store_key)
		return;
	const struct key_salt next = trust_bundle_later_store_salt(bundle, 1);

	bundle->store_salt_count += bundle->store_salt_count < STORE_SALTS_MAX;
	memmove(bundle->store_salts + 1, bundle->store_salts,
		(bundle->store_salt_count - 1) * ITEM_LEN);
	bundle->store_salts[0] = next;
}

void trust_bundle_advance(struct trust_bundle *bundle)
{
	must(bundle->phase != ROTATION_STABLE);

	if (bundle->phase == ROTATION_INSTALL) {
		bundle->phase = ROTATION_SWITCH;
		return;
	}
	bundle->phase = ROTATION_STABLE;
	bundle->mode = TRUST_SECURE;
	bundle->previous_salt = (struct key_salt){0};
	bundle->scheduler_count = 0;
	bundle->rotates_store = false;
	bundle->forced = false;
}

void trust_bundle_renew(struct trust_bundle *bundle, uint64_t wall_s)
{
	const uint64_t cutoff_s = wall_s < bundle->expires_s ? wall_s : bundle->expires_s;

	bundle->expiry_cutoff_s = MAX(bundle->expiry_cutoff_s, cutoff_s);
	bundle->issued_s = wall_s;
	bundle->expires_s = CERTIFICATE_LIFETIME_S +
			    (wall_s > bundle->expiry_cutoff_s ? wall_s : bundle->expiry_cutoff_s);
}

static bool is_revoked(const struct trust_bundle *bundle, struct id node)
{
	return trust_is_revoked(
		&(struct trust){.revoked = bundle->revoked, .revoked_count = bundle->revoked_count},
		node);
}

enum err trust_bundle_revoke(struct trust_bundle *bundle, struct id node)
{
	uint32_t i = bundle->revoked_count;

	if (is_revoked(bundle, node))
		return ERR_EXISTS;
	if (i == REVOKED_NODES_MAX)
		return ERR_FULL;
	for (; i > 0 && id_cmp(bundle->revoked[i - 1], node) > 0; i--)
		bundle->revoked[i] = bundle->revoked[i - 1];
	bundle->revoked[i] = node;
	bundle->revoked_count++;
	return OK;
}

/* --- Merging --- */

/* False if the list is full, because old salts are then dropped on purpose. */
static bool lacks_store_salt(const struct trust_bundle *bundle, const struct key_salt *salt)
{
	for (uint32_t i = 0; i < bundle->store_salt_count; i++)
		if (memcmp(&bundle->store_salts[i], salt, ITEM_LEN) == 0)
			return false;
	return bundle->store_salt_count < STORE_SALTS_MAX;
}

/* A total order in which secure mode always comes later. */
static int compare(const struct trust_bundle *a, const struct trust_bundle *b)
{
	if (a->mode != b->mode)
		return a->mode > b->mode ? 1 : -1;
	if (a->version != b->version)
		return a->version > b->version ? 1 : -1;
	return memcmp(a->signature, b->signature, sizeof(a->signature));
}

bool trust_bundle_covers(const struct trust_bundle *a, const struct trust_bundle *b)
{
	if (a->version <= b->version || a->mode < b->mode)
		return compare(a, b) == 0;
	for (uint32_t i = 0; i < b->store_salt_count; i++)
		if (lacks_store_salt(a, &b->store_salts[i]))
			return false;
	for (uint32_t i = 0; a->revoked_count < REVOKED_NODES_MAX && i < b->revoked_count; i++)
		if (!is_revoked(a, b->revoked[i]))
			return false;
	return true;
}

static void absorb(struct trust_bundle *later, const struct trust_bundle *earlier,
		   const struct identity *ca)
{
	if (trust_bundle_covers(later, earlier))
		return;
	for (uint32_t i = 0; i < earlier->store_salt_count; i++)
		if (lacks_store_salt(later, &earlier->store_salts[i]))
			later->store_salts[later->store_salt_count++] = earlier->store_salts[i];
	for (uint32_t i = 0; i < earlier->revoked_count; i++)
		if (trust_bundle_revoke(later, earlier->revoked[i]) == OK)
			later->rotate_again = true;
	later->version = MAX(later->version, earlier->version);
	trust_bundle_publish(later, ca);
}

void trust_bundle_merge(struct trust_bundle *bundle, const struct trust_bundle *other,
			const struct identity *ca)
{
	if (compare(bundle, other) >= 0) {
		absorb(bundle, other, ca);
		return;
	}
	const struct trust_bundle earlier = *bundle;

	*bundle = *other;
	absorb(bundle, &earlier, ca);
}
