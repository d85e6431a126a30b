/* Encoding and reading invite records. */
#include "sched/auth/invite_record.h"

#include <string.h>

#include "core/base/pack.h"
#include "sched/auth/records.h"

#define FIELDS 9u

enum err invite_record_encode(const struct invite_record *invite, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, FIELDS);
	pack_bin(&p, bytes_of(invite->hash.b, sizeof(invite->hash.b)));
	pack_u64(&p, invite->roles);
	pack_u64(&p, invite->uses);
	pack_u64(&p, invite->used);
	pack_u64(&p, invite->created_us);
	pack_u64(&p, invite->expires_us);
	pack_bool(&p, invite->revoked);
	pack_str(&p, invite->creator);
	pack_bin(&p, invite->nodes);
	return pack_end(&p);
}

enum err invite_record_decode(struct bytes value, struct invite_record *out)
{
	struct unpack u;

	*out = (struct invite_record){0};
	unpack_init(&u, value);
	const uint32_t fields = unpack_array(&u, FIELDS);
	const struct bytes hash = unpack_bin(&u, sizeof(out->hash.b));

	out->roles = unpack_u8(&u);
	out->uses = unpack_u32(&u);
	out->used = unpack_u64(&u);
	out->created_us = unpack_u64(&u);
	out->expires_us = unpack_u64(&u);
	out->revoked = unpack_bool(&u);
	unpack_str(&u, out->creator, sizeof(out->creator));
	out->nodes = unpack_bin(&u, value.len);
	if (hash.len != sizeof(out->hash.b) || !invite_roles_name(out->roles) ||
	    out->nodes.len % sizeof(struct id) != 0)
		unpack_fail(&u, ERR_MALFORMED);
	else
		memcpy(out->hash.b, hash.data, hash.len);
	return unpack_end(&u, fields - FIELDS);
}

struct state_key invite_record_key(const struct invite_record *invite)
{
	return state_key_named(STATE_INVITE, invite_id_of(&invite->hash).s);
}

bool invite_record_read(const struct kv *map, struct invite_id id, struct invite_record *out)
{
	const struct state_key key = state_key_named(STATE_INVITE, id.s);
	struct bytes value;

	return kv_get(map, state_key_bytes(&key), &value) == OK &&
	       invite_record_decode(value, out) == OK;
}

bool invite_cursor_next(const struct kv *map, struct invite_cursor *cursor)
{
	struct bytes name, value;

	while (records_next(map, STATE_INVITE, &cursor->key, &name, &value))
		if (invite_record_decode(value, &cursor->invite) == OK)
			return true;
	return false;
}

enum invite_status invite_record_status(const struct invite_record *invite, uint64_t wall_us)
{
	if (invite->revoked)
		return INVITE_REVOKED;
	if (invite->expires_us && wall_us >= invite->expires_us)
		return INVITE_EXPIRED;
	return invite->uses && invite->used >= invite->uses ? INVITE_USED_UP : INVITE_USABLE;
}

bool invite_record_has_node(const struct invite_record *invite, struct id node)
{
	for (size_t at = 0; at < invite->nodes.len; at += sizeof(node.b))
		if (memcmp(invite->nodes.data + at, node.b, sizeof(node.b)) == 0)
			return true;
	return false;
}
