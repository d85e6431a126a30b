/* The codecs for RPC_JOB_EVENTS. */
#include "sched/shared/api/job_events.h"

#include "core/base/codec.h"

const char *const job_event_names[JOB_EVENT_TYPE_COUNT] = {
	[JOB_EVENT_START] = "start",   [JOB_EVENT_SUCCEED] = "succeed", [JOB_EVENT_FAIL] = "fail",
	[JOB_EVENT_CANCEL] = "cancel", [JOB_EVENT_REQUEUE] = "requeue", [JOB_EVENT_GAP] = "gap",
};

CODEC(job_event_cursor, FIELD_U64(log), FIELD_U64(position), FIELDS_IF_SET(FIELD_U64(time_us)));

CODEC(job_event,
      FIELD_RECORD(cursor, job_event_cursor),
      FIELD_ENUM(type, JOB_EVENT_TYPE_COUNT),
      FIELD_U64(time_us),
      FIELD_ID(job),
      FIELD_U32(number),
      FIELD_ENUM(state, JOB_STATE_COUNT),
      FIELD_ENUM(end_cause, END_CAUSE_NONE + 1),
      FIELD_I32(exit_code),
      FIELD_U32(attempt),
      FIELD_U32(uid),
      FIELD_U64(submitted_us),
      FIELD_U64(started_us),
      FIELD_U32(array_total),
      FIELD_U32(array_succeeded),
      FIELD_U32(array_failed),
      FIELD_BOOL(wants_mail),
      FIELD_BOOL(is_redacted),
      FIELD_STR(name),
      FIELD_STR(command),
      FIELD_STR(owner),
      FIELD_STR(account),
      FIELD_STR(worker),
      FIELD_STR(kind),
      FIELD_STR(calendar),
      FIELD_STR(reason),
      FIELD_STR(mail_user),
      FIELDS_IF_SET(FIELD_U64(real_end_us)));

CODEC(job_events_page,
      FIELD_RECORD(next, job_event_cursor),
      FIELD_BOOL(has_more),
      FIELD_BIN(events, UINT32_MAX));

enum err job_event_take(struct bytes *events, struct job_event *out)
{
	struct unpack u = unpack_of(*events);

	const struct bytes first = unpack_raw(&u, JOB_EVENT_SIZE_MAX);

	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*events = u.remaining;
	return job_event_decode(first, out);
}
