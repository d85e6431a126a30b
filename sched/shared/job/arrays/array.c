/* Index ranges of job arrays: parsing, element ids and encoding. */
#include "sched/shared/job/arrays/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"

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

	if (digits.len == 0 || !bytes_to_string(digits, text, sizeof(text)))
		return ERR_USAGE;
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

/* --- index lists --- */

struct run {
	uint32_t first, last;
};

static size_t run_count(const struct job_array *array)
{
	return array->runs.len / ARRAY_RUN_SIZE;
}

static struct run run_at(const struct job_array *array, size_t i)
{
	const uint8_t *at = array->runs.data + i * ARRAY_RUN_SIZE;

	return (struct run){get_u32(at), get_u32(at + 4)};
}

static void run_put(uint8_t *at, struct run run)
{
	put_u32(at, run.first);
	put_u32(at + 4, run.last);
}

/* The first run that ends at or after `index`, which must not exceed `last`. */
static struct run find_run(const struct job_array *array, uint32_t index)
{
	size_t i;

	LOWER_BOUND(i, 0, run_count(array) - 1, run_at(array, i).last < index);
	return run_at(array, i);
}

static enum err append_runs(const struct job_array *range, struct buffer *out)
{
	const uint32_t width = range->step == 1 ? range->last - range->first : 0;
	uint8_t bytes[ARRAY_RUN_SIZE];
	enum err err = OK;

	for (uint32_t i = range->first; i <= range->last && err == OK; i += width + range->step) {
		run_put(bytes, (struct run){i, i + width});
		err = buffer_append(out, bytes_of(bytes, sizeof(bytes)));
	}
	return err;
}

static int compare_runs(const void *a, const void *b)
{
	return (get_u32(a) > get_u32(b)) - (get_u32(a) < get_u32(b));
}

/* Sort the runs in `storage` and join those that touch. */
static struct job_array merge_runs(struct buffer *storage)
{
	struct job_array array = {.step = 1, .runs = buffer_bytes(storage)};
	size_t done = 0;

	qsort(storage->data, run_count(&array), ARRAY_RUN_SIZE, compare_runs);
	struct run open = run_at(&array, 0);

	array.first = open.first;
	for (size_t i = 1; i < run_count(&array); i++) {
		const struct run run = run_at(&array, i);

		if (run.first > open.last + 1) {
			open = run;
			done++;
		} else if (run.last > open.last) {
			open.last = run.last;
		}
		run_put(storage->data + done * ARRAY_RUN_SIZE, open);
	}
	array.last = open.last;
	array.runs.len = done > 0 ? (done + 1) * ARRAY_RUN_SIZE : 0;
	return array;
}

static enum err parse_item(struct bytes item, struct job_array *out)
{
	char text[40] = "";

	if (item.len == 0 || !bytes_to_string(item, text, sizeof(text)) ||
	    memchr(item.data, 0, item.len))
		return ERR_USAGE;
	return job_array_parse(text, out);
}

static enum err parse_items(struct bytes list, struct buffer *storage, struct job_array *out)
{
	struct bytes item;
	enum err err = OK;

	if (parse_item(text_trim(list), out) == OK)
		return OK;
	while (err == OK && text_list_next(&list, LIST_COMMAS_OR_BLANKS, &item)) {
		/* `1-10,000` has a thousands separator, not the index 0. */
		if (storage->len > 0 && bytes_equal(item, BYTES("000")))
			return ERR_USAGE;
		err = parse_item(item, out);
		if (err == OK)
			err = append_runs(out, storage);
	}
	if (err != OK || storage->len == 0)
		return err == OK ? ERR_USAGE : err;
	*out = merge_runs(storage);
	return OK;
}

const char *job_array_parse_list(struct bytes text, struct buffer *storage, struct job_array *out)
{
	uint32_t max_parallel = out->max_parallel;
	struct job_array array;
	struct bytes limit;
	const struct bytes list = bytes_split(text, '%', &limit);

	static_assert(ARRAY_RUNS_MAX == 20000 && ARRAY_INDEX_MAX == 999999999,
		      "the messages name them");
	if (list.len < text.len &&
	    (parse_number(&limit, '\0', &max_parallel) != OK || max_parallel == 0))
		return "a positive number after %";
	buffer_fini(storage);
	buffer_init(storage, ARRAY_RUNS_SIZE_MAX);
	enum err err = parse_items(list, storage, &array);
	if (err == ERR_USAGE)
		return "a range or list like 1-1000, 0-30:10 or 1,3,7-9, with indexes up to "
		       "999999999";
	if (err != OK)
		return "a list of at most 20000 indexes and ranges";
	*out = array;
	out->max_parallel = max_parallel;
	return NULL;
}

static bool has_valid_runs(const struct job_array *array)
{
	const size_t count = run_count(array);

	if (count < 2 || array->runs.len % ARRAY_RUN_SIZE != 0 || array->step != 1)
		return false;
	for (size_t i = 0; i < count; i++) {
		const struct run run = run_at(array, i);

		if (run.first > run.last || (i > 0 && run.first <= run_at(array, i - 1).last))
			return false;
	}
	return run_at(array, 0).first == array->first &&
	       run_at(array, count - 1).last == array->last;
}

/* --- ranges and lists alike --- */

enum err job_array_format(const struct job_array *array, struct buffer *out)
{
	char text[40];
	enum err err = OK;

	if (array->runs.len == 0) {
		snprintf(text, sizeof(text), "%u-%u:%u", array->first, array->last, array->step);
		return buffer_append(out,
				     bytes_of(text, strcspn(text, array->step > 1 ? "" : ":")));
	}
	for (size_t i = 0; i < run_count(array) && err == OK; i++) {
		const struct run run = run_at(array, i);

		snprintf(text, sizeof(text), "%s%u-%u", i ? "," : "", run.first, run.last);
		err = buffer_append(out,
				    bytes_of(text, strcspn(text, run.first < run.last ? "" : "-")));
	}
	return err;
}

struct job_array_text job_array_text(const struct job_array *array)
{
	struct job_array_text text;
	AUTO_BUFFER start = BUFFER_INIT(sizeof(text.s) - sizeof(",…"));

	const bool is_whole = job_array_format(array, &start) == OK;

	snprintf(text.s, sizeof(text.s), "%.*s%s", BYTES_ARG(start), is_whole ? "" : ",…");
	return text;
}

uint32_t job_array_count(const struct job_array *array)
{
	uint32_t count = 0;

	must(array->step > 0);
	for (size_t i = 0; i < run_count(array); i++)
		count += run_at(array, i).last - run_at(array, i).first + 1;
	return count ? count : (array->last - array->first) / array->step + 1;
}

bool job_array_contains(const struct job_array *array, uint32_t index)
{
	must(array->step > 0);
	return index >= array->first && index <= array->last &&
	       (index - array->first) % array->step == 0 &&
	       (array->runs.len == 0 || find_run(array, index).first <= index);
}

bool job_array_contains_all(const struct job_array *array, const struct job_array *indexes)
{
	for (uint32_t i = indexes->first; i <= indexes->last; i = job_array_next(indexes, i))
		if (!job_array_contains(array, i))
			return false;
	return true;
}

uint32_t job_array_next(const struct job_array *array, uint32_t index)
{
	if (array->runs.len == 0 || index >= array->last)
		return index + array->step;
	const struct run run = find_run(array, index + 1);

	return run.first > index ? run.first : index + 1;
}

uint32_t job_array_position(const struct job_array *array, uint32_t index)
{
	uint32_t position = (index - array->first) / array->step;

	for (size_t i = 1; i < run_count(array) && run_at(array, i).first <= index; i++)
		position -= run_at(array, i).first - run_at(array, i - 1).last - 1;
	return position;
}

bool job_array_at(const struct job_array *array, uint32_t position, uint32_t *index)
{
	if (position > (array->last - array->first) / array->step)
		return false;
	*index = array->first + position * array->step;
	for (size_t i = 1; i < run_count(array) && run_at(array, i - 1).last < *index; i++)
		*index += run_at(array, i).first - run_at(array, i - 1).last - 1;
	return *index <= array->last;
}

#define MIX_FIRST  UINT64_C(0xbf58476d1ce4e5b9)
#define MIX_SECOND UINT64_C(0x94d049bb133111eb)
#define MIX_INDEX  UINT64_C(0x9e3779b97f4a7c15)
/* Their inverses modulo 2^64. */
#define UNMIX_FIRST  UINT64_C(0x96de1b173f119089)
#define UNMIX_SECOND UINT64_C(0x319642b2d24d8ec3)
#define UNMIX_INDEX  UINT64_C(0xf1de83e19937733d)

/* The splitmix64 finalizer, a bijection. */
static uint64_t mix(uint64_t x)
{
	x = (x ^ (x >> 30)) * MIX_FIRST;
	x = (x ^ (x >> 27)) * MIX_SECOND;
	return x ^ (x >> 31);
}

static uint64_t unmix(uint64_t x)
{
	x = (x ^ (x >> 31) ^ (x >> 62)) * UNMIX_SECOND;
	x = (x ^ (x >> 27) ^ (x >> 54)) * UNMIX_FIRST;
	return x ^ (x >> 30) ^ (x >> 60);
}

struct id job_array_element_id(struct id array, uint32_t index)
{
	uint8_t bytes[16];

	put_u64(bytes, mix(get_u64(array.b) + index * MIX_INDEX));
	put_u64(bytes + 8, mix(get_u64(array.b + 8) ^ index));
	return id_from_random(bytes);
}

bool job_array_element_index(struct id array, const struct job_array *range, struct id element,
			     uint32_t *index)
{
	struct id mixed = element;

	/* The UUID's version has replaced four bits. */
	for (uint8_t lost = 0; lost < 16; lost++) {
		mixed.b[6] = (uint8_t)(lost << 4 | (element.b[6] & 0x0f));
		const uint64_t found = (unmix(get_u64(mixed.b)) - get_u64(array.b)) * UNMIX_INDEX;

		if (found <= range->last && job_array_contains(range, (uint32_t)found) &&
		    id_equal(job_array_element_id(array, (uint32_t)found), element)) {
			*index = (uint32_t)found;
			return true;
		}
	}
	return false;
}

void job_array_encode(struct pack *p, const struct job_array *array)
{
	pack_array(p, array->runs.len > 0 ? 5 : 4);
	pack_u64(p, array->first);
	pack_u64(p, array->last);
	pack_u64(p, array->step);
	pack_u64(p, array->max_parallel);
	if (array->runs.len > 0)
		pack_bin(p, array->runs);
}

struct job_array job_array_decode(struct unpack *u)
{
	struct job_array array = {0};
	const uint32_t field_count = unpack_array(u, 4);

	if (field_count > 5)
		unpack_fail(u, ERR_VERSION); /* an unknown field could change the meaning */
	array.first = unpack_u32(u);
	array.last = unpack_u32(u);
	array.step = unpack_u32(u);
	array.max_parallel = unpack_u32(u);
	if (field_count == 5)
		array.runs = unpack_bin(u, ARRAY_RUNS_SIZE_MAX);
	if (!is_valid_range(&array) || (array.last - array.first) % array.step != 0 ||
	    (field_count == 5 && !has_valid_runs(&array)))
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? array : (struct job_array){0};
}
