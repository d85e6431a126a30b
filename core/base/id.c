/* 128-bit identifiers and their UUID text form. */
#include "core/base/id.h"

#include <sodium.h>
#include <stddef.h>

#include "core/base/bytes.h"
#include "core/base/must.h"

const struct id id_none = {{0}};

bool ids_contain(const struct id *ids, uint32_t count, struct id id)
{
	for (uint32_t i = 0; i < count; i++)
		if (id_equal(ids[i], id))
			return true;
	return false;
}

int id_cmp(struct id a, struct id b)
{
	int order = memcmp(a.b, b.b, sizeof(a.b));

	return (order > 0) - (order < 0);
}

int id_compare(const void *a, const void *b)
{
	return id_cmp(*(const struct id *)a, *(const struct id *)b);
}

uint64_t id_hash(struct id id)
{
	return get_u64(id.b);
}

/* RFC 9562: the version is the high nibble of byte 6, the variant the top two bits of byte 8. */
static void set_uuid_version(struct id *id, uint8_t version)
{
	id->b[6] = (uint8_t)((id->b[6] & 0x0f) | (version << 4));
	id->b[8] = (uint8_t)((id->b[8] & 0x3f) | 0x80);
}

struct id id_from_key(const uint8_t public_key[32])
{
	struct id id;
	int rc = crypto_generichash(id.b, sizeof(id.b), public_key, 32, NULL, 0);

	must(rc == 0);
	set_uuid_version(&id, 8);
	return id;
}

struct id id_from_random(const uint8_t random[16])
{
	struct id id;

	memcpy(id.b, random, sizeof(id.b));
	set_uuid_version(&id, 4);
	return id;
}

struct id id_random(struct rng *rng)
{
	uint8_t random[16];

	rng_fill(rng, random, sizeof(random));
	return id_from_random(random);
}

static bool has_dash_before(size_t byte)
{
	return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

enum err id_parse_start(const char *text, struct id *out)
{
	struct id id;

	must(text != NULL);
	if (strnlen(text, ID_TEXT_LEN) != ID_TEXT_LEN)
		return ERR_MALFORMED;
	for (size_t i = 0; i < sizeof(id.b); i++) {
		if (has_dash_before(i) && *text++ != '-')
			return ERR_MALFORMED;
		if (sodium_hex2bin(&id.b[i], 1, text, 2, NULL, NULL, NULL) != 0)
			return ERR_MALFORMED;
		text += 2;
	}
	*out = id;
	return OK;
}

enum err id_parse(const char *text, struct id *out)
{
	must(text != NULL);
	return strnlen(text, ID_TEXT_LEN + 1) == ID_TEXT_LEN ? id_parse_start(text, out)
							     : ERR_MALFORMED;
}

char *id_format(struct id id, char out[ID_TEXT_LEN + 1])
{
	static const char digits[] = "0123456789abcdef";
	char *cursor = out;

	for (size_t i = 0; i < sizeof(id.b); i++) {
		if (has_dash_before(i))
			*cursor++ = '-';
		*cursor++ = digits[id.b[i] >> 4];
		*cursor++ = digits[id.b[i] & 15];
	}
	*cursor = '\0';
	must(cursor == out + ID_TEXT_LEN);
	return out;
}

struct id_text id_text(struct id id)
{
	struct id_text text;

	id_format(id, text.s);
	return text;
}

int epoch_cmp(struct epoch a, struct epoch b)
{
	if (a.generation != b.generation)
		return a.generation < b.generation ? -1 : 1;
	return (a.term > b.term) - (a.term < b.term);
}
