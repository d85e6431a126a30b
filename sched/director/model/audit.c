/* Audit records: encoding and eviction. */
#include "sched/director/model/audit.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/state/schema_version.h"

CODEC(audit_record,
      FIELD_U32(uid),
      FIELD_ID(node),
      FIELD_STR(action),
      FIELD_STR(text),
      FIELDS_IF_SET(FIELD_STR(owner)),
      FIELDS_IF_SET(FIELD_U64(time_us)));

struct state_key audit_key(uint64_t position)
{
	uint8_t name[8];

	for (int i = 0; i < 8; i++)
		name[i] = (uint8_t)(position >> (56 - 8 * i));
	return state_key_audit(name);
}

uint64_t audit_stamp(struct bytes name)
{
	uint64_t stamp = 0;

	must(name.len == 8);
	for (int i = 0; i < 8; i++)
		stamp = stamp << 8 | name.data[i];
	return stamp;
}

/* Iterate oldest first. Full scans are cheap because AUDIT_MAX bounds the log. */
static bool next_record(const struct kv *map, struct bytes *key, struct bytes *value,
			struct bytes *name)
{
	return kv_next(map, *key, key, value) == OK && state_key_kind(*key, name) == STATE_AUDIT;
}

bool audit_find_evictable(const struct kv *map, struct bytes *key)
{
	struct bytes cursor = state_key_prefix(STATE_AUDIT), value, name;
	uint32_t count = 0;

	while (next_record(map, &cursor, &value, &name))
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
	const struct state_key start = audit_key(known);
	struct bytes cursor = state_key_bytes(&start), value, name;

	while (next_record(map, &cursor, &value, &name))
		known = audit_stamp(name);
	return known;
}

uint64_t audit_place(struct audit_record *record, uint64_t time_us, uint64_t last,
		     uint32_t schema_version)
{
	/* An older director would show the position as the time. */
	if (time_us > last || schema_version < SCHEMA_AUDIT_TIME)
		return time_us;
	record->time_us = time_us;
	return last + 1;
}

bool audit_may_have_recorded(const struct kv *map, uint64_t time_us)
{
	struct bytes cursor = state_key_prefix(STATE_AUDIT), value, name;
	struct audit_record record;
	uint32_t later = 0;

	while (next_record(map, &cursor, &value, &name)) {
		if (audit_record_decode(value, &record) != OK)
			continue;
		const uint64_t record_us = audit_record_time_us(&record, audit_stamp(name));

		if (record_us == time_us)
			return true;
		later += record_us > time_us;
	}
	return later >= AUDIT_MAX;
}
