/* Authenticated encryption of batches and snapshot chunks, using libsodium. */
#include "sched/store/encryption.h"

#include <string.h>

#include <sodium.h>

#include "core/base/must.h"

enum { NONCE_LEN = 24, TAG_LEN = 16, AAD_LEN = 14 + 16 + 4 * 8 };

static_assert(NONCE_LEN + TAG_LEN == ENCRYPTION_OVERHEAD, "overhead is the nonce plus the tag");

static void encode_aad(const struct encryption_context *context, uint8_t out[AAD_LEN])
{
	memcpy(out, "witan store 1", 14);
	memcpy(out + 14, context->store.b, 16);
	put_u64(out + 30, context->epoch.generation);
	put_u64(out + 38, context->epoch.term);
	put_u64(out + 46, context->index);
	put_u64(out + 54, context->chunk);
}

enum err encryption_seal(const uint8_t key[32], const struct encryption_context *context,
			 struct bytes plaintext, struct buffer *out)
{
	uint8_t aad[AAD_LEN], nonce[NONCE_LEN];
	crypto_generichash_state hash;
	unsigned long long len;
	uint8_t *dest = buffer_reserve(out, plaintext.len + ENCRYPTION_OVERHEAD);

	if (dest == NULL)
		return ERR_FULL;
	encode_aad(context, aad);
	crypto_generichash_init(&hash, key, 32, sizeof(nonce));
	crypto_generichash_update(&hash, aad, sizeof(aad));
	crypto_generichash_update(&hash, plaintext.data, plaintext.len);
	crypto_generichash_final(&hash, nonce, sizeof(nonce));
	memcpy(dest, nonce, sizeof(nonce));
	crypto_aead_xchacha20poly1305_ietf_encrypt(dest + NONCE_LEN, &len, plaintext.data,
						   plaintext.len, aad, sizeof(aad), NULL, nonce,
						   key);
	must(len == plaintext.len + TAG_LEN);
	out->len += plaintext.len + ENCRYPTION_OVERHEAD;
	return OK;
}

enum err encryption_open(const uint8_t key[32], const struct encryption_context *context,
			 struct bytes sealed, struct buffer *out)
{
	uint8_t aad[AAD_LEN];
	unsigned long long len;

	if (sealed.len < ENCRYPTION_OVERHEAD)
		return ERR_TRUNCATED;
	uint8_t *dest = buffer_reserve(out, sealed.len - ENCRYPTION_OVERHEAD + 1);
	if (dest == NULL)
		return ERR_FULL;
	encode_aad(context, aad);
	if (crypto_aead_xchacha20poly1305_ietf_decrypt(dest, &len, NULL, sealed.data + NONCE_LEN,
						       sealed.len - NONCE_LEN, aad, sizeof(aad),
						       sealed.data, key) != 0)
		return ERR_AUTH;
	must(len == sealed.len - ENCRYPTION_OVERHEAD);
	out->len += sealed.len - ENCRYPTION_OVERHEAD;
	return OK;
}

enum err encryption_open_any(const struct keyring *ring, const struct encryption_context *context,
			     struct bytes sealed, struct buffer *out, bool *stale)
{
	enum err err = ERR_AUTH;
	const uint8_t *key;
	uint32_t tried = 0;

	while (err == ERR_AUTH && (key = keyring_store_key_at(ring, tried++)) != NULL)
		err = encryption_open(key, context, sealed, out);
	if (err == OK && tried > 1 && stale != NULL)
		*stale = true;
	return err;
}

void rekey_tracker_update(struct rekey_tracker *tracker, const struct keyring *ring)
{
	uint8_t id[crypto_shorthash_BYTES];

	crypto_shorthash(id, (const uint8_t *)"id", 2, ring->store_key);
	tracker->due |= tracker->key_id != 0 && tracker->key_id != get_u64(id);
	tracker->key_id = get_u64(id);
}

void store_tag_extend(struct store_tag *tag, const uint8_t key[32], struct bytes data)
{
	static const uint8_t purpose[crypto_generichash_blake2b_PERSONALBYTES] = "witan store tag";
	crypto_generichash_blake2b_state hash;

	crypto_generichash_blake2b_init_salt_personal(&hash, key, 32, STORE_TAG_LEN, NULL, purpose);
	crypto_generichash_blake2b_update(&hash, tag->b, STORE_TAG_LEN);
	crypto_generichash_blake2b_update(&hash, data.data, data.len);
	crypto_generichash_blake2b_final(&hash, tag->b, STORE_TAG_LEN);
}

bool store_tag_matches(const struct store_tag *tag, struct bytes received)
{
	return received.len == STORE_TAG_LEN && crypto_verify_32(tag->b, received.data) == 0;
}
