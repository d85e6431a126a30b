/* Generation of idempotency keys, and the codec for their records. */
#include "sched/shared/job/spec/idempotency.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"

/* The first letter of a generated key says whether its time is checked. */
#define PREFIX_TIMED   't'
#define PREFIX_UNTIMED 'k'

void idempotency_key_generate(uint64_t wall_us, const uint8_t random[16], char out[JOB_KEY_MAX + 1])
{
	size_t len = (size_t)snprintf(out, JOB_KEY_MAX + 1, "%c%" PRIu64 "-", PREFIX_TIMED,
				      wall_us / 1000000);

	must(len > 0);
	must(len + 32 <= JOB_KEY_MAX);
	sodium_bin2hex(out + len, JOB_KEY_MAX + 1 - len, random, 16);
}

bool idempotency_key_time(const char *key, uint64_t *created_us)
{
	uint64_t seconds = 0;
	const char *cursor = key + 1;

	if (key[0] != PREFIX_TIMED)
		return false;
	for (; *cursor >= '0' && *cursor <= '9' && cursor - key <= 11; cursor++)
		seconds = seconds * 10 + (uint64_t)(*cursor - '0');
	if (cursor == key + 1 || *cursor != '-' || strlen(cursor + 1) != 32 ||
	    strspn(cursor + 1, "0123456789abcdef") != 32)
		return false;
	*created_us = seconds * 1000000;
	return true;
}

void idempotency_key_drop_time(char key[JOB_KEY_MAX + 1], struct buffer *encoded)
{
	char *encoded_key = encoded ? memmem(encoded->data, encoded->len, key, strlen(key)) : NULL;

	must(encoded == NULL || encoded_key != NULL);
	must(key[0] == PREFIX_TIMED);
	key[0] = PREFIX_UNTIMED;
	if (encoded_key)
		encoded_key[0] = PREFIX_UNTIMED;
}

bool idempotency_key_is_chosen(const char *key)
{
	char timed[JOB_KEY_MAX + 1];
	uint64_t created_us;

	snprintf(timed, sizeof(timed), "%s", key);
	if (timed[0] == PREFIX_UNTIMED)
		timed[0] = PREFIX_TIMED;
	return key[0] != '\0' && !idempotency_key_time(timed, &created_us);
}

void idempotency_key_scope(char key[JOB_KEY_MAX + 1], const char *principal)
{
	char scoped[NAME_MAX_LEN + 1 + JOB_KEY_MAX + 1];
	uint8_t hash[16];
	uint64_t created_us;

	snprintf(scoped, sizeof(scoped), "%s/%s", principal, key);
	crypto_generichash(hash, sizeof(hash), (const uint8_t *)scoped, strlen(scoped), NULL, 0);
	if (idempotency_key_time(key, &created_us))
		idempotency_key_generate(created_us, hash, key);
	else
		sodium_bin2hex(key, JOB_KEY_MAX + 1, hash, sizeof(hash));
}

/* 64-bit FNV-1a. The digest only has to catch accidental reuse of a key: a deliberate collision
 * harms only the sender. */
uint64_t idempotency_digest(struct bytes body, uint32_t uid)
{
	uint64_t hash = 0xcbf29ce484222325u;
	uint8_t uid_bytes[4];

	put_u32(uid_bytes, uid);
	for (size_t i = 0; i < sizeof(uid_bytes); i++)
		hash = (hash ^ uid_bytes[i]) * 0x100000001b3u;
	for (size_t i = 0; i < body.len; i++)
		hash = (hash ^ body.data[i]) * 0x100000001b3u;
	return hash;
}

CODEC(idempotency_record,
      FIELD_ID(job),
      FIELD_U64(digest),
      FIELD_U64(expires_us),
      FIELDS_IF_SET(FIELD_U64(epoch.generation), FIELD_U64(epoch.term)),
      FIELDS_IF_SET(FIELD_ID(subject)),
      FIELDS_IF_SET(FIELD_STR(warning)),
      FIELDS_IF_SET(FIELD_BOOL(is_unfinished)));
