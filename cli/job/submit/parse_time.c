/* Parsers for times on the command line. */
#include "cli/job/submit/parse_time.h"

#include <fnmatch.h>
#include <string.h>
#include <time.h>

#include "core/base/limits.h"
#include "core/base/text.h"

/* The patterns are stricter than strptime(), which accepts blanks, single digits and leap seconds. */
#define DATE_PATTERN "[0-9][0-9][0-9][0-9]-[01][0-9]-[0-3][0-9]"
#define TIME_PATTERN "[0-2][0-9]:[0-5][0-9]"

/* HH:MM or HH:MM:SS */
static bool parse_time_of_day(const char *text, struct tm *tm)
{
	tm->tm_sec = 0;
	if (fnmatch(TIME_PATTERN, text, 0) == 0)
		return strptime(text, "%H:%M", tm) != NULL;
	return fnmatch(TIME_PATTERN ":[0-5][0-9]", text, 0) == 0 && strptime(text, "%H:%M:%S", tm);
}

static bool parse_date_and_time(const char *text, struct tm *tm)
{
	if (fnmatch(DATE_PATTERN "[T ]*", text, 0) != 0)
		return false;
	const char *separator = strptime(text, "%Y-%m-%d", tm);

	return separator && tm->tm_year + 1900 >= 1970 && parse_time_of_day(separator + 1, tm);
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
	struct tm tm = {0}, tomorrow;
	uint64_t us;

	if (text[0] == '+') {
		if (text_to_duration(text + 1, &us) != OK || us > UINT64_MAX - now_us)
			return ERR_MALFORMED;
		*out_us = now_us + us;
		return OK;
	}
	if (text_to_time(text, out_us) == OK)
		return OK;
	if (!localtime_r(&now, &tm))
		return ERR_MALFORMED;
	if (parse_time_of_day(text, &tm)) {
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
	if (!parse_date_and_time(text, &tm))
		return ERR_MALFORMED;
	return local_time_to_us(&tm, out_us);
}

bool parse_day_name(const char *text, uint64_t now_us, enum day_zone zone, uint64_t *out_us)
{
	const bool is_yesterday = strcmp(text, "yesterday") == 0;
	const time_t now = (time_t)(now_us / SECOND_US);
	struct tm today;

	if (!is_yesterday && strcmp(text, "today") != 0)
		return false;
	if (!(zone == DAY_UTC ? gmtime_r(&now, &today) : localtime_r(&now, &today)))
		return false;
	struct tm midnight = {.tm_year = today.tm_year,
			      .tm_mon = today.tm_mon,
			      .tm_mday = is_yesterday ? today.tm_mday - 1 : today.tm_mday,
			      .tm_isdst = -1};
	const time_t seconds = zone == DAY_UTC ? timegm(&midnight) : mktime(&midnight);

	*out_us = seconds > 0 ? (uint64_t)seconds * SECOND_US : 0;
	return true;
}
