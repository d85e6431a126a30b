/* Sealing that costs little: with the real thing a cluster in one process spends half of its time on ciphers.
 *
 * The program is linked so that the node's calls of libsodium's ciphers and curve come here (Makefile, --wrap). What takes
 * their place is as strict and no secret: whoever opens needs the same key, nonce and associated data, and any turned bit
 * is refused, not only almost any. Since lengths are the same, so is the history: a run lives its first seed a
 * second time with the real ones to see that. */
#include <string.h>

#include "core/base/bytes.h"
#include "test/sim/sim.h"

typedef int convert(uint8_t to[32], const uint8_t *from);
typedef int agree(uint8_t shared[32], const uint8_t secret[32], const uint8_t theirs[32]);
convert __real_crypto_sign_ed25519_pk_to_curve25519, __wrap_crypto_sign_ed25519_pk_to_curve25519;
convert __real_crypto_sign_ed25519_sk_to_curve25519, __wrap_crypto_sign_ed25519_sk_to_curve25519;
convert __real_crypto_scalarmult_curve25519_base, __wrap_crypto_scalarmult_curve25519_base;
agree __real_crypto_scalarmult_curve25519, __wrap_crypto_scalarmult_curve25519;

enum { TAG = 16 };

static bool real;

void cipher_is_real(bool yes)
{
	real = yes;
}

/* --- a sum that no turned bit leaves as it was --- */

/* Four words go on beside each other. Each step is one-to-one in what it takes and in what was before. */
struct sum {
	uint64_t word[4];
};

static uint64_t stir(uint64_t word, uint64_t more)
{
	word = (word ^ more) * UINT64_C(0x9e3779b97f4a7c15);
	return word ^ word >> 32;
}

static void add(struct sum *sum, const uint8_t *at, size_t len)
{
	uint64_t block[4];

	for (; len >= sizeof(block); at += sizeof(block), len -= sizeof(block)) {
		memcpy(block, at, sizeof(block));
		for (int i = 0; i < 4; i++)
			sum->word[i] = stir(sum->word[i], block[i]);
	}
	memset(block, 0, sizeof(block));
	if (len)
		memcpy(block, at, len);
	for (int i = 0; i < 4; i++)
		sum->word[i] = stir(sum->word[i], block[i]);
	sum->word[0] = stir(sum->word[0], len);
}

static struct sum sum_of(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	struct sum sum = {{1, 2, 3, 4}};

	add(&sum, a, a_len);
	add(&sum, b, b_len);
	return sum;
}

/* --- the cipher --- */

static void pad(uint8_t *to, const uint8_t *from, size_t len, const struct sum *key)
{
	uint64_t block[4];

	for (; len >= sizeof(block); to += sizeof(block), from += sizeof(block)) {
		memcpy(block, from, sizeof(block));
		for (int i = 0; i < 4; i++)
			block[i] ^= key->word[i];
		memcpy(to, block, sizeof(block));
		len -= sizeof(block);
	}
	for (size_t i = 0; i < len; i++)
		to[i] = from[i] ^ (uint8_t)(key->word[i / 8] >> i % 8 * 8);
}

static void tag_of(const struct sum *key, struct bytes extra, const uint8_t *sealed, size_t len,
		   uint8_t tag[TAG])
{
	struct sum sum = *key;

	add(&sum, extra.data, extra.len);
	add(&sum, sealed, len);
	put_u64(tag, stir(sum.word[0], sum.word[1]));
	put_u64(tag + 8, stir(sum.word[2], sum.word[3]));
}

static int put(uint8_t *to, unsigned long long *to_len, struct bytes plain, struct bytes extra,
	       struct bytes nonce, const uint8_t *key)
{
	struct sum sum = sum_of(key, 32, nonce.data, nonce.len);

	pad(to, plain.data, plain.len, &sum);
	tag_of(&sum, extra, to, plain.len, to + plain.len);
	if (to_len)
		*to_len = plain.len + TAG;
	return 0;
}

static int get(uint8_t *to, unsigned long long *to_len, struct bytes sealed, struct bytes extra,
	       struct bytes nonce, const uint8_t *key)
{
	struct sum sum = sum_of(key, 32, nonce.data, nonce.len);
	uint8_t tag[TAG];

	if (sealed.len < TAG)
		return -1;
	size_t len = sealed.len - TAG;
	tag_of(&sum, extra, sealed.data, len, tag);
	if (memcmp(tag, sealed.data + len, TAG) != 0)
		return -1;
	pad(to, sealed.data, len, &sum);
	if (to_len)
		*to_len = len;
	return 0;
}

/* libsodium's two ciphers are called alike. */
#define SEAL_ARGUMENTS                                                                             \
	uint8_t *to, unsigned long long *to_len, const uint8_t *plain, unsigned long long len,     \
		const uint8_t *extra, unsigned long long extra_len, const uint8_t *no_secret,      \
		const uint8_t *nonce, const uint8_t *key
#define OPEN_ARGUMENTS                                                                             \
	uint8_t *to, unsigned long long *to_len, uint8_t *no_secret, const uint8_t *sealed,        \
		unsigned long long len, const uint8_t *extra, unsigned long long extra_len,        \
		const uint8_t *nonce, const uint8_t *key
#define CIPHER(name, nonce_len)                                                                    \
	int __real_##name##_encrypt(SEAL_ARGUMENTS);                                               \
	int __wrap_##name##_encrypt(SEAL_ARGUMENTS);                                               \
	int __wrap_##name##_encrypt(SEAL_ARGUMENTS)                                                \
	{                                                                                          \
		return real ? __real_##name##_encrypt(to, to_len, plain, len, extra, extra_len,    \
						      no_secret, nonce, key)                       \
			    : put(to, to_len, bytes_of(plain, len), bytes_of(extra, extra_len),    \
				  bytes_of(nonce, nonce_len), key);                                \
	}                                                                                          \
	int __real_##name##_decrypt(OPEN_ARGUMENTS);                                               \
	int __wrap_##name##_decrypt(OPEN_ARGUMENTS);                                               \
	int __wrap_##name##_decrypt(OPEN_ARGUMENTS)                                                \
	{                                                                                          \
		return real ? __real_##name##_decrypt(to, to_len, no_secret, sealed, len, extra,   \
						      extra_len, nonce, key)                       \
			    : get(to, to_len, bytes_of(sealed, len), bytes_of(extra, extra_len),   \
				  bytes_of(nonce, nonce_len), key);                                \
	}

CIPHER(crypto_aead_chacha20poly1305_ietf, 12)
CIPHER(crypto_aead_xchacha20poly1305_ietf, 24)

/* --- synthetic nonces: a long input is condensed before it is hashed --- */

enum { NONCE_LEN = 24, LONG_INPUT = 256 };

typedef int hash_init(void *state, const uint8_t *key, size_t key_len, size_t out_len);
typedef int hash_update(void *state, const uint8_t *data, unsigned long long len);
hash_init __real_crypto_generichash_init, __wrap_crypto_generichash_init;
hash_update __real_crypto_generichash_update, __wrap_crypto_generichash_update;

static const void *nonce_state;

int __wrap_crypto_generichash_init(void *state, const uint8_t *key, size_t key_len, size_t out_len)
{
	nonce_state = !real && out_len == NONCE_LEN ? state : NULL;
	return __real_crypto_generichash_init(state, key, key_len, out_len);
}

int __wrap_crypto_generichash_update(void *state, const uint8_t *data, unsigned long long len)
{
	if (state != nonce_state || len < LONG_INPUT)
		return __real_crypto_generichash_update(state, data, len);
	const struct sum sum = sum_of(data, len, NULL, 0);
	return __real_crypto_generichash_update(state, (const uint8_t *)&sum, sizeof(sum));
}

/* --- the curve: two come to one secret, each with its own and the other's public key --- */

int __wrap_crypto_scalarmult_curve25519_base(uint8_t public_key[32], const uint8_t *secret)
{
	if (real)
		return __real_crypto_scalarmult_curve25519_base(public_key, secret);
	struct sum sum = sum_of(secret, 32, NULL, 0);
	memcpy(public_key, &sum, 32);
	return 0;
}

int __wrap_crypto_scalarmult_curve25519(uint8_t shared[32], const uint8_t secret[32],
					const uint8_t theirs[32])
{
	uint8_t ours[32];

	if (real)
		return __real_crypto_scalarmult_curve25519(shared, secret, theirs);
	(void)__wrap_crypto_scalarmult_curve25519_base(ours, secret);
	bool first = memcmp(ours, theirs, 32) < 0;
	struct sum sum = sum_of(first ? ours : theirs, 32, first ? theirs : ours, 32);
	memcpy(shared, &sum, 32);
	return 0;
}

/* A node's key for signing, made one for the curve: here its public half serves as the secret. */
int __wrap_crypto_sign_ed25519_sk_to_curve25519(uint8_t to[32], const uint8_t *secret_key)
{
	if (real)
		return __real_crypto_sign_ed25519_sk_to_curve25519(to, secret_key);
	memcpy(to, secret_key + 32, 32);
	return 0;
}

int __wrap_crypto_sign_ed25519_pk_to_curve25519(uint8_t to[32], const uint8_t *public_key)
{
	return real ? __real_crypto_sign_ed25519_pk_to_curve25519(to, public_key)
		    : __wrap_crypto_scalarmult_curve25519_base(to, public_key);
}
