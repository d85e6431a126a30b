/* Conversions between JSON values and the types that RPCs use. */
#include "net/http/api/value.h"

#include <ctype.h>
#include <stdlib.h>
#include <time.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/string_order.h"
#include "core/base/text.h"
#include "core/base/text_value.h"

json_t *value_from_u64(uint64_t number)
{
	return json_integer(number > INT64_MAX ? INT64_MAX : (json_int_t)number);
}

json_t *value_from_comma_list(struct bytes text)
{
	json_t *items = json_array();

	while (text.len > 0)
		json_array_append_new(items,
				      json_from_bytes(text_trim(bytes_split(text, ',', &text))));
	return items;
}

void value_append_lines(json_t *array, struct bytes text)
{
	while (text.len > 0)
		json_array_append_new(array, json_from_bytes(bytes_split(text, '\n', &text)));
}

bool value_has(const json_t *object, const char *key)
{
	const json_t *value = json_object_get(object, key);

	return value && !json_is_null(value);
}

bool value_has_content(const json_t *object, const char *key)
{
	const json_t *value = json_object_get(object, key);

	if (json_is_array(value) || json_is_object(value))
		return json_array_size(value) + json_object_size(value) > 0;
	return value_has(object, key);
}

const char *value_string(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

struct bytes value_bytes(const json_t *object, const char *key)
{
	return bytes_str(value_string(object, key));
}

uint64_t value_u64(const json_t *object, const char *key, uint64_t fallback)
{
	const json_t *value = json_object_get(object, key);

	return json_is_integer(value) ? (uint64_t)json_integer_value(value) : fallback;
}

uint32_t value_u32(const json_t *object, const char *key, uint32_t fallback)
{
	uint64_t number = value_u64(object, key, fallback);

	return number > UINT32_MAX ? UINT32_MAX : (uint32_t)number;
}

bool value_bool(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

uint64_t value_time_us(const json_t *object, const char *key)
{
	uint64_t time_us;

	if (!value_parse_time(value_string(object, key), &time_us))
		return 0;
	return time_us ? time_us : 1; /* the epoch is not "absent" */
}

struct id value_id(const json_t *object, const char *key)
{
	struct id id;

	return id_parse(value_string(object, key), &id) == OK ? id : id_none;
}

void value_copy(const json_t *object, const char *key, char *out, size_t size)
{
	const char *text = json_string_value(json_object_get(object, key));

	if (!text)
		return;
	must(strlen(text) < size);
	memcpy(out, text, strlen(text) + 1);
}

/* In `pattern`, 0 stands for any digit. */
static bool starts_like(const char *text, const char *pattern)
{
	for (; *pattern; text++, pattern++)
		if (*pattern == '0' ? !isdigit((unsigned char)*text)
				    : tolower((unsigned char)*text) != *pattern)
			return false;
	return true;
}

static bool parse_utc_offset(const char *text, int64_t *offset_us)
{
	*offset_us = 0;
	if (starts_like(text, "z"))
		return text[1] == '\0';
	/* In a query, an unescaped plus sign arrives as a space. */
	if (!text[0] || !strchr("+- ", text[0]) || !starts_like(text + 1, "00:00") ||
	    text[6] != '\0')
		return false;
	long hours = strtol(text + 1, NULL, 10), minutes = strtol(text + 4, NULL, 10);

	*offset_us = (hours * 60 + minutes) * INT64_C(60000000) * (text[0] == '-' ? -1 : 1);
	return hours < 24 && minutes < 60;
}

static int number_at(const char *text)
{
	return (int)strtol(text, NULL, 10);
}

bool value_parse_time(const char *text, uint64_t *out_us)
{
	int64_t time_us, offset_us;

	/* RFC 3339 permits the space, and Python writes it. */
	if (!starts_like(text, "0000-00-00t00:00:00") && !starts_like(text, "0000-00-00 00:00:00"))
		return false;
	const struct tm given = {.tm_year = number_at(text) - 1900,
				 .tm_mon = number_at(text + 5) - 1,
				 .tm_mday = number_at(text + 8),
				 .tm_hour = number_at(text + 11),
				 .tm_min = number_at(text + 14)};
	const int seconds = number_at(text + 17); /* 60 is a leap second */
	struct tm normalized = given;

	time_us = ((int64_t)timegm(&normalized) + seconds) * 1000000;
	if (seconds > 60 || normalized.tm_mon != given.tm_mon ||
	    normalized.tm_mday != given.tm_mday || normalized.tm_min != given.tm_min)
		return false;
	text += strlen("0000-00-00t00:00:00");
	if (starts_like(text, ".0"))
		for (int64_t unit_us = 100000; isdigit((unsigned char)*++text); unit_us /= 10)
			time_us += unit_us * (*text - '0');
	if (!parse_utc_offset(text, &offset_us))
		return false;
	*out_us = time_us > offset_us ? (uint64_t)(time_us - offset_us) : 0;
	return true;
}

enum err value_encode_strings(const json_t *array, struct buffer *out)
{
	struct pack p = pack_message(out, (uint32_t)json_array_size(array));

	for (size_t i = 0; i < json_array_size(array); i++)
		pack_str(&p, json_string_value(json_array_get(array, i)));
	return pack_end(&p);
}

const char **value_sorted_keys(json_t *map)
{
	const char **keys = must_calloc(json_object_size(map) + 1, sizeof(*keys));
	size_t count = 0;

	for (void *at = json_object_iter(map); at; at = json_object_iter_next(map, at))
		keys[count++] = json_object_iter_key(at);
	qsort(keys, count, sizeof(*keys), string_order);
	return keys;
}

static json_t *format_pair(const char *key, const json_t *value)
{
	if (json_is_integer(value))
		return json_sprintf("%s=%" JSON_INTEGER_FORMAT, key, json_integer_value(value));
	if (json_is_boolean(value))
		return json_sprintf("%s=%s", key, json_is_true(value) ? "yes" : "no");
	return json_sprintf("%s=%s", key, json_string_value(value));
}

enum err value_encode_map(json_t *map, struct buffer *out)
{
	const char **keys = value_sorted_keys(map);
	json_auto_t *pairs = json_array();

	for (size_t i = 0; keys[i]; i++)
		json_array_append_new(pairs, format_pair(keys[i], json_object_get(map, keys[i])));
	enum err err = value_encode_strings(pairs, out);

	free(keys);
	return err;
}
