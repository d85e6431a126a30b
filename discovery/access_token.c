#include "discovery/access_token.h"

#include "core/base/limits.h"
#include "core/base/must.h"

#define SPARE_US    60000000u
#define LEAST_US    10000000u /* one about to end is used, too: who gave it would give it again */
#define SECONDS_MAX 86400u

void bearer_init(struct bearer *b)
{
	buffer_init(&b->header, FETCH_VALUE_MAX + 32);
	b->until_us = 0;
	b->renewed = false;
}

void bearer_fini(struct bearer *b)
{
	buffer_fini(&b->header);
}

static uint64_t number(struct bytes text)
{
	uint64_t v = 0;

	for (size_t i = 0; i < text.len && v < SECONDS_MAX; i++) {
		if (text.at[i] < '0' || text.at[i] > '9')
			return 0;
		v = v * 10 + (uint64_t)(text.at[i] - '0');
	}
	return v < SECONDS_MAX ? v : SECONDS_MAX;
}

bool bearer_take(struct bearer *b, struct bytes token, struct bytes seconds, uint64_t now_us)
{
	for (size_t i = 0; i < token.len; i++)
		if (token.at[i] <= ' ' || token.at[i] > '~')
			return false;
	if (token.len == 0 || token.len > FETCH_VALUE_MAX)
		return false;
	buffer_clear(&b->header);
	must(buffer_add(&b->header, BYTES("Authorization: Bearer ")) == OK);
	must(buffer_add(&b->header, token) == OK);
	must(buffer_add(&b->header, bytes_of("", 1)) == OK);
	b->until_us = now_us + number(seconds) * 1000000;
	if (b->until_us < now_us + SPARE_US + LEAST_US)
		b->until_us = now_us + SPARE_US + LEAST_US;
	return true;
}

void bearer_begin(struct bearer *b)
{
	b->renewed = false;
}

bool bearer_refused(struct bearer *b)
{
	bool first = !b->renewed;

	b->renewed = true;
	b->until_us = 0;
	return first;
}

bool bearer_is_good(const struct bearer *b, uint64_t now_us)
{
	return now_us + SPARE_US < b->until_us;
}

const char *bearer_header(const struct bearer *b)
{
	must(b->header.len > 0);
	return (const char *)b->header.at;
}
