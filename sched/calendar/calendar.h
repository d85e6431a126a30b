/* The calendar: jobs that the cluster begins by itself, again and again.
 *
 *     calendar/ + name   [cron, zone's name, zone, catch-up, alone, paused, uid, wall clock, service, settings, text]
 *     fired/ + name      [second, job, why]
 *
 * `fired` is the time that was dealt with last, by the calendar and not by the clock that was read then; it is committed in
 * one batch with the job. The next time is computed from it alone: so none is missed and none comes twice, whoever directs. */
#ifndef SCHED_CALENDAR_H
#define SCHED_CALENDAR_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/calendar/cron.h"
#include "sched/calendar/timezone.h"

/* What becomes of times that passed while nobody directed; a minute late is not late. */
enum catchup {
	CATCHUP_LAST, /* one job for all of them */
	CATCHUP_NONE,
	CATCHUP_ALL,
};
extern const char *const catchup_names[]; /* ends with NULL */

struct calendar_row {
	char cron[CRON_TEXT_MAX];
	char zone_name[NAME_MAX_LEN + 1];
	struct zone
		zone; /* as it was known when it was put: for a director without time zone files */
	enum catchup catchup;
	bool alone; /* not while the job before it has not ended */
	bool paused;
	uint32_t uid;
	uint64_t put_us;
	char service[NAME_MAX_LEN + 1]; /* "": `text` is a job file */
	struct bytes settings;          /* msgpack array of `name=value` */
	struct bytes text;
};
MUST_USE enum err calendar_put(const struct calendar_row *r, struct buffer *out);
MUST_USE enum err calendar_get(struct bytes row, struct calendar_row *out); /* borrows */

/* A name that may stand in a path beneath the time zone files. */
bool calendar_is_zone(const char *name);

struct fired_row {
	int64_t at;    /* seconds since 1970 */
	struct id job; /* none: there is no job of that time */
	char why[CALENDAR_WHY_MAX];
};
MUST_USE enum err fired_put(const struct fired_row *f, struct buffer *out);
MUST_USE enum err fired_get(struct bytes row, struct fired_row *out);

/* --- CALENDAR_PUT: [name, row]; uid, wall clock and paused are the director's to say --- */
MUST_USE enum err calendar_ask_put(const char *name, const struct calendar_row *r,
				   struct buffer *out);
MUST_USE enum err calendar_ask_get(struct bytes arguments, char name[NAME_MAX_LEN + 1],
				   struct calendar_row *out); /* borrows */

/* --- CALENDARS, CALENDAR -> sheet; the last column has the job file, with all its lines, of one entry only --- */
extern const char *const calendar_names[];

/* --- CALENDAR, CALENDAR_REMOVE, CALENDAR_PAUSE: [name, paused] --- */
MUST_USE enum err calendar_name_put(const char *name, bool paused, struct buffer *out);
MUST_USE enum err calendar_name_get(struct bytes arguments, char name[NAME_MAX_LEN + 1],
				    bool *paused);

#endif
