/* When something is to happen again, in the words of crontab(5):
 *
 *     minute hour day month weekday             30 2 * * mon-fri
 *     second minute hour day month weekday      0,30 * * * * *        six fields: seconds stand first
 *     @hourly @daily @weekly @monthly @yearly
 *
 * A field is `*`, numbers, names (jan, mon), ranges and steps of them. When both day and weekday are given, one of the two is
 * enough; when one begins with a `*`, both must hold.
 *
 * Clocks that are set back and forward: what is meant for an hour of the day comes once a day. An hour that is left out
 * is made up for at the jump, one that comes twice counts once. What comes in every hour goes on by the clock, in both. */
#ifndef SCHED_CRON_H
#define SCHED_CRON_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/err.h"
#include "sched/calendar/timezone.h"

struct cron {
	uint64_t seconds, minutes; /* one bit for each that is meant */
	uint32_t hours, days;
	uint16_t months;
	uint8_t weekdays;     /* 0: Sunday */
	bool day_and_weekday; /* day and weekday must hold */
};

#define CRON_ERROR_MAX 160u
#define CRON_NEVER     INT64_MAX

MUST_USE enum err cron_parse(const char *text, struct cron *out, char error[CRON_ERROR_MAX]);
/* The first time later than `after`, in seconds since 1970, by the clock of `z`. */
int64_t cron_next(const struct cron *cron, const struct time_zone *zone, int64_t after);
/* The last time not later than `until`, where `first` is one that is not. */
int64_t cron_last(const struct cron *cron, const struct time_zone *zone, int64_t first,
		  int64_t until);

#endif
