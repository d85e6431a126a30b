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

struct calendar_record {
	char cron[CRON_TEXT_MAX];
	char zone_name[NAME_MAX_LEN + 1];
	struct time_zone
		zone; /* as it was known when it was put: for a director without time zone files */
	enum catchup catchup;
	bool no_overlap; /* not while the job before it has not ended */
	bool paused;
	uint32_t uid;
	uint64_t updated_us;
	char service[NAME_MAX_LEN + 1]; /* "": `text` is a job file */
	struct bytes settings;          /* msgpack array of `name=value` */
	struct bytes text;
};
MUST_USE enum err calendar_record_encode(const struct calendar_record *record, struct buffer *out);
MUST_USE enum err calendar_record_decode(struct bytes encoded,
					 struct calendar_record *out); /* borrows */

/* The same, as one element of a larger message. */
void calendar_record_pack(struct pack *p, const struct calendar_record *record);
void calendar_record_unpack(struct unpack *u, struct calendar_record *record);
/* A name that may stand in a path beneath the time zone files. */
bool calendar_zone_name_is_valid(const char *name);

struct fired_record {
	int64_t time_s; /* seconds since 1970 */
	struct id job;  /* none: there is no job of that time */
	char reason[CALENDAR_REASON_MAX];
};
MUST_USE enum err fired_record_encode(const struct fired_record *fired, struct buffer *out);
MUST_USE enum err fired_record_decode(struct bytes encoded, struct fired_record *out);

/* Moved; include these directly. */
#include "sched/api/calendar.h"
#include "sched/api/columns.h"
extern const char *const calendar_columns[];

#endif
