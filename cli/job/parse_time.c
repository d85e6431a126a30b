/* Parser for --at. */
#include "cli/job/parse_time.h"

#include <stdbool.h>
#include <time.h>

#include "core/base/limits.h"
#include "core/base/text.h"

static bool parse_digits(const char **cursor, int digits, int *out)
{
	*out = 0;
	for (int i = 0; i < digits; i++, ++*cursor) {
		if (**cursor < '0' || **cursor > '9')
			return false;
		*out = *out * 10 + (**cursor - '0');
	}
	return true;
}

static bool skip_char(const char **cursor, char c)
{
	bool matches = **cursor == c;

	*cursor += matches;
	return matches;
}

/* HH:MM or HH:MM:SS */
static bool parse_time_of_day(const char **cursor, struct tm *tm)
{
	tm->tm_sec = 0;
	return parse_digits(cursor, 2, &tm->tm_hour) && skip_char(cursor, ':') &&
	       parse_digits(cursor, 2, &tm->tm_min) &&
	       (!skip_char(cursor, ':') || parse_digits(cursor, 2, &tm->tm_sec)) &&
	       tm->tm_hour < 24 && tm->tm_min < 60 && tm->tm_sec < 60;
}

static bool parse_date(const char **cursor, struct tm *tm)
{
	int year, month;

	if (!parse_digits(cursor, 4, &year) || !skip_char(cursor, '-') ||
	    !parse_digits(cursor, 2, &month) || !skip_char(cursor, '-') ||
	    !parse_digits(cursor, 2, &tm->tm_mday) ||
	    (!skip_char(cursor, 'T') && !skip_char(cursor, ' ')))
		return false;
	tm->tm_year = year - 1900;
	tm->tm_mon = month - 1;
	return year >= 1970 && month >= 1 && month <= 12 && tm->tm_mday >= 1 && tm->tm_mday <= 31;
}

/* A time that daylight saving skips moves forward by an hour. */
static enum err local_time_to_us(struct tm *tm, uint64_t *out_us)
{
	int day = tm->tm_mday;

	tm->tm_isdst = -1;
	time_t seconds = mktime(tm);
	if (seconds < 0 || tm->tm_mday != day)
		return ERR_MALFORMED; /* no such day in this month */
	*out_us = (uint64_t)seconds * SECOND_US;
	return OK;
}

enum err parse_start_time(const char *text, uint64_t now_us, uint64_t *out_us)
{
	time_t now = (time_t)(now_us / SECOND_US);
	const char *cursor = text;
	struct tm tm = {0}, tomorrow;
	uint64_t us;

	if (text[0] == '+') {
		if (text_to_duration(text + 1, &us) != OK)
			return ERR_MALFORMED;
		*out_us = now_us + us;
		return OK;
	}
	if (text_to_time(text, &us) == OK) {
		*out_us = us;
		return OK;
	}
	if (!localtime_r(&now, &tm))
		return ERR_MALFORMED;
	if (parse_time_of_day(&cursor, &tm) && !*cursor) {
		tomorrow = tm; /* Copy before mktime() can move the hour out of today's DST gap. */
		tomorrow.tm_mday++;
		tomorrow.tm_isdst = -1;
		if (local_time_to_us(&tm, &us) != OK)
			return ERR_MALFORMED;
		if (us <= now_us)
			us = (uint64_t)mktime(&tomorrow) * SECOND_US;
		*out_us = us;
		return OK;
	}
	cursor = text;
	if (!parse_date(&cursor, &tm) || !parse_time_of_day(&cursor, &tm) || *cursor)
		return ERR_MALFORMED;
	return local_time_to_us(&tm, out_us);
}
