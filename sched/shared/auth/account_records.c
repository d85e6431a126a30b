/* Codecs and lookups for the records of accounts and links. */
#include "sched/shared/auth/account_records.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/codec.h"

#define KEY_NAME_SIZE   (NAME_MAX_LEN + 24u)
#define DIGITS          "0123456789"

#define FORMER_LOGIN(i) FIELD_STR(former_logins[i].name), FIELD_U32(former_logins[i].uid)

CODEC(account_record,
      FIELD_U32(uid),
      FIELDS_IF_SET(FORMER_LOGIN(0), FORMER_LOGIN(1), FORMER_LOGIN(2), FORMER_LOGIN(3)));

CODEC(link_record, FIELD_STR(account), FIELD_U32(unlinks));

static struct state_key make_key(const char *kind, const char *name)
{
	char text[KEY_NAME_SIZE];

	snprintf(text, sizeof(text), "%s/%s", kind, name);
	return state_key_named(STATE_IDENTITY, text);
}

struct state_key account_record_key(const char *account)
{
	return make_key("account", account);
}

struct state_key uid_record_key(uint32_t uid, const char *login)
{
	char kind[16];

	snprintf(kind, sizeof(kind), "uid/%" PRIu32, uid);
	return make_key(kind, login);
}

struct state_key link_record_key(const char *login)
{
	return make_key("link", login);
}

bool account_record_read(const struct kv *map, const char *account, struct account_record *out)
{
	struct bytes value;

	*out = (struct account_record){0};
	return state_find(map, account_record_key(account), &value) &&
	       account_record_decode(value, out) == OK;
}

bool uid_record_read(const struct kv *map, uint32_t uid, const char *login,
		     char out[NAME_MAX_LEN + 1])
{
	struct bytes value;

	out[0] = '\0';
	if (state_find(map, uid_record_key(uid, login), &value) && value.len > 0)
		snprintf(out, NAME_MAX_LEN + 1, "%.*s", BYTES_ARG(value));
	return out[0] != '\0';
}

bool link_record_read(const struct kv *map, const char *login, struct link_record *out)
{
	struct bytes value;

	*out = (struct link_record){0};
	return state_find(map, link_record_key(login), &value) &&
	       link_record_decode(value, out) == OK;
}

bool account_name_is_valid(const char *account)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "._-@$\\";
	const size_t len = strlen(account);

	return len <= NAME_MAX_LEN && strspn(account, allowed) == len &&
	       strspn(account, DIGITS) < len && account[0] != '-' && account[0] != '.';
}

uint32_t account_uid(const struct kv *map, const char *account, uint32_t local_uid)
{
	struct account_record record;
	char text[KEY_NAME_SIZE];

	if (account_record_read(map, account, &record))
		return record.uid;
	if (local_uid != 0 && !uid_record_read(map, local_uid, "", text))
		return local_uid;
	snprintf(text, sizeof(text), "account:%s", account);
	return principal_uid(text);
}

bool account_has_former_uid(const struct kv *map, const char *account, uint32_t uid)
{
	struct account_record record;

	account_record_read(map, account, &record);
	for (uint32_t i = 0; i < FORMER_LOGINS_MAX && record.former_logins[i].name[0]; i++)
		if (record.former_logins[i].uid == uid)
			return true;
	return false;
}

uint32_t login_unlinked_uid(const char *login, const struct link_record *link)
{
	char text[KEY_NAME_SIZE];

	snprintf(text, sizeof(text), "%s/%" PRIu32, login, link->unlinks);
	return principal_uid(link->unlinks > 0 ? text : login);
}

struct principal login_principal(const struct kv *map, const char *login)
{
	struct principal principal = principal_of(0, login);
	struct link_record link;

	link_record_read(map, login, &link);
	memcpy(principal.account, link.account, sizeof(principal.account));
	principal.uid = link.account[0] ? account_uid(map, link.account, 0)
					: login_unlinked_uid(login, &link);
	return principal;
}
