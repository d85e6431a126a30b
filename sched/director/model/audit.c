/* Audit records: encoding and eviction. */
#include "sched/director/model/audit.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"

enum { AUDIT_FIELDS = 4 };

enum err audit_record_encode(const struct audit_record *record, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, AUDIT_FIELDS + (record->owner[0] != '\0'));
	pack_u64(&p, record->uid);
	pack_id(&p, record->node);
	pack_str(&p, record->action);
	pack_str(&p, record->text);
	if (record->owner[0])
		pack_str(&p, record->owner);
	return pack_err(&p);
}

enum err audit_record_decode(struct bytes encoded, struct audit_record *out)
{
	struct audit_record record = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, encoded);
	n = unpack_array(&u, AUDIT_FIELDS);
	record.uid = unpack_u32(&u);
	record.node = unpack_id(&u);
	unpack_str(&u, record.action, sizeof(record.action));
	unpack_str(&u, record.text, sizeof(record.text));
	if (n > AUDIT_FIELDS) {
		unpack_str(&u, record.owner, sizeof(record.owner));
		n--;
	}
	if (unpack_end(&u, n - AUDIT_FIELDS) != OK)
		return unpack_err(&u);
	*out = record;
	return OK;
}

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
