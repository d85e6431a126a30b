/* Authenticated encryption of datagrams. */
#include "net/transport/seal.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "core/base/must.h"

/* Layout of the cleartext header, and of the encrypted inner header that precedes the body. */
#define CLUSTER_TAG_OFFSET 1u
#define KEY_ID_OFFSET      5u
#define NONCE_OFFSET       9u
#define CLEAR_HEADER_LEN   33u
#define BOOT_OFFSET        16u
#define COUNTER_OFFSET     24u
#define INNER_HEADER_LEN   32u
#define AUTH_TAG_LEN       crypto_aead_xchacha20poly1305_ietf_ABYTES
#define NONCE_LEN          crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define SCOPE_LEN          1u

static_assert(CLEAR_HEADER_LEN == NONCE_OFFSET + NONCE_LEN, "the nonce ends the clear header");
static_assert(SEAL_OVERHEAD == CLEAR_HEADER_LEN + INNER_HEADER_LEN + AUTH_TAG_LEN,
	      "SEAL_OVERHEAD must match the datagram layout");
static_assert(sizeof(((struct cluster_key *)0)->secret) ==
		      crypto_aead_xchacha20poly1305_ietf_KEYBYTES,
	      "cluster keys must have the cipher's key size");

void seal_init(struct seal *s, const struct keyring *keyring, struct id self, uint64_t boot,
	       const uint8_t random[32])
{
	crypto_generichash_state hash;
	uint8_t boot_bytes[8];

	must(keyring->count > 0);
	must(!id_is_none(self));

	*s = (struct seal){.keyring = keyring, .self = self, .boot = boot};
	s->cluster_tag = keyring_cluster_tag(keyring->cluster);
	for (unsigned i = 0; i < SEAL_SCOPE_COUNT; i++)
		replay_init(&s->replay[i], REPLAY_SENDERS_MAX);

	/* Hash in the sender and boot number, so that nonces stay unique even if `random`
	 * repeats. */
	put_u64(boot_bytes, boot);
	must(!crypto_generichash_init(&hash, NULL, 0, sizeof(s->nonce_prefix)));
	must(!crypto_generichash_update(&hash, random, 32));
	must(!crypto_generichash_update(&hash, self.b, sizeof(self.b)));
	must(!crypto_generichash_update(&hash, boot_bytes, sizeof(boot_bytes)));
	must(!crypto_generichash_final(&hash, s->nonce_prefix, sizeof(s->nonce_prefix)));
}

void seal_fini(struct seal *s)
{
	for (unsigned i = 0; i < SEAL_SCOPE_COUNT; i++)
		replay_fini(&s->replay[i]);
	sodium_memzero(s->plaintext, sizeof(s->plaintext));
}

/* Write the cleartext header, cluster id and scope to `out`. Returns the length. */
static size_t build_associated_data(const struct seal *s,
				    const uint8_t clear_header[CLEAR_HEADER_LEN],
				    enum seal_scope scope,
				    uint8_t out[CLEAR_HEADER_LEN + CLUSTER_ID_MAX_LEN + SCOPE_LEN])
{
	size_t cluster_len = strlen(s->keyring->cluster);

	must(cluster_len <= CLUSTER_ID_MAX_LEN);
	must(scope < SEAL_SCOPE_COUNT);

	memcpy(out, clear_header, CLEAR_HEADER_LEN);
	memcpy(out + CLEAR_HEADER_LEN, s->keyring->cluster, cluster_len);
	out[CLEAR_HEADER_LEN + cluster_len] = (uint8_t)scope;
	return CLEAR_HEADER_LEN + cluster_len + SCOPE_LEN;
}

static const struct keyring *keyring_for(const struct seal *s, enum seal_scope scope)
{
	if (scope == SEAL_SCHEDULERS && s->scheduler_keyring && s->scheduler_keyring->count > 0)
		return s->scheduler_keyring;
	return s->keyring;
}

static enum err encrypt_datagram(struct seal *s, enum seal_scope scope, struct bytes body,
				 struct buffer *out)
{
	uint8_t associated[CLEAR_HEADER_LEN + CLUSTER_ID_MAX_LEN + SCOPE_LEN];
	uint8_t plain[INNER_HEADER_LEN + DATAGRAM_BODY_MAX];
	const struct cluster_key *key = &keyring_for(s, scope)->keys[0];

	if (body.len > DATAGRAM_BODY_MAX)
		return ERR_TOO_BIG;
	uint8_t *pos = buffer_reserve(out, SEAL_OVERHEAD + body.len);
	if (pos == NULL)
		return ERR_FULL;

	uint64_t counter = ++s->counter;
	must(counter < UINT64_MAX);
	pos[0] = SEAL_VERSION;
	put_u32(pos + CLUSTER_TAG_OFFSET, s->cluster_tag);
	put_u32(pos + KEY_ID_OFFSET, key->id);
	memcpy(pos + NONCE_OFFSET, s->nonce_prefix, sizeof(s->nonce_prefix));
	put_u64(pos + NONCE_OFFSET + sizeof(s->nonce_prefix), counter);

	memcpy(plain, s->self.b, sizeof(s->self.b));
	put_u64(plain + BOOT_OFFSET, s->boot);
	put_u64(plain + COUNTER_OFFSET, counter);
	if (body.len > 0)
		memcpy(plain + INNER_HEADER_LEN, body.data, body.len);

	size_t associated_len = build_associated_data(s, pos, scope, associated);
	must(!crypto_aead_xchacha20poly1305_ietf_encrypt(
		pos + CLEAR_HEADER_LEN, NULL, plain, INNER_HEADER_LEN + body.len, associated,
		associated_len, NULL, pos + NONCE_OFFSET, key->secret));
	out->len += SEAL_OVERHEAD + body.len;
	return OK;
}

static enum err decrypt_datagram(struct seal *s, enum seal_scope scope, struct bytes datagram,
				 struct decrypted_datagram *out)
{
	uint8_t associated[CLEAR_HEADER_LEN + CLUSTER_ID_MAX_LEN + SCOPE_LEN];

	if (datagram.len < 1)
		return ERR_TRUNCATED;
	if (datagram.data[0] != SEAL_VERSION)
		return ERR_VERSION;
	if (datagram.len < SEAL_OVERHEAD)
		return ERR_TRUNCATED;
	if (datagram.len > PACKET_MAX)
		return ERR_TOO_BIG;
	if (get_u32(datagram.data + CLUSTER_TAG_OFFSET) != s->cluster_tag)
		return ERR_WRONG_CLUSTER;
	const struct keyring *keyring = keyring_for(s, scope);
	const struct cluster_key *key =
		keyring_find(keyring, get_u32(datagram.data + KEY_ID_OFFSET));
	if (key == NULL)
		return ERR_WRONG_KEY;

	size_t associated_len = build_associated_data(s, datagram.data, scope, associated);
	if (crypto_aead_xchacha20poly1305_ietf_decrypt(
		    s->plaintext, NULL, NULL, datagram.data + CLEAR_HEADER_LEN,
		    datagram.len - CLEAR_HEADER_LEN, associated, associated_len,
		    datagram.data + NONCE_OFFSET, key->secret))
		return ERR_AUTH;

	struct decrypted_datagram decrypted = {.boot = get_u64(s->plaintext + BOOT_OFFSET),
					       .used_secondary_key = key != keyring->keys};
	memcpy(decrypted.sender.b, s->plaintext, sizeof(decrypted.sender.b));
	decrypted.body = bytes_of(s->plaintext + INNER_HEADER_LEN, datagram.len - SEAL_OVERHEAD);

	if (id_equal(decrypted.sender, s->self))
		return ERR_REPLAYED; /* reflected, or our own beacon through multicast loopback */
	enum err err = replay_admit(&s->replay[scope], decrypted.sender, decrypted.boot,
				    get_u64(s->plaintext + COUNTER_OFFSET));
	if (err)
		return err;
	*out = decrypted;
	return OK;
}

enum err seal_encrypt(struct seal *s, enum view view, struct bytes body, struct buffer *out)
{
	must(view < VIEW_COUNT);

	return encrypt_datagram(s, (enum seal_scope)view, body, out);
}

enum err seal_encrypt_beacon(struct seal *s, struct bytes body, struct buffer *out)
{
	return encrypt_datagram(s, SEAL_BEACON, body, out);
}

enum err seal_decrypt(struct seal *s, enum view view, struct bytes datagram,
		      struct decrypted_datagram *out)
{
	must(view < VIEW_COUNT);

	return decrypt_datagram(s, (enum seal_scope)view, datagram, out);
}

enum err seal_decrypt_beacon(struct seal *s, struct bytes datagram, struct decrypted_datagram *out)
{
	return decrypt_datagram(s, SEAL_BEACON, datagram, out);
}
