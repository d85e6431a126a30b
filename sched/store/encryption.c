/* Authenticated encryption of batches and snapshot chunks, using libsodium. */
#include "sched/store/encryption.h"

#include <string.h>

#include <sodium.h>

#include "core/base/must.h"

enum { NONCE_LEN = 24, TAG_LEN = 16, AAD_LEN = 14 + 16 + 4 * 8 };

_Static_assert(NONCE_LEN + TAG_LEN == ENCRYPTION_OVERHEAD, "overhead is the nonce plus the tag");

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
	uint8_t *dest;

	if (sealed.len < ENCRYPTION_OVERHEAD)
		return ERR_TRUNCATED;
	dest = buffer_reserve(out, sealed.len - ENCRYPTION_OVERHEAD + 1);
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
