/* Codecs for the calendar's records. */
#include "sched/calendar/calendar.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/service.h"
#include "sched/job/spec.h"

enum { RECORD_FIELDS = 11, FIRED_FIELDS = 3, HISTORY_FIELDS = 3 };

const char *const catchup_names[] = {"last", "none", "all", NULL};

bool calendar_zone_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && name[0] != '/' && !strstr(name, "..") &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/") ==
		       len;
}

void calendar_record_pack(struct pack *p, const struct calendar_record *record)
{
	must(record->settings.len > 0);
	pack_array(p, RECORD_FIELDS + (record->owner[0] != '\0'));
	pack_str(p, record->cron);
	pack_str(p, record->zone_name);
	timezone_encode(p, &record->zone);
	pack_u64(p, record->catchup);
	pack_bool(p, record->no_overlap);
	pack_bool(p, record->paused);
	pack_u64(p, record->uid);
	pack_u64(p, record->updated_us);
	pack_str(p, record->service);
	pack_raw(p, record->settings);
	pack_text(p, record->text);
	if (record->owner[0])
		pack_str(p, record->owner);
}

void calendar_record_unpack(struct unpack *u, struct calendar_record *record)
{
	uint32_t n = unpack_array(u, RECORD_FIELDS), catchup;

	unpack_str(u, record->cron, sizeof(record->cron));
	unpack_str(u, record->zone_name, sizeof(record->zone_name));
	timezone_decode(u, &record->zone);
	catchup = unpack_u32(u);
	record->no_overlap = unpack_bool(u);
	record->paused = unpack_bool(u);
	record->uid = unpack_u32(u);
	record->updated_us = unpack_u64(u);
	unpack_str(u, record->service, sizeof(record->service));
	record->settings = string_array_decode(u, 0);
	record->text = unpack_text(u, JOB_TEXT_MAX);
	record->owner[0] = '\0';
	if (n > RECORD_FIELDS) {
		unpack_str(u, record->owner, sizeof(record->owner));
		n--;
	}
	if (catchup > CATCHUP_ALL ||
	    (unpack_err(u) == OK && !calendar_zone_name_is_valid(record->zone_name)) ||
	    (record->service[0] ? !service_name_is_valid(record->service) || record->text.len > 0
				: record->text.len == 0))
		unpack_fail(u, ERR_MALFORMED);
	record->catchup = (enum catchup)catchup;
	if (unpack_err(u) == OK)
		unpack_skip(u, n - RECORD_FIELDS);
}

enum err calendar_record_encode(const struct calendar_record *record, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	calendar_record_pack(&p, record);
	return pack_end(&p);
}

enum err calendar_record_decode(struct bytes encoded, struct calendar_record *out)
{
	struct calendar_record record;
	struct unpack u;

	unpack_init(&u, encoded);
	calendar_record_unpack(&u, &record);
	if (unpack_end(&u, 0) != OK)
		return unpack_err(&u);
	*out = record;
	return OK;
}

enum err fired_record_encode(const struct fired_record *fired, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, FIRED_FIELDS + HISTORY_FIELDS);
	pack_i64(&p, fired->time_s);
	pack_id(&p, fired->job);
	pack_str(&p, fired->reason);
	pack_i64(&p, fired->history.floor_s);
	pack_i64(&p, fired->history.since_s);
	pack_array(&p, 2 * fired->history.early_count);
	for (uint32_t i = 0; i < fired->history.early_count; i++) {
		pack_i64(&p, fired->history.early[i].after_s);
		pack_i64(&p, fired->history.early[i].until_s);
	}
	return pack_end(&p);
}

static int64_t unpack_time_s(struct unpack *u)
{
	const int64_t time_s = unpack_i64(u);

	if (time_s < 0 || time_s > UINT32_MAX * INT64_C(8)) /* the year 3058 */
		unpack_fail(u, ERR_MALFORMED);
	return time_s;
}

static void unpack_history(struct unpack *u, struct run_history *history)
{
	history->floor_s = unpack_time_s(u);
	history->since_s = unpack_time_s(u);
	const uint32_t count = unpack_array(u, 0);

	if (count % 2 != 0 || count > 2 * EARLY_RANGES_MAX) {
		unpack_fail(u, ERR_MALFORMED);
		return;
	}
	history->early_count = count / 2;
	for (uint32_t i = 0; i < history->early_count; i++) {
		history->early[i].after_s = unpack_time_s(u);
		history->early[i].until_s = unpack_time_s(u);
	}
}

enum err fired_record_decode(struct bytes encoded, struct fired_record *out)
{
	struct fired_record fired = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, encoded);
	n = unpack_array(&u, FIRED_FIELDS);
	fired.time_s = unpack_time_s(&u);
	fired.job = unpack_id(&u);
	unpack_str(&u, fired.reason, sizeof(fired.reason));
	if (n >= FIRED_FIELDS + HISTORY_FIELDS) {
		unpack_history(&u, &fired.history);
		n -= HISTORY_FIELDS;
	}
	if (unpack_end(&u, n - FIRED_FIELDS) != OK)
		return unpack_err(&u);
	*out = fired;
	return OK;
}
