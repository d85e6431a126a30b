/* Codecs and lookups for user and token records. */
#include "sched/shared/auth/records.h"

#include <stdio.h>

#include "core/base/codec.h"
#include "sched/shared/auth/account_records.h"

CODEC(user_record,
      FIELD_ENUM(role, ACCESS_ADMIN + 1),
      FIELD_STR(password_hash),
      FIELD_U64(created_us),
      FIELD_U64(password_us));

/* A token without a name would pass for a local user. */
static enum err check_token(const struct token_record *token)
{
	return token->name[0] ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(token_record, check_token,
	      FIELD_STR(name),
	      FIELD_ENUM(role, ACCESS_ADMIN + 1),
	      FIELD_U64(created_us),
	      FIELD_U64(expires_us),
	      FIELD_U64(password_us),
	      FIELD_STR(creator),
	      FIELDS_IF_SET(FIELD_STR(sponsor)));

bool token_record_is_session(const struct token_record *token)
{
	return token->role == ACCESS_NONE;
}

bool token_record_is_expired(const struct token_record *token, uint64_t wall_us)
{
	return token->expires_us != 0 && token->expires_us <= wall_us;
}

bool user_record_read(const struct kv *map, const char *name, struct user_record *out)
{
	struct bytes value;

	return state_find(map, state_key_named(STATE_USER, name), &value) &&
	       user_record_decode(value, out) == OK;
}

bool token_record_read(const struct kv *map, const struct token_hash *hash,
		       struct token_record *out)
{
	struct bytes value;

	return state_find(map, state_key_token(hash->b), &value) &&
	       token_record_decode(value, out) == OK;
}

bool records_next(const struct kv *map, enum state_kind kind, struct state_key *cursor,
		  struct bytes *name, struct bytes *value)
{
	struct bytes key = cursor->len ? state_key_bytes(cursor) : state_key_prefix(kind);

	if (kv_next(map, key, &key, value) != OK || state_key_kind(key, name) != kind ||
	    key.len > sizeof(cursor->data))
		return false;
	memcpy(cursor->data, key.data, key.len);
	cursor->len = key.len;
	return true;
}

bool user_cursor_next(const struct kv *map, struct user_cursor *cursor)
{
	struct bytes name, value;

	while (records_next(map, STATE_USER, &cursor->key, &name, &value)) {
		snprintf(cursor->name, sizeof(cursor->name), "%.*s", BYTES_ARG(name));
		if (user_record_decode(value, &cursor->user) == OK)
			return true;
	}
	return false;
}

bool token_cursor_next(const struct kv *map, struct token_cursor *cursor)
{
	struct bytes name, value;

	while (records_next(map, STATE_TOKEN, &cursor->key, &name, &value))
		if (token_record_decode(value, &cursor->token) == OK)
			return true;
	return false;
}

enum access_role login_role(const struct kv *map, const char *name)
{
	struct user_record user;

	if (user_record_read(map, name, &user))
		return user.role;
	for (struct token_cursor c = {0}; token_cursor_next(map, &c);)
		if (strcmp(c.token.name, name) == 0 && !token_record_is_session(&c.token))
			return c.token.role;
	return ACCESS_NONE;
}

/* A login that was linked has left its earlier uid, with its files, to the account. */
static bool holds_uid(const struct kv *map, uint32_t uid, const char *name,
		      char out[NAME_MAX_LEN + 1])
{
	if (login_principal(map, name).uid != uid)
		return uid_record_read(map, uid, name, out);
	snprintf(out, NAME_MAX_LEN + 1, "%s", name);
	return true;
}

bool uid_find_other_holder(const struct kv *map, uint32_t uid, const char *login,
			   char out[NAME_MAX_LEN + 1])
{
	for (struct user_cursor c = {0}; user_cursor_next(map, &c);)
		if (strcmp(c.name, login) != 0 && holds_uid(map, uid, c.name, out))
			return true;
	for (struct token_cursor c = {0}; token_cursor_next(map, &c);)
		if (!token_record_is_session(&c.token) && strcmp(c.token.name, login) != 0 &&
		    holds_uid(map, uid, c.token.name, out))
			return true;
	return uid_record_read(map, uid, "", out);
}

struct principal admin_find_by_uid(const struct kv *map, uint32_t uid)
{
	for (struct user_cursor c = {0}; user_cursor_next(map, &c);)
		if (c.user.role == ACCESS_ADMIN && login_principal(map, c.name).uid == uid)
			return principal_of(uid, c.name);
	for (struct token_cursor c = {0}; token_cursor_next(map, &c);)
		if (c.token.role == ACCESS_ADMIN && login_principal(map, c.token.name).uid == uid)
			return principal_of(uid, c.token.name);
	return principal_of(uid, "");
}
