/* Parsing of cron expressions and the search for their next match. */
#include "sched/shared/calendar/cron.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "sched/shared/calendar/civil.h"

/* Search horizon: the longest gap between two February 29ths on the same weekday, across a century
 * year that is not a leap year. */
#define YEARS_MAX 40

/* --- parsing --- */

struct field {
	const char *name;
	uint32_t min, max;
	const char *names; /* one per value from `min`, each followed by a space */
};

static const struct field fields[] = {
	{"second", 0, 59, ""},
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day", 1, 31, ""},
	{"month", 1, 12,
	 "january february march april may june july august september october november december "},
	{"weekday", 0, 7, "sunday monday tuesday wednesday thursday friday saturday "},
};

enum { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELD_COUNT };

static enum err field_error(char error[CRON_ERROR_MAX], const struct field *field, const char *text)
{
	(void)snprintf(
		error, CRON_ERROR_MAX,
		"`%.32s` is not a valid %s: expected %u to %u%s, optionally with `-`, `,` or `/`",
		text, field->name, field->min, field->max, field->names[0] ? " or a name" : "");
	return ERR_USAGE;
}

/* Parse a number, or three or more letters of a name, and advance `cursor` past it. */
static bool parse_value(const struct field *field, const char **cursor, uint32_t *out)
{
	uint32_t value = 0;
	int digits = 0;
	size_t letters = 0;

	while (isalpha((unsigned char)(*cursor)[letters]))
		letters++;
	*out = field->min;
	for (const char *name = field->names; *name; name += strcspn(name, " ") + 1, ++*out)
		if (letters >= 3 && !strncasecmp(*cursor, name, letters)) {
			*cursor += letters;
			return true;
		}
	for (; **cursor >= '0' && **cursor <= '9' && digits < 3; ++*cursor, digits++)
		value = value * 10 + (uint32_t)(**cursor - '0');
	*out = value;
	return digits > 0 && value >= field->min && value <= field->max;
}

/* Parse `*`, `5` or `1-5`, each with an optional step such as `/2`, and add it to `bits`. */
static bool parse_range(const struct field *field, const char **cursor, uint64_t *bits)
{
	uint32_t from = field->min, to = field->max, step = 1;
	static const struct field steps = {"step", 1, 999, ""};
	bool single = false;

	if (**cursor == '*') {
		++*cursor;
	} else {
		if (!parse_value(field, cursor, &from))
			return false;
		single = **cursor != '-';
		to = from;
		if (!single && (++*cursor, !parse_value(field, cursor, &to)))
			return false;
		if (field == &fields[WEEKDAY] && to == 0 && from > 0) /* sat-sun */
			to = 7;
	}
	if (**cursor == '/') {
		++*cursor;
		if (!parse_value(&steps, cursor, &step))
			return false;
		to = single ? field->max : to;
	}
	for (uint32_t i = from; i <= to; i += step)
		*bits |= UINT64_C(1) << i;
	return from <= to;
}

static enum err parse_field(const struct field *field, const char *text, uint64_t *bits,
			    char error[CRON_ERROR_MAX])
{
	const char *cursor = text;

	*bits = 0;
	do {
		if (!parse_range(field, &cursor, bits))
			return field_error(error, field, text);
	} while (*cursor == ',' && cursor++);
	return *cursor ? field_error(error, field, text) : OK;
}

static const char *expand_alias(const char *text)
{
	static const char *const aliases[][2] = {
		{"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
		{"@weekly", "0 0 * * 0"},  {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
		{"@annually", "0 0 1 1 *"}};

	for (size_t i = 0; i < sizeof(aliases) / sizeof(*aliases); i++)
		if (!strcasecmp(text, aliases[i][0]))
			return aliases[i][1];
	return text;
}

/* Returns the number of fields, or 0 if there are too many or one is too long. A token is large
 * enough to list all 60 minutes. */
static uint32_t split_fields(const char *text, char tokens[FIELD_COUNT][192])
{
	uint32_t count = 0;

	for (text += strspn(text, " \t"); *text; text += strspn(text, " \t")) {
		size_t len = strcspn(text, " \t");

		if (count == FIELD_COUNT || len >= sizeof(tokens[0]))
			return 0;
		snprintf(tokens[count++], sizeof(tokens[0]), "%.*s", (int)len, text);
		text += len;
	}
	return count;
}

enum err cron_parse(const char *text, struct cron *out, char error[CRON_ERROR_MAX])
{
	char tokens[FIELD_COUNT][192];
	uint64_t bits[FIELD_COUNT] = {1};
	uint32_t count = split_fields(expand_alias(text), tokens), first = FIELD_COUNT - count;
	struct cron cron;

	if (count != FIELD_COUNT && count != FIELD_COUNT - 1) {
		(void)snprintf(error, CRON_ERROR_MAX,
			       "expected five fields (minute hour day month weekday), six with "
			       "seconds first, or an alias such as @daily");
		return ERR_USAGE;
	}
	for (uint32_t i = first; i < FIELD_COUNT; i++)
		if (parse_field(&fields[i], tokens[i - first], &bits[i], error) != OK)
			return ERR_USAGE;
	cron = (struct cron){.seconds = bits[SECOND],
			     .minutes = bits[MINUTE],
			     .hours = (uint32_t)bits[HOUR],
			     .days = (uint32_t)bits[DAY],
			     .months = (uint16_t)bits[MONTH],
			     .weekdays = (uint8_t)((bits[WEEKDAY] | bits[WEEKDAY] >> 7) & 127),
			     .day_and_weekday = tokens[DAY - first][0] == '*' ||
						tokens[WEEKDAY - first][0] == '*'};
	if (cron_next(&cron, &timezone_utc, 0) == CRON_NEVER) {
		(void)snprintf(error, CRON_ERROR_MAX, "the day and month never match a real date");
		return ERR_USAGE;
	}
	*out = cron;
	return OK;
}

/* --- matching --- */

/* The lowest set bit at or above `from`, or 64. */
static uint32_t next_bit(uint64_t bits, uint32_t from)
{
	bits = from < 64 ? bits >> from << from : 0;
	return bits ? (uint32_t)__builtin_ctzll(bits) : 64;
}

/* The first matching second of the day at or after `from`, or DAY_SECONDS. */
static int64_t next_time_of_day(const struct cron *cron, int64_t from)
{
	uint32_t start = (uint32_t)from, hour = start / 3600, minute = start / 60 % 60,
		 second = start % 60;

	for (uint32_t h = next_bit(cron->hours, hour); h < 24; h = next_bit(cron->hours, h + 1)) {
		if (h > hour)
			minute = second = 0;
		for (uint32_t m = next_bit(cron->minutes, minute); m < 60;
		     m = next_bit(cron->minutes, m + 1)) {
			uint32_t s = next_bit(cron->seconds, h > hour || m > minute ? 0 : second);

			if (s < 60)
				return h * 3600 + m * 60 + s;
		}
	}
	return DAY_SECONDS;
}

static bool matches_day(const struct cron *cron, struct civil_date date, int64_t day)
{
	bool by_day = cron->days >> date.day & 1,
	     by_weekday = cron->weekdays >> civil_weekday(day) & 1;

	return cron->day_and_weekday ? by_day && by_weekday : by_day || by_weekday;
}

/* The first matching local time at or after `from`, or CRON_NEVER. */
static int64_t next_local_time(const struct cron *cron, int64_t from)
{
	int64_t day = (from - (from < 0) * (DAY_SECONDS - 1)) / DAY_SECONDS;
	int64_t time_of_day = from - day * DAY_SECONDS;
	struct civil_date date = civil_from_days(day);
	int64_t last_year = date.year + YEARS_MAX;

	while (date.year <= last_year) {
		if (!(cron->months >> date.month & 1)) {
			day += civil_month_days(date.year, date.month) - date.day + 1;
		} else {
			if (matches_day(cron, date, day)) {
				int64_t second = next_time_of_day(cron, time_of_day);

				if (second < DAY_SECONDS)
					return day * DAY_SECONDS + second;
			}
			day++;
		}
		time_of_day = 0;
		date = civil_from_days(day);
	}
	return CRON_NEVER;
}

/* Search one span of constant UTC offset at a time. For a schedule with fixed hours, the search in
 * a new span resumes at the local time that the previous offset had reached. Repeated local times
 * are thus passed over, while skipped ones are found and moved to the transition. */
int64_t cron_next(const struct cron *cron, const struct time_zone *zone, int64_t after)
{
	bool hourly = cron->hours == 0xffffff;
	struct tz_span span = timezone_span(zone, after + 1);

	for (;;) {
		int64_t from = after + 1 + span.offset, found;

		if (span.from != INT64_MIN && !hourly &&
		    (span.from > after || from < span.from + span.previous_offset))
			from = span.from + span.previous_offset;
		found = next_local_time(cron, from);
		if (found == CRON_NEVER)
			return CRON_NEVER;
		found -= span.offset;
		if (span.from != INT64_MIN && found < span.from)
			found = span.from;
		if (found < span.until)
			return found;
		after = span.until - 1;
		span = timezone_span(zone, span.until);
	}
}

int64_t cron_last(const struct cron *cron, const struct time_zone *zone, int64_t first,
		  int64_t until)
{
	int64_t low = first - 1, high = until;

	must(first <= until);
	while (high - low > 1) {
		int64_t middle = low + (high - low) / 2;

		if (cron_next(cron, zone, middle) <= until)
			low = middle;
		else
			high = middle;
	}
	return cron_next(cron, zone, low);
}
