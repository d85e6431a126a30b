#include "sched/job/array.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/base/text.h"

static bool is_array(const struct array *a)
{
	return a->step > 0 && a->step <= ARRAY_INDEX_MAX && a->first <= a->last &&
	       a->last <= ARRAY_INDEX_MAX;
}

/* The number before `mark`, or the whole; what stands behind it is left. */
static enum err number(struct bytes *left, uint8_t mark, uint32_t *out)
{
	struct bytes digits = bytes_until(*left, mark, left);
	char text[16] = "";

	if (digits.len == 0 || digits.len >= sizeof(text))
		return ERR_USAGE;
	memcpy(text, digits.at, digits.len);
	return text_to_u32(text, out);
}

enum err array_parse(const char *text, struct array *out)
{
	struct array a = {.step = 1};
	struct bytes left = bytes_str(text);

	if (number(&left, '-', &a.first) != OK)
		return ERR_USAGE;
	a.last = a.first;
	if (strchr(text, '-') && number(&left, ':', &a.last) != OK)
		return ERR_USAGE;
	if (strchr(text, ':') && number(&left, '\0', &a.step) != OK)
		return ERR_USAGE;
	if (left.len > 0 || !is_array(&a))
		return ERR_USAGE;
	a.last -= (a.last - a.first) % a.step;
	*out = a;
	return OK;
}

struct array_text array_text(const struct array *a)
{
	struct array_text text;

	snprintf(text.s, sizeof(text.s), "%" PRIu32 "-%" PRIu32, a->first, a->last);
	if (a->step > 1)
		snprintf(text.s + strlen(text.s), sizeof(text.s) - strlen(text.s), ":%" PRIu32,
			 a->step);
	return text;
}

uint32_t array_count(const struct array *a)
{
	must(a->step > 0);
	return (a->last - a->first) / a->step + 1;
}

bool array_has(const struct array *a, uint32_t index)
{
	must(a->step > 0);
	return index >= a->first && index <= a->last && (index - a->first) % a->step == 0;
}

/* The last steps of splitmix64: each number has another one. */
static uint64_t mix(uint64_t x)
{
	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
	return x ^ (x >> 31);
}

struct id array_element(struct id array, uint32_t index)
{
	uint8_t b[16];

	put_u64(b, mix(get_u64(array.b) + index * UINT64_C(0x9e3779b97f4a7c15)));
	put_u64(b + 8, mix(get_u64(array.b + 8) ^ index));
	return id_of_random(b);
}

void array_put(struct pack *p, const struct array *a)
{
	pack_array(p, 4);
	pack_u64(p, a->first);
	pack_u64(p, a->last);
	pack_u64(p, a->step);
	pack_u64(p, a->parallel);
}

struct array array_get(struct unpack *u)
{
	struct array a;

	if (unpack_array(u, 4) != 4)
		unpack_refuse(u, ERR_VERSION); /* a field more would change what it means */
	a.first = unpack_u32(u);
	a.last = unpack_u32(u);
	a.step = unpack_u32(u);
	a.parallel = unpack_u32(u);
	if (!is_array(&a) || (a.last - a.first) % a.step != 0)
		unpack_refuse(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? a : (struct array){0};
}
