/* Records of the calendar, which submits jobs on a cron schedule.
 *
 *     calendar/NAME   [cron, zone_name, zone, catchup, no_overlap, paused, uid, updated_us,
 *                      service, settings, text, optional owner, optional account]
 *     fired/NAME      [time_s, job, reason, optional run_history fields]
 *
 * `fired` holds the scheduled time of the last run, not the time at which it was processed, and is
 * committed in the same batch as the job. The next run is computed from it alone, so a change of
 * director neither drops nor repeats a run. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/calendar/cron.h"
#include "sched/shared/calendar/timezone.h"

/* What to do with runs missed while there was no director. A run counts as missed once it is more
 * than CALENDAR_GRACE_S late. */
enum catchup {
	CATCHUP_LAST, /* one job for all of them */
	CATCHUP_NONE,
	CATCHUP_ALL,
};

extern const char *const catchup_names[]; /* ends with NULL */

struct calendar_record {
	char cron[CRON_TEXT_MAX];
	char zone_name[NAME_MAX_LEN + 1];
	/* A copy of the zone's rules, as a fallback for a director without time zone files. */
	struct time_zone zone;
	enum catchup catchup;
	bool no_overlap; /* do not run while the previous job is active */
	bool paused;
	uint32_t uid;
	uint64_t updated_us;
	char service[NAME_MAX_LEN + 1]; /* if empty, `text` is the job file */
	struct bytes settings;          /* encoded array of `name=value` */
	struct bytes text;
	char owner[NAME_MAX_LEN + 1];   /* a user or token; empty for a local user */
	char account[NAME_MAX_LEN + 1]; /* see sched/shared/auth/owner.h */
};

MUST_USE enum err calendar_record_encode(const struct calendar_record *record, struct buffer *out);
/* `out` borrows from `encoded`. */
MUST_USE enum err calendar_record_decode(struct bytes encoded, struct calendar_record *out);

/* The same, as one element of a larger message. */
void calendar_record_pack(struct pack *p, const struct calendar_record *record);
void calendar_record_unpack(struct unpack *u, struct calendar_record *record);
/* True if `name` is safe to use as a path under the zoneinfo directory. */
bool calendar_zone_name_is_valid(const char *name);

#define EARLY_RANGES_MAX 4

struct time_range {
	int64_t after_s, until_s;
};

/* Which instants may have run, so that an entry can resume when its clock is set back: those up to
 * floor_s, those after since_s up to the last run, and the early ones. All zeros: every instant up
 * to the last run. */
struct run_history {
	int64_t floor_s, since_s;
	/* Ran before the clock was set back. Disjoint, and in ascending order. */
	struct time_range early[EARLY_RANGES_MAX];
	uint32_t early_count;
};

struct fired_record {
	int64_t time_s; /* Unix time */
	struct id job;  /* id_none if there is no job for this run */
	char reason[CALENDAR_REASON_MAX];
	struct run_history history;
};

MUST_USE enum err fired_record_encode(const struct fired_record *fired, struct buffer *out);
MUST_USE enum err fired_record_decode(struct bytes encoded, struct fired_record *out);
