/* The text and the hash of bearer tokens. */
#include "sched/shared/auth/token.h"

#include <sodium.h>

#define PREFIX     "witan_"
#define PREFIX_LEN (sizeof(PREFIX) - 1)

struct token_hash token_generate(const uint8_t random[TOKEN_RANDOM_SIZE],
				 char out[TOKEN_TEXT_LEN + 1])
{
	memcpy(out, PREFIX, sizeof(PREFIX));
	sodium_bin2hex(out + PREFIX_LEN, TOKEN_TEXT_LEN + 1 - PREFIX_LEN, random,
		       TOKEN_RANDOM_SIZE);
	return token_hash_of(bytes_str(out));
}

bool token_is_well_formed(struct bytes token)
{
	return token.len == TOKEN_TEXT_LEN && memcmp(token.data, PREFIX, PREFIX_LEN) == 0;
}

struct token_hash token_hash_of(struct bytes token)
{
	struct token_hash hash;

	crypto_generichash(hash.b, sizeof(hash.b), token.data, token.len, NULL, 0);
	return hash;
}
