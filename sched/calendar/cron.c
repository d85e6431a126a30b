#include "sched/calendar/cron.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "sched/calendar/civil.h"

#define YEARS_MAX 40 /* a February 29 that is a Sunday, over a century without a leap day */

/* --- the text --- */

struct field {
	const char *name;
	uint32_t least, most;
	const char *names; /* three letters each, from `least` on */
};

static const struct field fields[] = {
	{"second", 0, 59, ""},
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day", 1, 31, ""},
	{"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
	{"weekday", 0, 7, "sunmontuewedthufrisat"},
};

enum { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELDS };

static enum err refuse(char why[CRON_WHY_MAX], const struct field *f, const char *text)
{
	(void)snprintf(why, CRON_WHY_MAX, "`%.32s` is no %s: %u to %u%s, with `-` `,` `/`", text,
		       f->name, f->least, f->most, f->names[0] ? " or a name" : "");
	return ERR_USAGE;
}

/* A number or a name at *at, which goes on behind it. */
static bool take_value(const struct field *f, const char **at, uint32_t *out)
{
	uint32_t v = 0;
	int digits = 0;

	for (const char *n = f->names; *n; n += 3)
		if (!strncasecmp(*at, n, 3)) {
			*out = f->least + (uint32_t)(n - f->names) / 3;
			*at += 3;
			return true;
		}
	for (; **at >= '0' && **at <= '9' && digits < 3; ++*at, digits++)
		v = v * 10 + (uint32_t)(**at - '0');
	*out = v;
	return digits > 0 && v >= f->least && v <= f->most;
}

/* `*`, 5, 1-5, each with /2 behind it. */
static bool take_range(const struct field *f, const char **at, uint64_t *bits)
{
	uint32_t from = f->least, to = f->most, step = 1;
	static const struct field steps = {"step", 1, 999, ""};
	bool one = false;

	if (**at == '*') {
		++*at;
	} else {
		if (!take_value(f, at, &from))
			return false;
		one = **at != '-';
		to = from;
		if (!one && (++*at, !take_value(f, at, &to)))
			return false;
	}
	if (**at == '/') {
		++*at;
		if (!take_value(&steps, at, &step))
			return false;
		to = one ? f->most : to;
	}
	for (uint32_t i = from; i <= to; i += step)
		*bits |= UINT64_C(1) << i;
	return from <= to;
}

static enum err take_field(const struct field *f, const char *text, uint64_t *bits,
			   char why[CRON_WHY_MAX])
{
	const char *at = text;

	*bits = 0;
	do {
		if (!take_range(f, &at, bits))
			return refuse(why, f, text);
	} while (*at == ',' && at++);
	return *at ? refuse(why, f, text) : OK;
}

static const char *by_name(const char *text)
{
	static const char *const names[][2] = {{"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},
					       {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
					       {"@monthly", "0 0 1 * *"},  {"@yearly", "0 0 1 1 *"},
					       {"@annually", "0 0 1 1 *"}};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (!strcmp(text, names[i][0]))
			return names[i][1];
	return text;
}

/* Five fields, or six with seconds. Nothing is longer than a field of all minutes by number. */
static uint32_t split(const char *text, char word[FIELDS][192])
{
	uint32_t count = 0;

	for (text += strspn(text, " \t"); *text; text += strspn(text, " \t")) {
		size_t len = strcspn(text, " \t");

		if (count == FIELDS || len >= sizeof(word[0]))
			return 0;
		memcpy(word[count], text, len);
		word[count++][len] = '\0';
		text += len;
	}
	return count;
}

enum err cron_parse(const char *text, struct cron *out, char why[CRON_WHY_MAX])
{
	char word[FIELDS][192];
	uint64_t bits[FIELDS] = {1};
	uint32_t count = split(by_name(text), word), first = FIELDS - count;
	struct cron c;

	if (count != FIELDS && count != FIELDS - 1) {
		(void)snprintf(why, CRON_WHY_MAX,
			       "five fields are wanted (minute hour day month weekday), six with "
			       "seconds before them, or @daily and the like");
		return ERR_USAGE;
	}
	for (uint32_t i = first; i < FIELDS; i++)
		if (take_field(&fields[i], word[i - first], &bits[i], why) != OK)
			return ERR_USAGE;
	c = (struct cron){.seconds = bits[SECOND],
			  .minutes = bits[MINUTE],
			  .hours = (uint32_t)bits[HOUR],
			  .days = (uint32_t)bits[DAY],
			  .months = (uint16_t)bits[MONTH],
			  .weekdays = (uint8_t)((bits[WEEKDAY] | bits[WEEKDAY] >> 7) & 127),
			  .both = word[DAY - first][0] == '*' || word[WEEKDAY - first][0] == '*'};
	if (cron_next(&c, &zone_utc, 0) == CRON_NEVER) {
		(void)snprintf(why, CRON_WHY_MAX, "that day never comes");
		return ERR_USAGE;
	}
	*out = c;
	return OK;
}

/* --- the clock --- */

/* The lowest bit not below `from`; 64: none. */
static uint32_t next_bit(uint64_t bits, uint32_t from)
{
	bits = from < 64 ? bits >> from << from : 0;
	return bits ? (uint32_t)__builtin_ctzll(bits) : 64;
}

/* The first second of a day that is meant, not before `from`; DAY_SECONDS: none. */
static int64_t next_of_day(const struct cron *c, int64_t from)
{
	uint32_t at = (uint32_t)from, hour = at / 3600, minute = at / 60 % 60, second = at % 60;

	for (uint32_t h = next_bit(c->hours, hour); h < 24; h = next_bit(c->hours, h + 1)) {
		if (h > hour)
			minute = second = 0;
		for (uint32_t m = next_bit(c->minutes, minute); m < 60;
		     m = next_bit(c->minutes, m + 1)) {
			uint32_t s = next_bit(c->seconds, h > hour || m > minute ? 0 : second);

			if (s < 60)
				return h * 3600 + m * 60 + s;
		}
	}
	return DAY_SECONDS;
}

static bool is_day(const struct cron *c, struct civil date, int64_t day)
{
	bool by_day = c->days >> date.day & 1, by_week = c->weekdays >> civil_weekday(day) & 1;

	return c->both ? by_day && by_week : by_day || by_week;
}

/* The first local time that is meant, not before `from`. */
static int64_t match(const struct cron *c, int64_t from)
{
	int64_t day = (from - (from < 0) * (DAY_SECONDS - 1)) / DAY_SECONDS;
	int64_t of_day = from - day * DAY_SECONDS;
	struct civil date = civil_of(day);
	int64_t last = date.year + YEARS_MAX;

	while (date.year <= last) {
		if (!(c->months >> date.month & 1)) {
			day += civil_month_days(date.year, date.month) - date.day + 1;
		} else {
			if (is_day(c, date, day)) {
				int64_t at = next_of_day(c, of_day);

				if (at < DAY_SECONDS)
					return day * DAY_SECONDS + at;
			}
			day++;
		}
		of_day = 0;
		date = civil_of(day);
	}
	return CRON_NEVER;
}

/* One span of the clock after the other. Where one begins, local time went on to `from + before` by the old clock. What is
 * meant for hours of the day is looked for from there on: so what the new clock shows again is passed over, and what it leaves
 * out is found, and comes at the jump. */
int64_t cron_next(const struct cron *c, const struct zone *z, int64_t after)
{
	bool hourly = c->hours == 0xffffff;
	struct zone_span s = zone_span(z, after + 1);

	for (;;) {
		int64_t from = after + 1 + s.offset, found;

		if (s.from != INT64_MIN && !hourly && (s.from > after || from < s.from + s.before))
			from = s.from + s.before;
		found = match(c, from);
		if (found == CRON_NEVER)
			return CRON_NEVER;
		found -= s.offset;
		if (s.from != INT64_MIN && found < s.from)
			found = s.from;
		if (found < s.until)
			return found;
		after = s.until - 1;
		s = zone_span(z, s.until);
	}
}

int64_t cron_last(const struct cron *c, const struct zone *z, int64_t first, int64_t until)
{
	int64_t low = first - 1, high = until;

	must(first <= until);
	while (high - low > 1) {
		int64_t middle = low + (high - low) / 2;

		if (cron_next(c, z, middle) <= until)
			low = middle;
		else
			high = middle;
	}
	return cron_next(c, z, low);
}
