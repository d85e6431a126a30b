/* Argon2id password hashes, computed by libsodium. */
#include "sched/shared/auth/password.h"

#include <sodium.h>
#include <stdio.h>

#define PASSES       2u
#define MEMORY_BYTES (19456u << 10)
#define TAG_BYTES    32u
#define PARAMETERS   "$argon2id$v=19$m=19456,t=2,p=1$"

static_assert(PASSWORD_HASH_SIZE == crypto_pwhash_argon2id_STRBYTES, "libsodium's size");

static const char DUMMY_HASH[] =
	PARAMETERS "AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

const char *password_check(struct bytes password)
{
	if (password.len < PASSWORD_MIN_LEN)
		return "the password is too short; use at least 8 characters";
	if (password.len > PASSWORD_MAX_LEN)
		return "the password is longer than 1024 bytes";
	return NULL;
}

enum err password_hash(struct bytes password, char out[PASSWORD_HASH_SIZE])
{
	int failed = crypto_pwhash_argon2id_str(out, (const char *)password.data, password.len,
						PASSES, MEMORY_BYTES);

	return failed ? ERR_FULL : OK;
}

enum err password_hash_repeatable(struct bytes password, struct bytes request,
				  char out[PASSWORD_HASH_SIZE])
{
	enum { BASE64 = sodium_base64_VARIANT_ORIGINAL_NO_PADDING };
	uint8_t salt[crypto_pwhash_argon2id_SALTBYTES], tag[TAG_BYTES];
	char salt_text[sodium_base64_ENCODED_LEN(sizeof(salt), BASE64)];
	char tag_text[sodium_base64_ENCODED_LEN(sizeof(tag), BASE64)];

	crypto_generichash(salt, sizeof(salt), request.data, request.len, NULL, 0);
	if (crypto_pwhash_argon2id(tag, sizeof(tag), (const char *)password.data, password.len,
				   salt, PASSES, MEMORY_BYTES,
				   crypto_pwhash_argon2id_ALG_ARGON2ID13) != 0)
		return ERR_FULL;
	sodium_bin2base64(salt_text, sizeof(salt_text), salt, sizeof(salt), BASE64);
	sodium_bin2base64(tag_text, sizeof(tag_text), tag, sizeof(tag), BASE64);
	snprintf(out, PASSWORD_HASH_SIZE, PARAMETERS "%s$%s", salt_text, tag_text);
	return OK;
}

bool password_verify(const char *hash, struct bytes password)
{
	const bool known = password_hash_is_valid(hash);
	const char *text = password.len ? (const char *)password.data : "";
	char padded[PASSWORD_HASH_SIZE] = "";

	memcpy(padded, known ? hash : DUMMY_HASH, sizeof(DUMMY_HASH));
	return crypto_pwhash_argon2id_str_verify(padded, text, password.len) == 0 && known;
}

bool password_hash_is_valid(const char *hash)
{
	return strlen(hash) == strlen(DUMMY_HASH) &&
	       strncmp(hash, PARAMETERS, strlen(PARAMETERS)) == 0;
}
