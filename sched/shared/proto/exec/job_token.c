/* Signing and parsing of job tokens. */
#include "sched/shared/proto/exec/job_token.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"

struct claim {
	struct id job;
	uint8_t attempt[4], secrets_hash[32];
};

static struct claim claim_of(struct id job, uint32_t attempt, struct bytes secrets)
{
	struct claim claim = {.job = job};

	put_u32(claim.attempt, attempt);
	crypto_generichash(claim.secrets_hash, sizeof(claim.secrets_hash), secrets.data,
			   secrets.len, NULL, 0);
	return claim;
}

struct job_token_text job_token_sign(const uint8_t key[JOB_KEY_SIZE], struct id job,
				     uint32_t attempt, struct bytes secrets)
{
	const struct claim claim = claim_of(job, attempt, secrets);
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
	struct job_token_text text = {JOB_TOKEN_PREFIX};
	struct job_token token = {.job = job};

	crypto_sign_seed_keypair(token.public_key, secret_key, key);
	crypto_sign_detached(token.signature, NULL, (const uint8_t *)&claim, sizeof(claim),
			     secret_key);
	sodium_memzero(secret_key, sizeof(secret_key));
	sodium_bin2hex(text.s + strlen(JOB_TOKEN_PREFIX), 2 * sizeof(token) + 1,
		       (const uint8_t *)&token, sizeof(token));
	return text;
}

bool is_job_token(struct bytes text)
{
	return bytes_has_prefix(text, BYTES(JOB_TOKEN_PREFIX));
}

bool job_token_parse(struct bytes text, struct job_token *out)
{
	if (!bytes_strip_prefix(&text, BYTES(JOB_TOKEN_PREFIX)) || text.len != 2 * sizeof(*out))
		return false;
	return sodium_hex2bin((uint8_t *)out, sizeof(*out), (const char *)text.data, text.len, NULL,
			      NULL, NULL) == 0;
}

bool job_token_is_signed_for(const struct job_token *token, uint32_t attempt, struct bytes secrets)
{
	const struct claim claim = claim_of(token->job, attempt, secrets);

	return crypto_sign_verify_detached(token->signature, (const uint8_t *)&claim, sizeof(claim),
					   token->public_key) == 0;
}
