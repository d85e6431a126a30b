/* Noise handshake and transport encryption. Section numbers refer to the Noise specification. */
#include "net/transport/noise.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "core/base/must.h"

#define DH_LEN             32u
#define HASH_BLOCK         128u /* BLAKE2b block size, as used by HMAC */
#define HANDSHAKE_MESSAGES 3u

static const char protocol_name[] = "Noise_XXpsk0_25519_ChaChaPoly_BLAKE2b";

static_assert(sizeof(protocol_name) - 1 <= NOISE_HASH_LEN,
	      "the protocol name must fit in the initial hash");
static_assert(NOISE_HASH_LEN == crypto_generichash_BYTES_MAX, "BLAKE2b's longest output");
static_assert(NOISE_TAG_LEN == crypto_aead_chacha20poly1305_ietf_ABYTES, "Poly1305");
static_assert(DH_LEN == crypto_scalarmult_curve25519_BYTES, "X25519");

/* --- hashes: sections 4.3 and 5.2 --- */

static void hash2(struct bytes a, struct bytes b, uint8_t out[NOISE_HASH_LEN])
{
	crypto_generichash_state state;

	must(!crypto_generichash_init(&state, NULL, 0, NOISE_HASH_LEN));
	must(!crypto_generichash_update(&state, a.data, a.len));
	must(!crypto_generichash_update(&state, b.data, b.len));
	must(!crypto_generichash_final(&state, out, NOISE_HASH_LEN));
}

void noise_hmac(const uint8_t key[NOISE_HASH_LEN], struct bytes a, struct bytes b,
		uint8_t out[NOISE_HASH_LEN])
{
	crypto_generichash_state state;
	uint8_t pad[HASH_BLOCK];
	uint8_t inner[NOISE_HASH_LEN];

	for (unsigned i = 0; i < HASH_BLOCK; i++)
		pad[i] = (uint8_t)((i < NOISE_HASH_LEN ? key[i] : 0) ^ 0x36);
	must(!crypto_generichash_init(&state, NULL, 0, NOISE_HASH_LEN));
	must(!crypto_generichash_update(&state, pad, sizeof(pad)));
	must(!crypto_generichash_update(&state, a.data, a.len));
	must(!crypto_generichash_update(&state, b.data, b.len));
	must(!crypto_generichash_final(&state, inner, sizeof(inner)));

	for (unsigned i = 0; i < HASH_BLOCK; i++)
		pad[i] ^= 0x36 ^ 0x5c;
	hash2(bytes_of(pad, sizeof(pad)), bytes_of(inner, sizeof(inner)), out);
	sodium_memzero(&state, sizeof(state));
	sodium_memzero(pad, sizeof(pad));
	sodium_memzero(inner, sizeof(inner));
}

/* HKDF with two or three outputs; `third` may be NULL. Outputs must not alias `chaining_key`. */
static void hkdf(const uint8_t chaining_key[NOISE_HASH_LEN], struct bytes material,
		 uint8_t first[NOISE_HASH_LEN], uint8_t second[NOISE_HASH_LEN],
		 uint8_t third[NOISE_HASH_LEN])
{
	static const uint8_t one = 1, two = 2, three = 3;
	uint8_t key[NOISE_HASH_LEN];

	noise_hmac(chaining_key, material, (struct bytes){0}, key);
	noise_hmac(key, bytes_of(&one, 1), (struct bytes){0}, first);
	noise_hmac(key, bytes_of(first, NOISE_HASH_LEN), bytes_of(&two, 1), second);
	if (third != NULL)
		noise_hmac(key, bytes_of(second, NOISE_HASH_LEN), bytes_of(&three, 1), third);
	sodium_memzero(key, sizeof(key));
}

/* --- CipherState: section 5.1 --- */

static void encode_nonce(uint64_t n, uint8_t out[crypto_aead_chacha20poly1305_ietf_NPUBBYTES])
{
	memset(out, 0, 4);
	put_u64(out + 4, n);
}

void noise_encrypt(struct noise_cipher *cipher, uint8_t *to, struct bytes plaintext,
		   struct bytes associated)
{
	uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];

	must(plaintext.len <= NOISE_MESSAGE_MAX - NOISE_TAG_LEN);
	must(cipher->nonce < UINT64_MAX);

	encode_nonce(cipher->nonce++, nonce);
	must(!crypto_aead_chacha20poly1305_ietf_encrypt(to, NULL, plaintext.data, plaintext.len,
							associated.data, associated.len, NULL,
							nonce, cipher->key));
	cipher->bytes_since_rekey += plaintext.len;
}

enum err noise_decrypt(struct noise_cipher *cipher, uint8_t *to, struct bytes ciphertext,
		       struct bytes associated)
{
	uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];

	must(cipher->nonce < UINT64_MAX);

	if (ciphertext.len < NOISE_TAG_LEN)
		return ERR_TRUNCATED;
	encode_nonce(cipher->nonce, nonce);
	if (crypto_aead_chacha20poly1305_ietf_decrypt(to, NULL, NULL, ciphertext.data,
						      ciphertext.len, associated.data,
						      associated.len, nonce, cipher->key))
		return ERR_AUTH;
	cipher->nonce++;
	cipher->bytes_since_rekey += ciphertext.len - NOISE_TAG_LEN;
	return OK;
}

/* Section 11.3: the new key is the encryption of 32 zero bytes under the reserved nonce 2^64 -
 * 1. */
void noise_rekey(struct noise_cipher *cipher)
{
	uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
	uint8_t ciphertext[sizeof(cipher->key) + NOISE_TAG_LEN] = {0};

	encode_nonce(UINT64_MAX, nonce);
	must(!crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext, NULL, ciphertext,
							sizeof(cipher->key), NULL, 0, NULL, nonce,
							cipher->key));
	memcpy(cipher->key, ciphertext, sizeof(cipher->key));
	cipher->bytes_since_rekey = 0;
	sodium_memzero(ciphertext, sizeof(ciphertext));
}

/* --- SymmetricState: section 5.2 --- */

static void mix_hash(struct noise *n, struct bytes data)
{
	hash2(bytes_of(n->hash, NOISE_HASH_LEN), data, n->hash);
}

static void set_key(struct noise *n, const uint8_t key[NOISE_HASH_LEN])
{
	memcpy(n->cipher.key, key, sizeof(n->cipher.key));
	n->cipher.nonce = 0;
}

static void mix_key(struct noise *n, struct bytes material)
{
	uint8_t chaining_key[NOISE_HASH_LEN], key[NOISE_HASH_LEN];

	hkdf(n->chaining_key, material, chaining_key, key, NULL);
	memcpy(n->chaining_key, chaining_key, sizeof(chaining_key));
	set_key(n, key);
	sodium_memzero(chaining_key, sizeof(chaining_key));
	sodium_memzero(key, sizeof(key));
}

static void mix_psk(struct noise *n)
{
	uint8_t chaining_key[NOISE_HASH_LEN], hash[NOISE_HASH_LEN], key[NOISE_HASH_LEN];

	hkdf(n->chaining_key, bytes_of(n->psk, sizeof(n->psk)), chaining_key, hash, key);
	memcpy(n->chaining_key, chaining_key, sizeof(chaining_key));
	mix_hash(n, bytes_of(hash, sizeof(hash)));
	set_key(n, key);
	sodium_memzero(chaining_key, sizeof(chaining_key));
	sodium_memzero(key, sizeof(key));
}

/* Fails for a small-order public key: libsodium rejects the all-zero result. */
static enum err mix_dh(struct noise *n, const struct noise_keys *local,
		       const uint8_t remote[DH_LEN])
{
	uint8_t shared[DH_LEN];

	if (crypto_scalarmult_curve25519(shared, local->secret, remote))
		return ERR_AUTH;
	mix_key(n, bytes_of(shared, sizeof(shared)));
	sodium_memzero(shared, sizeof(shared));
	return OK;
}

static enum err encrypt_and_hash(struct noise *n, struct bytes plaintext, struct buffer *out)
{
	uint8_t *pos = buffer_reserve(out, plaintext.len + NOISE_TAG_LEN);

	if (pos == NULL)
		return ERR_FULL;
	noise_encrypt(&n->cipher, pos, plaintext, bytes_of(n->hash, NOISE_HASH_LEN));
	mix_hash(n, bytes_of(pos, plaintext.len + NOISE_TAG_LEN));
	out->len += plaintext.len + NOISE_TAG_LEN;
	return OK;
}

static enum err decrypt_and_hash(struct noise *n, struct bytes ciphertext, struct buffer *out)
{
	uint8_t hash[NOISE_HASH_LEN];

	if (ciphertext.len < NOISE_TAG_LEN)
		return ERR_TRUNCATED;
	uint8_t *pos = buffer_reserve(out, ciphertext.len);
	if (pos == NULL)
		return ERR_FULL;
	memcpy(pos, ciphertext.data, ciphertext.len);
	hash2(bytes_of(n->hash, NOISE_HASH_LEN), ciphertext, hash);
	enum err err = noise_decrypt(&n->cipher, pos, bytes_of(pos, ciphertext.len),
				     bytes_of(n->hash, NOISE_HASH_LEN));
	if (err)
		return err;
	memcpy(n->hash, hash, sizeof(hash));
	out->len += ciphertext.len - NOISE_TAG_LEN;
	return OK;
}

/* --- HandshakeState: section 5.3, with the pre-shared key of section 9 --- */

void noise_init(struct noise *n, bool initiator, struct bytes prologue, const uint8_t psk[32],
		const struct noise_keys *local_static, const uint8_t ephemeral[32])
{
	must(local_static != NULL);

	*n = (struct noise){.initiator = initiator, .local_static = *local_static};
	memcpy(n->psk, psk, sizeof(n->psk));
	memcpy(n->ephemeral.secret, ephemeral, sizeof(n->ephemeral.secret));

	memcpy(n->hash, protocol_name, sizeof(protocol_name) - 1);
	memcpy(n->chaining_key, n->hash, sizeof(n->chaining_key));
	mix_hash(n, prologue);
}

bool noise_is_done(const struct noise *n)
{
	return n->next_message == HANDSHAKE_MESSAGES;
}

bool noise_is_our_turn(const struct noise *n)
{
	return !noise_is_done(n) && (n->next_message % 2 == 0) == n->initiator;
}

/* The "e" token. In a psk handshake the ephemeral key is also mixed into the chaining key. */
static void mix_ephemeral(struct noise *n, const uint8_t key[DH_LEN])
{
	mix_hash(n, bytes_of(key, DH_LEN));
	mix_key(n, bytes_of(key, DH_LEN));
}

/* The DH tokens. The first letter names the initiator's key, the second the responder's. */
static enum err mix_ee(struct noise *n)
{
	return mix_dh(n, &n->ephemeral, n->peer_ephemeral);
}

static enum err mix_es(struct noise *n)
{
	return n->initiator ? mix_dh(n, &n->ephemeral, n->peer_static)
			    : mix_dh(n, &n->local_static, n->peer_ephemeral);
}

static enum err mix_se(struct noise *n)
{
	return n->initiator ? mix_dh(n, &n->local_static, n->peer_ephemeral)
			    : mix_dh(n, &n->ephemeral, n->peer_static);
}

static enum err write_tokens(struct noise *n, struct buffer *out)
{
	struct bytes static_key = bytes_of(n->local_static.public_key, DH_LEN);
	enum err err;

	if (n->next_message == 0)
		mix_psk(n);
	if (n->next_message < 2) {
		/* Computed this late so that an invalid first message costs the responder no curve
		 * operation. */
		must(!crypto_scalarmult_curve25519_base(n->ephemeral.public_key,
							n->ephemeral.secret));
		if ((err = buffer_append(out, bytes_of(n->ephemeral.public_key, DH_LEN))))
			return err;
		mix_ephemeral(n, n->ephemeral.public_key);
	}
	if (n->next_message == 0)
		return OK;
	if (n->next_message == 1 && (err = mix_ee(n)))
		return err;
	if ((err = encrypt_and_hash(n, static_key, out)))
		return err;
	return n->next_message == 1 ? mix_es(n) : mix_se(n);
}

enum err noise_write(struct noise *n, struct bytes payload, struct buffer *out)
{
	must(noise_is_our_turn(n));

	enum err err = write_tokens(n, out);
	if (!err)
		err = encrypt_and_hash(n, payload, out);
	if (!err)
		n->next_message++;
	return err;
}

/* Split `len` bytes off the front of `from`. Returns false if it is too short. */
static bool take_prefix(struct bytes *from, size_t len, struct bytes *out)
{
	if (from->len < len)
		return false;
	*out = bytes_of(from->data, len);
	*from = bytes_of(from->data + len, from->len - len);
	return true;
}

static enum err read_static(struct noise *n, struct bytes *message)
{
	struct bytes ciphertext;
	AUTO_BUFFER key = BUFFER_INIT(DH_LEN + NOISE_TAG_LEN);

	if (!take_prefix(message, DH_LEN + NOISE_TAG_LEN, &ciphertext))
		return ERR_TRUNCATED;
	enum err err = decrypt_and_hash(n, ciphertext, &key);
	if (!err)
		memcpy(n->peer_static, key.data, DH_LEN);
	return err;
}

static enum err read_tokens(struct noise *n, struct bytes *message)
{
	struct bytes ephemeral_key;
	enum err err;

	if (n->next_message == 0)
		mix_psk(n);
	if (n->next_message < 2) {
		if (!take_prefix(message, DH_LEN, &ephemeral_key))
			return ERR_TRUNCATED;
		memcpy(n->peer_ephemeral, ephemeral_key.data, DH_LEN);
		mix_ephemeral(n, n->peer_ephemeral);
	}
	if (n->next_message == 0)
		return OK;
	if (n->next_message == 1 && (err = mix_ee(n)))
		return err;
	if ((err = read_static(n, message)))
		return err;
	return n->next_message == 1 ? mix_es(n) : mix_se(n);
}

enum err noise_read(struct noise *n, struct bytes message, struct buffer *payload)
{
	must(!noise_is_done(n));
	must(!noise_is_our_turn(n));

	if (message.len > NOISE_MESSAGE_MAX)
		return ERR_TOO_BIG;
	enum err err = read_tokens(n, &message);
	if (!err)
		err = decrypt_and_hash(n, message, payload);
	if (!err)
		n->next_message++;
	return err;
}

void noise_split(const struct noise *n, struct noise_cipher *send_cipher,
		 struct noise_cipher *recv_cipher)
{
	uint8_t first[NOISE_HASH_LEN], second[NOISE_HASH_LEN];

	must(noise_is_done(n));

	hkdf(n->chaining_key, (struct bytes){0}, first, second, NULL);
	*send_cipher = (struct noise_cipher){0};
	*recv_cipher = (struct noise_cipher){0};
	memcpy(send_cipher->key, n->initiator ? first : second, sizeof(send_cipher->key));
	memcpy(recv_cipher->key, n->initiator ? second : first, sizeof(recv_cipher->key));
	sodium_memzero(first, sizeof(first));
	sodium_memzero(second, sizeof(second));
}
