/* Conversion between dates and day numbers. */
#include "sched/shared/calendar/civil.h"

#include "core/base/must.h"

#define ERA_DAYS 146097 /* the calendar repeats every 400 years */

/* Years are counted from March, which puts the leap day last. Month lengths then repeat every five
 * months, or 153 days. */
int64_t civil_to_days(struct civil_date date)
{
	int64_t year = date.year - (date.month <= 2);
	int64_t era = (year >= 0 ? year : year - 399) / 400;
	int64_t year_of_era = year - era * 400;
	int64_t month = (date.month + 9) % 12;
	int64_t day_of_year = (153 * month + 2) / 5 + date.day - 1;

	must(date.month >= 1 && date.month <= 12);
	return era * ERA_DAYS + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 +
	       day_of_year - 719468;
}

struct civil_date civil_from_days(int64_t day)
{
	int64_t shifted = day + 719468;
	int64_t era = (shifted >= 0 ? shifted : shifted - ERA_DAYS + 1) / ERA_DAYS;
	int64_t day_of_era = shifted - era * ERA_DAYS;
	int64_t year =
		(day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
	int64_t day_of_year = day_of_era - (365 * year + year / 4 - year / 100);
	int64_t month = (5 * day_of_year + 2) / 153;
	struct civil_date date = {.year = year + era * 400 + (month >= 10),
				  .month = (uint32_t)(month < 10 ? month + 3 : month - 9),
				  .day = (uint32_t)(day_of_year - (153 * month + 2) / 5 + 1)};

	must(date.day >= 1 && date.day <= 31);
	return date;
}

uint32_t civil_weekday(int64_t day)
{
	return (uint32_t)(((day + 4) % 7 + 7) % 7);
}

uint32_t civil_month_days(int64_t year, uint32_t month)
{
	struct civil_date first = {year, month, 1};
	struct civil_date next = {year + (month == 12), month % 12 + 1, 1};

	return (uint32_t)(civil_to_days(next) - civil_to_days(first));
}
