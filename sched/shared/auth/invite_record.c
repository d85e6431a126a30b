/* Encoding and reading invite records. */
#include "sched/shared/auth/invite_record.h"

#include <string.h>

#include "core/base/codec.h"
#include "sched/shared/auth/login_users.h"
#include "sched/shared/auth/records.h"

static enum err check_invite(const struct invite_record *invite)
{
	if (!invite_roles_name(invite->roles) || invite->nodes.len % sizeof(struct id) != 0 ||
	    invite->schedulers.len % sizeof(struct id) != 0)
		return ERR_MALFORMED;
	return OK;
}

CODEC_CHECKED(invite_record, check_invite,
	      FIELD_FIXED(hash.b),
	      FIELD_U8(roles),
	      FIELD_U32(uses),
	      FIELD_U64(used),
	      FIELD_U64(created_us),
	      FIELD_U64(expires_us),
	      FIELD_BOOL(revoked),
	      FIELD_STR(creator),
	      FIELD_BIN(nodes, SIZE_MAX),
	      FIELDS_IF_SET(FIELD_STR(labels)),
	      FIELDS_IF_SET(FIELD_TEXT(login_users, LOGIN_USERS_MAX_LEN)),
	      FIELDS_IF_SET(FIELD_BIN(schedulers, INVITE_SCHEDULERS_MAX * sizeof(struct id))));

struct state_key invite_record_key(const struct invite_record *invite)
{
	return state_key_named(STATE_INVITE, invite_id_of(&invite->hash).s);
}

bool invite_record_read(const struct kv *map, struct invite_id id, struct invite_record *out)
{
	struct bytes value;

	return state_find(map, state_key_named(STATE_INVITE, id.s), &value) &&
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

static bool has_id(struct bytes ids, struct id node)
{
	for (size_t at = 0; at < ids.len; at += sizeof(node.b))
		if (memcmp(ids.data + at, node.b, sizeof(node.b)) == 0)
			return true;
	return false;
}

bool invite_record_has_node(const struct invite_record *invite, struct id node)
{
	return has_id(invite->nodes, node);
}

bool invite_record_has_scheduler(const struct invite_record *invite, struct id node)
{
	return has_id(invite->schedulers, node);
}
