/* The steps that are the same for every back end. */
#include "cli/store_copy/copy.h"

#include <endian.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

#include "cli/base/fail.h"

#define CHECKSUM_LEN 16u

struct checksum {
	char s[2 * CHECKSUM_LEN + 1];
};

static void hash_field(crypto_generichash_state *state, struct bytes field)
{
	const uint64_t len = htole64(field.len);

	crypto_generichash_update(state, (const uint8_t *)&len, sizeof(len));
	crypto_generichash_update(state, field.data, field.len);
}

static struct checksum checksum_of(const struct kv *map)
{
	crypto_generichash_state state;
	struct bytes key = {0}, value;
	uint8_t hash[CHECKSUM_LEN];
	struct checksum sum;

	crypto_generichash_init(&state, NULL, 0, sizeof(hash));
	while (kv_next(map, key, &key, &value) == OK) {
		hash_field(&state, key);
		hash_field(&state, value);
	}
	crypto_generichash_final(&state, hash, sizeof(hash));
	sodium_bin2hex(sum.s, sizeof(sum.s), hash, sizeof(hash));
	return sum;
}

int store_copy_stage_verified(struct store_copy *copy, const struct copy_identity *identity,
			      const struct kv *map)
{
	struct kv *stored = NULL;

	store_copy_report("writing %zu records (%zu bytes) to %s", kv_count(map), kv_size(map),
			  copy->name);
	int code = copy->ops->stage(copy, identity, map);
	if (code != EXIT_OK)
		return code;
	store_copy_report("reading the copy back");
	code = copy->ops->read(copy, &stored);
	if (code != EXIT_OK)
		return code;
	const struct checksum expected = checksum_of(map), found = checksum_of(stored);

	kv_close(stored);
	if (strcmp(expected.s, found.s) != 0)
		return fail(EXIT_ERROR,
			    "the copy in %s has checksum %s instead of %s, and was not activated",
			    copy->name, found.s, expected.s);
	store_copy_report("verified: checksum %s", found.s);
	return EXIT_OK;
}

void store_copy_close(struct store_copy *copy)
{
	if (copy)
		copy->ops->close(copy);
}

struct id store_copy_random_id(void)
{
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	return id_from_random(random);
}

void store_copy_report(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	putchar('\n');
	fflush(stdout);
}
