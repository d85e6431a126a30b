/* Audit records: encoding and eviction. */
#include "sched/director/model/audit.h"

#include "core/base/codec.h"
#include "core/base/must.h"

CODEC(audit_record,
      FIELD_U32(uid),
      FIELD_ID(node),
      FIELD_STR(action),
      FIELD_STR(text),
      FIELDS_IF_SET(FIELD_STR(owner)));

struct state_key audit_key(uint64_t stamp_us)
{
	uint8_t name[8];

	for (int i = 0; i < 8; i++)
		name[i] = (uint8_t)(stamp_us >> (56 - 8 * i));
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
