/* Audit records: encoding and eviction. */
#include "sched/director/model/audit.h"

#include "core/base/codec.h"

CODEC(audit_record,
      FIELD_U32(uid),
      FIELD_ID(node),
      FIELD_STR(action),
      FIELD_STR(text),
      FIELDS_IF_SET(FIELD_STR(owner)),
      FIELDS_IF_SET(FIELD_U64(time_us)));

struct state_key audit_key(uint64_t position)
{
	return state_key_at(STATE_AUDIT, position);
}

/* Full scans are cheap because AUDIT_MAX bounds the log. */
bool audit_find_evictable(const struct kv *map, struct bytes *key)
{
	struct bytes cursor = state_key_prefix(STATE_AUDIT), value, name;
	uint32_t count = 0;

	while (kv_next(map, cursor, &cursor, &value) == OK &&
	       state_key_kind(cursor, &name) == STATE_AUDIT)
		if (count++ == 0)
			*key = cursor;
	return count >= AUDIT_MAX;
}

uint64_t audit_record_time_us(const struct audit_record *record, uint64_t position)
{
	return record->time_us ? record->time_us : position;
}

uint64_t audit_last_position(const struct kv *map, uint64_t known)
{
	struct bytes value;

	while (state_log_next(map, STATE_AUDIT, &known, &value))
		continue;
	return known;
}

uint64_t audit_place(struct audit_record *record, uint64_t time_us, uint64_t last)
{
	if (time_us > last)
		return time_us;
	record->time_us = time_us;
	return last + 1;
}

bool audit_may_have_recorded(const struct kv *map, uint64_t time_us)
{
	struct audit_record record;
	struct bytes value;
	uint32_t later = 0;

	for (uint64_t position = 0; state_log_next(map, STATE_AUDIT, &position, &value);) {
		if (audit_record_decode(value, &record) != OK)
			continue;
		const uint64_t record_us = audit_record_time_us(&record, position);

		if (record_us == time_us)
			return true;
		later += record_us > time_us;
	}
	return later >= AUDIT_MAX;
}
