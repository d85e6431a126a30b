/* Date arithmetic in the proleptic Gregorian calendar. */
#pragma once

#include <stdint.h>

#define DAY_SECONDS 86400

struct civil_date {
	int64_t year;
	uint32_t month, day; /* 1-based */
};

/* Days since 1970-01-01. */
int64_t civil_to_days(struct civil_date date);
struct civil_date civil_from_days(int64_t day);
uint32_t civil_weekday(int64_t day); /* 0 is Sunday */
uint32_t civil_month_days(int64_t year, uint32_t month);
