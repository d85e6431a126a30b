/* Parsing and formatting of numbers, durations, sizes and times, and UTF-8 sanitizing. */
#include "core/base/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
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
	static const char *const words[] = {"no", "yes", "false", "true", "off",
					    "on", "0",   "1",     "n",    "y"};

	for (size_t i = 0; i < COUNT(words); i++) {
		if (strcasecmp(text, words[i]) == 0) {
			*out = i % 2 == 1;
			return OK;
		}
	}
	return ERR_MALFORMED;
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* A decimal number and the word after it, such as `1.5 GB`. */
struct quantity {
	uint64_t whole;
	uint64_t millionths;
	char unit[16];
};

/* Consume one quantity and the spaces after it. */
static enum err parse_quantity(const char **cursor, struct quantity *out)
{
	const char *p = *cursor;

	*out = (struct quantity){0};
	while (p[0] == '0' && is_digit(p[1])) /* 1h05m */
		p++;
	enum err err = *p == '.' ? OK : parse_digits(p, &out->whole, &p);
	if (err != OK)
		return err;
	if (*p == '.') {
		if (!is_digit(*++p))
			return ERR_MALFORMED;
		for (uint64_t scale = 100000; is_digit(*p); p++, scale /= 10)
			out->millionths += (uint64_t)(*p - '0') * scale;
	}
	p += strspn(p, " ");
	const size_t len = strcspn(p, "0123456789. ");
	if (len >= sizeof(out->unit))
		return ERR_MALFORMED;
	memcpy(out->unit, p, len);
	*cursor = p + len + strspn(p + len, " ");
	return OK;
}

/* Add the quantity to `total`, rounding down. `factor` is at most 2^40, or 0 for an unknown unit.
 * The smallest unit cannot have a fraction. */
static enum err add_quantity(const struct quantity *q, uint64_t factor, uint64_t *total)
{
	uint64_t whole;

	if (factor == 0 || (factor == 1 && q->millionths > 0))
		return ERR_MALFORMED;
	if (ckd_mul(&whole, q->whole, factor) || ckd_add(total, *total, whole) ||
	    ckd_add(total, *total, q->millionths * factor / 1000000))
		return ERR_TOO_BIG;
	return OK;
}

static uint64_t time_factor(const char *unit)
{
	static const struct {
		uint64_t factor;
		const char *names[6];
	} units[] = {
		{604800000000u, {"w", "week", "weeks"}},
		{86400000000u, {"d", "day", "days"}},
		{3600000000u, {"h", "hr", "hrs", "hour", "hours"}},
		{60000000u, {"m", "min", "mins", "minute", "minutes"}},
		{1000000u, {"s", "sec", "secs", "second", "seconds"}},
		{1000u, {"ms", "msec"}},
		{1u, {"us", "usec"}},
	};

	if (strcmp(unit, "M") == 0) /* a month to systemd, a minute to others */
		return 0;
	for (size_t i = 0; i < COUNT(units); i++)
		for (const char *const *name = units[i].names; *name; name++)
			if (strcasecmp(unit, *name) == 0)
				return units[i].factor;
	return 0;
}

enum err text_to_duration(const char *text, uint64_t *out_us)
{
	uint64_t total = 0, previous_factor = UINT64_MAX;

	if (strcmp(text, "0") == 0)
		text = "0s";
	do {
		struct quantity q;
		enum err err = parse_quantity(&text, &q);
		const uint64_t factor = time_factor(q.unit);

		if (err == OK)
			err = factor < previous_factor ? add_quantity(&q, factor, &total)
						       : ERR_MALFORMED;
		if (err != OK)
			return err;
		previous_factor = factor;
	} while (*text);
	*out_us = total;
	return OK;
}

static uint64_t size_factor(const char *unit)
{
	uint64_t factor = 1;

	for (size_t i = 0; factor == 1 && size_units[i].factor > 1; i++)
		if (strncasecmp(unit, size_units[i].name, 1) == 0)
			factor = size_units[i].factor;
	if (factor > 1)
		unit += strncasecmp(unit + 1, "i", 1) == 0 ? 2 : 1;
	return *unit == '\0' || strcasecmp(unit, "B") == 0 ? factor : 0;
}

enum err text_to_size(const char *text, uint64_t *out)
{
	const bool has_point = strchr(text, '.') != NULL;
	struct quantity q;
	uint64_t total = 0;
	enum err err = parse_quantity(&text, &q);
	const uint64_t factor = size_factor(q.unit);

	/* 1.000 may mean a thousand bytes. */
	if (err == OK)
		err = *text || (has_point && factor == 1) ? ERR_MALFORMED
							  : add_quantity(&q, factor, &total);
	if (err == OK)
		*out = total;
	return err;
}

enum err text_to_millicores(const char *text, uint64_t *out)
{
	struct quantity q;
	uint64_t total = 0;
	enum err err = parse_quantity(&text, &q);
	const uint64_t factor = !q.unit[0] ? 1000 : strcmp(q.unit, "m") == 0 ? 1 : 0;

	if (err == OK)
		err = *text || q.millionths % 1000 != 0 ? ERR_MALFORMED
							: add_quantity(&q, factor, &total);
	if (err == OK)
		*out = total;
	return err;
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

/* Sets tm_gmtoff to the time's offset from UTC. */
static bool parse_iso_time(const char *text, struct tm *tm)
{
	static const char *const formats[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S",
					      "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M"};
	const char *end = NULL;

	for (size_t i = 0; !end && i < sizeof(formats) / sizeof(*formats); i++)
		end = strptime(text, formats[i], tm);
	if (!end)
		return false;
	if (*end == '.')
		end += 1 + strspn(end + 1, "0123456789");
	end = strptime(end, "%z", tm);
	return end && *end == '\0' && labs(tm->tm_gmtoff) < 24L * 3600;
}

static bool parse_http_time(const char *text, struct tm *tm)
{
	const char *end = strptime(text, "%a, %d %b %Y %H:%M:%S", tm);

	return end && strcmp(end, " GMT") == 0;
}

enum err text_to_time(const char *text, uint64_t *out_us)
{
	struct tm tm = {0};

	if (!parse_iso_time(text, &tm) && !parse_http_time(text, &tm))
		return ERR_MALFORMED;
	const int day = tm.tm_mday;
	const long offset_s = tm.tm_gmtoff; /* timegm() clears it */
	const time_t seconds = timegm(&tm) - offset_s;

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

bool text_is_utf8(struct bytes text)
{
	uint32_t code_point;

	while (text.len > 0) {
		const size_t len = text_decode_utf8(text, &code_point);

		if (len == 0)
			return false;
		text = bytes_of(text.data + len, text.len - len);
	}
	return true;
}

struct bytes text_prefix(struct bytes text, size_t max)
{
	if (text.len <= max)
		return text;
	while (max > 0 && (text.data[max] & 0xc0) == 0x80)
		max--;
	return bytes_of(text.data, max);
}

void text_sanitize(char *text, bool keep_newlines)
{
	must(text != NULL);

	while (*text >= ' ' && *text <= '~') /* usually all of it */
		text++;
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

void text_append(char *text, size_t size, const char *format, ...)
{
	const size_t len = strlen(text);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text + len, size - len, format, args);
	va_end(args);
}

void text_append_item(char *list, size_t size, const char *separator, const char *item)
{
	text_append(list, size, "%s%s", list[0] ? separator : "", item);
}

bool text_has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}
