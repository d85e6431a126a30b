/* Parsing and formatting of numbers, durations, sizes and times, and UTF-8 sanitizing. */
#include "core/base/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/base/must.h"

struct unit {
	const char *name;
	uint64_t factor;
};

/* Largest unit first. The last factor must be 1. */
static const struct unit time_units[] = {
	{"d", 86400000000u}, {"h", 3600000000u}, {"m", 60000000u},
	{"s", 1000000u},     {"ms", 1000u},      {"us", 1u},
};
static const struct unit size_units[] = {
	{"TiB", (uint64_t)1 << 40}, {"GiB", 1u << 30}, {"MiB", 1u << 20},
	{"KiB", 1u << 10},          {"", 1u},
};

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* Parse the leading decimal digits and set `rest` to the text after them. */
static enum err parse_digits(const char *text, uint64_t *out, const char **rest)
{
	uint64_t v = 0;
	size_t n = 0;

	for (; text[n] >= '0' && text[n] <= '9'; n++) {
		uint64_t digit = (uint64_t)(text[n] - '0');

		if (v > (UINT64_MAX - digit) / 10)
			return ERR_TOO_BIG;
		v = v * 10 + digit;
	}
	if (n == 0 || (n > 1 && text[0] == '0'))
		return ERR_MALFORMED;
	*out = v;
	*rest = text + n;
	return OK;
}

enum err text_to_u64(const char *text, uint64_t *out)
{
	const char *rest;
	uint64_t v;
	enum err err = parse_digits(text, &v, &rest);

	if (err != OK)
		return err;
	if (*rest != '\0')
		return ERR_MALFORMED;
	*out = v;
	return OK;
}

enum err text_to_u32(const char *text, uint32_t *out)
{
	uint64_t v;
	enum err err = text_to_u64(text, &v);

	if (err != OK)
		return err;
	if (v > UINT32_MAX)
		return ERR_TOO_BIG;
	*out = (uint32_t)v;
	return OK;
}

enum err text_to_bool(const char *text, bool *out)
{
	static const char *const words[] = {"no", "yes", "false", "true", "off", "on"};

	for (size_t i = 0; i < COUNT(words); i++) {
		if (strcmp(text, words[i]) == 0) {
			*out = i % 2 == 1;
			return OK;
		}
	}
	return ERR_MALFORMED;
}

static enum err parse_with_unit(const char *text, const struct unit *units, size_t count,
				uint64_t *out)
{
	const char *rest;
	uint64_t v;
	enum err err = parse_digits(text, &v, &rest);

	if (err != OK)
		return err;
	for (size_t i = 0; i < count; i++) {
		if (strcmp(rest, units[i].name) != 0)
			continue;
		if (v > UINT64_MAX / units[i].factor)
			return ERR_TOO_BIG;
		*out = v * units[i].factor;
		return OK;
	}
	return ERR_MALFORMED;
}

enum err text_to_duration(const char *text, uint64_t *out_us)
{
	return parse_with_unit(text, time_units, COUNT(time_units), out_us);
}

enum err text_to_size(const char *text, uint64_t *out)
{
	return parse_with_unit(text, size_units, COUNT(size_units), out);
}

static struct text_short format_with_unit(uint64_t v, const struct unit *units)
{
	struct text_short text;

	while (v % units->factor != 0)
		units++;
	must(units->factor > 0);
	int len = snprintf(text.s, sizeof(text.s), "%" PRIu64 "%s", v / units->factor, units->name);
	must(len > 0 && (size_t)len < sizeof(text.s));
	return text;
}

struct text_short text_duration(uint64_t us)
{
	static const struct unit seconds = {"s", 1};

	return us == 0 ? format_with_unit(0, &seconds) : format_with_unit(us, time_units);
}

struct text_short text_size(uint64_t bytes)
{
	static const struct unit no_unit = {"", 1};

	return bytes == 0 ? format_with_unit(0, &no_unit) : format_with_unit(bytes, size_units);
}

enum err text_to_time(const char *text, uint64_t *out_us)
{
	struct tm tm = {0};
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
	time_t seconds;
	int day;

	if (end && *end == '.')
		end += 1 + strspn(end + 1, "0123456789");
	if (!end || strcmp(end, "Z") != 0) {
		end = strptime(text, "%a, %d %b %Y %H:%M:%S", &tm);
		if (!end || strcmp(end, " GMT") != 0)
			return ERR_MALFORMED;
	}
	day = tm.tm_mday;
	seconds = timegm(&tm);
	if (seconds < 0 || tm.tm_mday != day) /* the day does not exist in that month */
		return ERR_MALFORMED;
	*out_us = (uint64_t)seconds * 1000000;
	return OK;
}

struct text_short text_time(uint64_t wall_us)
{
	struct text_short out = {"-"};
	time_t seconds = (time_t)(wall_us / 1000000);
	struct tm tm;

	if (gmtime_r(&seconds, &tm))
		strftime(out.s, sizeof(out.s), "%Y-%m-%dT%H:%M:%SZ", &tm);
	return out;
}

size_t text_decode_utf8(struct bytes text, uint32_t *code_point)
{
	static const uint32_t min_code_point[] = {0, 0, 0x80, 0x800, 0x10000};
	const uint8_t *data = text.data;

	must(text.len > 0);
	size_t len = data[0] < 0x80 ? 1 : data[0] < 0xe0 ? 2 : data[0] < 0xf0 ? 3 : 4;
	if (len == 1) {
		*code_point = data[0];
		return 1;
	}
	if (data[0] < 0xc2 || data[0] > 0xf4 || len > text.len)
		return 0;
	*code_point = data[0] & (0x7fu >> len);
	for (size_t i = 1; i < len; i++) {
		if ((data[i] & 0xc0) != 0x80)
			return 0;
		*code_point = *code_point << 6 | (data[i] & 0x3f);
	}
	if (*code_point < min_code_point[len] || *code_point > 0x10ffff ||
	    (*code_point >= 0xd800 && *code_point <= 0xdfff))
		return 0;
	return len;
}

/* C0, DEL, C1, line and paragraph separators, and bidirectional overrides and isolates. */
static bool is_control(uint32_t code_point)
{
	return code_point < 0x20 || (code_point >= 0x7f && code_point < 0xa0) ||
	       (code_point >= 0x2028 && code_point <= 0x202e) ||
	       (code_point >= 0x2066 && code_point <= 0x2069);
}

void text_sanitize(char *text, bool keep_newlines)
{
	must(text != NULL);

	struct bytes remaining = bytes_str(text);
	while (remaining.len > 0) {
		char *data = text + (remaining.data - (const uint8_t *)text);
		uint32_t code_point;
		size_t len = text_decode_utf8(remaining, &code_point);

		if (len == 0)
			*data = '?';
		else if (is_control(code_point) && !(keep_newlines && code_point == '\n'))
			memset(data, '?', len);
		len += len == 0;
		remaining = bytes_of(remaining.data + len, remaining.len - len);
	}
}
