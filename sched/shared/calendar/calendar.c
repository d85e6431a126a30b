/* Codecs for the calendar's records. */
#include "sched/shared/calendar/calendar.h"

#include <string.h>

#include "core/base/codec.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/spec/spec.h"

const char *const catchup_names[] = {"last", "none", "all", NULL};

bool calendar_zone_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && name[0] != '/' && !strstr(name, "..") &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/") ==
		       len;
}

CODEC_TYPE(time_zone, struct time_zone, timezone_encode, timezone_decode);
CODEC_ADAPTERS(settings, struct bytes, pack_raw(p, *value), *value = string_array_decode(u, 0));

/* An entry names a service or holds a job file. */
static enum err check_record(const struct calendar_record *record)
{
	const bool has_text = record->text.len > 0;

	if (record->service[0] ? has_text || !service_name_is_valid(record->service) : !has_text)
		return ERR_MALFORMED;
	return calendar_zone_name_is_valid(record->zone_name) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(calendar_record, check_record,
	      FIELD_STR(cron),
	      FIELD_STR(zone_name),
	      FIELD_CUSTOM(zone, time_zone),
	      FIELD_ENUM(catchup, CATCHUP_ALL + 1),
	      FIELD_BOOL(no_overlap),
	      FIELD_BOOL(paused),
	      FIELD_U32(uid),
	      FIELD_U64(updated_us),
	      FIELD_STR(service),
	      FIELD_CUSTOM(settings, settings),
	      FIELD_TEXT(text, JOB_TEXT_MAX),
	      FIELDS_IF_SET(FIELD_STR(owner)),
	      FIELDS_IF_SET(FIELD_STR(account)));

void calendar_record_pack(struct pack *p, const struct calendar_record *record)
{
	codec_pack(p, calendar_record_table(), record);
}

void calendar_record_unpack(struct unpack *u, struct calendar_record *record)
{
	codec_unpack(u, calendar_record_table(), record);
	if (unpack_err(u) == OK && check_record(record) != OK)
		unpack_fail(u, ERR_MALFORMED);
}

static int64_t unpack_time_s(struct unpack *u)
{
	const int64_t time_s = unpack_i64(u);

	if (time_s < 0 || time_s > UINT32_MAX * INT64_C(8)) /* the year 3058 */
		unpack_fail(u, ERR_MALFORMED);
	return time_s;
}

CODEC_VALUE_TYPE(time_s, int64_t, pack_i64, unpack_time_s);

CODEC_TABLE(time_range, time_range,
	    FIELD_CUSTOM(after_s, time_s),
	    FIELD_CUSTOM(until_s, time_s));

CODEC(fired_record,
      FIELD_CUSTOM(time_s, time_s),
      FIELD_ID(job),
      FIELD_STR(reason),
      FIELDS_OPTIONAL(FIELD_CUSTOM(history.floor_s, time_s),
		      FIELD_CUSTOM(history.since_s, time_s),
		      FIELD_LIST(history.early, history.early_count, time_range)));
