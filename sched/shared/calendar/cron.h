/* Cron expressions, as in crontab(5):
 *
 *     minute hour day month weekday             30 2 * * mon-fri
 *     second minute hour day month weekday      0,30 * * * * *
 *     @hourly @daily @weekly @monthly @yearly
 *
 * A field is a list of `*`, numbers, names (jan, mon) and ranges, with optional steps. A date
 * matches if day or weekday does; if either field starts with `*`, both must match.
 *
 * Across a DST change, a schedule with fixed hours still runs once: a skipped time runs at the
 * transition, and a repeated time runs only on its first occurrence. A schedule that matches every
 * hour simply follows the local clock. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"
#include "sched/shared/calendar/timezone.h"

struct cron {
	uint64_t seconds, minutes; /* bit sets of matching values */
	uint32_t hours, days;
	uint16_t months;
	uint8_t weekdays;     /* bit 0 is Sunday */
	bool day_and_weekday; /* both must match, rather than either */
};

#define CRON_ERROR_MAX 160u
#define CRON_NEVER     INT64_MAX

MUST_USE enum err cron_parse(const char *text, struct cron *out, char error[CRON_ERROR_MAX]);
/* The first match later than `after`, or CRON_NEVER. Times are Unix seconds. */
int64_t cron_next(const struct cron *cron, const struct time_zone *zone, int64_t after);
/* The last match at or before `until`. `first` must be a match no later than `until`. */
int64_t cron_last(const struct cron *cron, const struct time_zone *zone, int64_t first,
		  int64_t until);
