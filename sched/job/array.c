/* Index ranges of job arrays: parsing, element ids and encoding. */
#include "sched/job/array.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/base/text.h"

static bool is_valid_range(const struct job_array *array)
{
	return array->step > 0 && array->step <= ARRAY_INDEX_MAX && array->first <= array->last &&
	       array->last <= ARRAY_INDEX_MAX;
}

/* Consume a number up to `delimiter` or the end of the input. */
static enum err parse_number(struct bytes *left, uint8_t delimiter, uint32_t *out)
{
	struct bytes digits = bytes_split(*left, delimiter, left);
	char text[16] = "";

	if (digits.len == 0 || digits.len >= sizeof(text))
		return ERR_USAGE;
	memcpy(text, digits.data, digits.len);
	return text_to_u32(text, out);
}

enum err job_array_parse(const char *text, struct job_array *out)
{
	struct job_array array = {.step = 1};
	struct bytes left = bytes_str(text);

	if (parse_number(&left, '-', &array.first) != OK)
		return ERR_USAGE;
	array.last = array.first;
	if (strchr(text, '-') && parse_number(&left, ':', &array.last) != OK)
		return ERR_USAGE;
	if (strchr(text, ':') && parse_number(&left, '\0', &array.step) != OK)
		return ERR_USAGE;
	if (left.len > 0 || !is_valid_range(&array))
		return ERR_USAGE;
	array.last -= (array.last - array.first) % array.step;
	*out = array;
	return OK;
}

struct job_array_text job_array_text(const struct job_array *array)
{
	struct job_array_text text;

	snprintf(text.s, sizeof(text.s), "%" PRIu32 "-%" PRIu32, array->first, array->last);
	if (array->step > 1)
		snprintf(text.s + strlen(text.s), sizeof(text.s) - strlen(text.s), ":%" PRIu32,
			 array->step);
	return text;
}

uint32_t job_array_count(const struct job_array *array)
{
	must(array->step > 0);
	return (array->last - array->first) / array->step + 1;
}

bool job_array_contains(const struct job_array *array, uint32_t index)
{
	must(array->step > 0);
	return index >= array->first && index <= array->last &&
	       (index - array->first) % array->step == 0;
}

/* The splitmix64 finalizer, a bijection. */
static uint64_t mix(uint64_t x)
{
	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
	return x ^ (x >> 31);
}

struct id job_array_element_id(struct id array, uint32_t index)
{
	uint8_t bytes[16];

	put_u64(bytes, mix(get_u64(array.b) + index * UINT64_C(0x9e3779b97f4a7c15)));
	put_u64(bytes + 8, mix(get_u64(array.b + 8) ^ index));
	return id_from_random(bytes);
}

void job_array_encode(struct pack *p, const struct job_array *array)
{
	pack_array(p, 4);
	pack_u64(p, array->first);
	pack_u64(p, array->last);
	pack_u64(p, array->step);
	pack_u64(p, array->max_parallel);
}

struct job_array job_array_decode(struct unpack *u)
{
	struct job_array array;

	if (unpack_array(u, 4) != 4)
		unpack_fail(u, ERR_VERSION); /* an unknown field could change the meaning */
	array.first = unpack_u32(u);
	array.last = unpack_u32(u);
	array.step = unpack_u32(u);
	array.max_parallel = unpack_u32(u);
	if (!is_valid_range(&array) || (array.last - array.first) % array.step != 0)
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? array : (struct job_array){0};
}
