#include "cli/job/parse_time.h"

#include <stdbool.h>
#include <string.h>
#include <time.h>

#include "core/base/text.h"

#define SECOND_US UINT64_C(1000000)

/* Two or four digits. */
static bool number(const char **at, int digits, int *out)
{
	*out = 0;
	for (int i = 0; i < digits; i++, ++*at) {
		if (**at < '0' || **at > '9')
			return false;
		*out = *out * 10 + (**at - '0');
	}
	return true;
}

static bool mark(const char **at, char c)
{
	bool is = **at == c;

	*at += is;
	return is;
}

/* HH:MM or HH:MM:SS */
static bool clock_of(const char **at, struct tm *t)
{
	t->tm_sec = 0;
	return number(at, 2, &t->tm_hour) && mark(at, ':') && number(at, 2, &t->tm_min) &&
	       (!mark(at, ':') || number(at, 2, &t->tm_sec)) && t->tm_hour < 24 && t->tm_min < 60 &&
	       t->tm_sec < 60;
}

static bool day_of(const char **at, struct tm *t)
{
	int year, month;

	if (!number(at, 4, &year) || !mark(at, '-') || !number(at, 2, &month) || !mark(at, '-') ||
	    !number(at, 2, &t->tm_mday) || (!mark(at, 'T') && !mark(at, ' ')))
		return false;
	t->tm_year = year - 1900;
	t->tm_mon = month - 1;
	return year >= 1970 && month >= 1 && month <= 12 && t->tm_mday >= 1 && t->tm_mday <= 31;
}

/* Of the machine's own zone; what summer time leaves out is moved on by an hour. */
static enum err local(struct tm *t, uint64_t *out_us)
{
	int day = t->tm_mday;

	t->tm_isdst = -1;
	time_t at = mktime(t);
	if (at < 0 || t->tm_mday != day)
		return ERR_MALFORMED; /* the 31st of a shorter month */
	*out_us = (uint64_t)at * SECOND_US;
	return OK;
}

enum err when_parse(const char *text, uint64_t now_us, uint64_t *out_us)
{
	time_t now = (time_t)(now_us / SECOND_US);
	const char *at = text;
	struct tm t = {0}, tomorrow;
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
	if (!localtime_r(&now, &t))
		return ERR_MALFORMED;
	if (clock_of(&at, &t) && !*at) {
		tomorrow = t; /* as it was typed: today's may be in an hour that is left out */
		tomorrow.tm_mday++;
		tomorrow.tm_isdst = -1;
		if (local(&t, &us) != OK)
			return ERR_MALFORMED;
		if (us <= now_us)
			us = (uint64_t)mktime(&tomorrow) * SECOND_US;
		*out_us = us;
		return OK;
	}
	at = text;
	if (!day_of(&at, &t) || !clock_of(&at, &t) || *at)
		return ERR_MALFORMED;
	return local(&t, out_us);
}
