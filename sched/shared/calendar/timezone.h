/* Time zones, read from TZif files (RFC 9636). The C library is not used because its time zone is
 * global to the process.
 *
 * Transitions more than a year old are dropped. After the last transition, the rule in the file's
 * footer applies. Offsets are in seconds east of UTC. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

struct tz_transition {
	int64_t time_s; /* Unix time */
	int32_t offset;
};

enum tz_day_kind {
	TZ_DAY_MONTHLY,    /* `weekday` of week `day` of `month`; week 5 is the last */
	TZ_DAY_JULIAN,     /* 1 to 365: February 29 is never counted */
	TZ_DAY_ZERO_BASED, /* 0 to 365 */
};

struct tz_day {
	enum tz_day_kind kind;
	uint32_t month, day, weekday;
	int32_t time; /* seconds from midnight; may be negative or exceed a day */
};

/* As in TZ=CET-1CEST,M3.5.0,M10.5.0/3. */
struct tz_rule {
	int32_t std_offset, dst_offset; /* equal if there is no DST */
	struct tz_day dst_start, dst_end;
};

struct time_zone {
	int32_t initial_offset; /* before the first transition */
	uint32_t transition_count;
	struct tz_transition transitions[TIMEZONE_TRANSITIONS_MAX];
	struct tz_rule rule; /* after the last transition */
};

/* Parse a TZif file for use from `now_s` on. Fails with ERR_MALFORMED or ERR_VERSION. */
MUST_USE enum err timezone_parse(struct bytes file, int64_t now_s, struct time_zone *out);
/* A zone is encoded as one element of a record. */
void timezone_encode(struct pack *p, const struct time_zone *zone);
void timezone_decode(struct unpack *u, struct time_zone *out);
extern const struct time_zone timezone_utc;

/* An interval [from, until) of Unix time with a constant offset. */
struct tz_span {
	int64_t from, until;     /* INT64_MIN and INT64_MAX if unbounded */
	int32_t offset;          /* local time minus UTC */
	int32_t previous_offset; /* the offset before `from` */
};

struct tz_span timezone_span(const struct time_zone *zone, int64_t time_s);
