/* Derives a sweep's hash of its secrets with Argon2id. */
#include "cli/job/sweep/secrets_hash.h"

#include <sodium.h>

#include "cli/base/fail.h"

/* Stored hashes depend on these. They are libsodium's for interactive use. */
#define PASSES      2u
#define MEMORY_SIZE (64u << 20)

_Static_assert(sizeof(struct id) == crypto_pwhash_argon2id_SALTBYTES, "an id serves as the salt");

int secrets_hash(struct bytes secrets, struct id *salt, uint64_t *out)
{
	uint8_t tag[crypto_pwhash_argon2id_BYTES_MIN];

	*out = 0;
	if (secrets.len == 0)
		return EXIT_OK;
	if (id_is_none(*salt))
		randombytes_buf(salt->b, sizeof(salt->b));
	if (crypto_pwhash_argon2id(tag, sizeof(tag), (const char *)secrets.data, secrets.len,
				   salt->b, PASSES, MEMORY_SIZE,
				   crypto_pwhash_argon2id_ALG_ARGON2ID13) != 0)
		return fail(EXIT_ERROR, "cannot hash the secrets for --results: out of memory");
	*out = get_u64(tag) | 1;
	return EXIT_OK;
}
