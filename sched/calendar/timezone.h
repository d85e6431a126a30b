/* A place's clock: how far it is ahead of UTC, and when that changes. Read from the system's time zone files (TZif, RFC 9636)
 * and not by the C library, whose zone is one for the whole process.
 *
 * What lies more than a year back is left out. Far ahead the rule goes on that stands at the file's end. */
#ifndef SCHED_CALENDAR_TIMEZONE_H
#define SCHED_CALENDAR_TIMEZONE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

struct tz_transition {
	int64_t time_s; /* seconds since 1970, UTC */
	int32_t offset;
};

enum tz_day_kind {
	TZ_DAY_MONTHLY,    /* `weekday` of week `day` (5: the last) of `month` */
	TZ_DAY_JULIAN,     /* 1 to 365: February 29 is never counted */
	TZ_DAY_ZERO_BASED, /* 0 to 365 */
};

struct tz_day {
	enum tz_day_kind kind;
	uint32_t month, day, weekday;
	int32_t time; /* seconds from midnight: may be of another day */
};

/* As in TZ=CET-1CEST,M3.5.0,M10.5.0/3. */
struct tz_rule {
	int32_t std_offset, dst_offset; /* the same when nothing changes */
	struct tz_day dst_start, dst_end;
};

struct time_zone {
	int32_t initial_offset; /* before the first turn */
	uint32_t transition_count;
	struct tz_transition transitions[TIMEZONE_TRANSITIONS_MAX];
	struct tz_rule rule; /* behind the last one */
};

/* Of a whole file, as it is needed from `now` (seconds) on. */
MUST_USE enum err timezone_parse(struct bytes file, int64_t now_s, struct time_zone *out);
/* As one element. */
void timezone_encode(struct pack *p, const struct time_zone *zone);
void timezone_decode(struct unpack *u, struct time_zone *out);
extern const struct time_zone timezone_utc;

/* The time around a moment in which nothing changes. */
struct tz_span {
	int64_t from, until;     /* INT64_MIN, INT64_MAX: for ever */
	int32_t offset;          /* local time minus UTC */
	int32_t previous_offset; /* the one until `from` */
};
struct tz_span timezone_span(const struct time_zone *zone, int64_t time_s);

#endif
