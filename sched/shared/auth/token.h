/* Bearer tokens: `witan_` and 256 random bits in hex.
 *
 * The client that asks for a token generates it and sends only its hash, so no core needs a source
 * of secrets and the request can be retried. */
#pragma once

#include "core/base/bytes.h"

#define TOKEN_RANDOM_SIZE 32u
#define TOKEN_TEXT_LEN    (6u + 2u * TOKEN_RANDOM_SIZE)

struct token_hash {
	uint8_t b[32];
};

/* `random` must come from a cryptographic generator. Returns the hash of the token in `out`. */
struct token_hash token_generate(const uint8_t random[TOKEN_RANDOM_SIZE],
				 char out[TOKEN_TEXT_LEN + 1]);
bool token_is_well_formed(struct bytes token);
/* BLAKE2b. A token is too long to guess, so it needs no salt or slow hash. */
struct token_hash token_hash_of(struct bytes token);
