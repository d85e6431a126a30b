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

struct zone_turn {
	int64_t at; /* seconds since 1970, UTC */
	int32_t offset;
};

enum zone_day_kind {
	ZONE_DAY_MONTHLY, /* `weekday` of week `day` (5: the last) of `month` */
	ZONE_DAY_JULIAN,  /* 1 to 365: February 29 is never counted */
	ZONE_DAY_COUNTED, /* 0 to 365 */
};

struct zone_day {
	enum zone_day_kind kind;
	uint32_t month, day, weekday;
	int32_t time; /* seconds from midnight: may be of another day */
};

/* As in TZ=CET-1CEST,M3.5.0,M10.5.0/3. */
struct zone_rule {
	int32_t winter, summer; /* the same when nothing changes */
	struct zone_day begins, ends;
};

struct zone {
	int32_t first; /* before the first turn */
	uint32_t turns;
	struct zone_turn turn[ZONE_TURNS_MAX];
	struct zone_rule rule; /* behind the last one */
};

/* Of a whole file, as it is needed from `now` (seconds) on. */
MUST_USE enum err zone_read(struct bytes file, int64_t now, struct zone *out);
/* As one element. */
void zone_put(struct pack *p, const struct zone *z);
void zone_get(struct unpack *u, struct zone *out);
extern const struct zone zone_utc;

/* The time around a moment in which nothing changes. */
struct zone_span {
	int64_t from, until; /* INT64_MIN, INT64_MAX: for ever */
	int32_t offset;      /* local time minus UTC */
	int32_t before;      /* the one until `from` */
};
struct zone_span zone_span(const struct zone *z, int64_t at);

#endif
