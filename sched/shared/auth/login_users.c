/* Parsing and reading the user lists of login nodes. */
#include "sched/shared/auth/login_users.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/records.h"

#define KEY_PREFIX "node/"

const char *login_user_parse(struct bytes text, struct login_user *out)
{
	char copy[NAME_MAX_LEN + sizeof(":4294967295")] = "";

	*out = (struct login_user){0};
	if (text.len == 0 || text.len >= sizeof(copy) || memchr(text.data, '\0', text.len))
		return ACCOUNT_NAME_RULE;
	memcpy(copy, text.data, text.len);
	char *uid = strchr(copy, ':');

	if (uid)
		*uid++ = '\0';
	if (!account_name_is_valid(copy))
		return ACCOUNT_NAME_RULE;
	if (uid && (text_to_u32(uid, &out->uid) != OK || out->uid == UINT32_MAX))
		return "expected a uid after the colon";
	if (strcmp(copy, "root") == 0 || (uid && out->uid == 0))
		return "nobody may act as root this way";
	memcpy(out->account, copy, strlen(copy));
	return NULL;
}

bool login_users_next(struct bytes *list, struct bytes *entry)
{
	if (list->len == 0)
		return false;
	*entry = bytes_split(*list, ',', list);
	return true;
}

struct bytes login_user_name(struct bytes entry)
{
	return bytes_before(entry, ':');
}

uint32_t login_users_count(struct bytes list)
{
	uint32_t count = 0;

	for (struct bytes entry; login_users_next(&list, &entry);)
		count++;
	return count;
}

const char *login_users_validate(struct bytes list, struct bytes *entry)
{
	struct login_user user;
	const char *error = NULL;

	while (!error && login_users_next(&list, entry))
		error = login_user_parse(*entry, &user);
	return error;
}

bool login_users_find(struct bytes list, struct bytes account, struct login_user *out)
{
	for (struct bytes entry; login_users_next(&list, &entry);)
		if (bytes_equal(login_user_name(entry), account))
			return login_user_parse(entry, out) == NULL;
	return false;
}

struct state_key login_users_key(struct id node)
{
	char name[sizeof(KEY_PREFIX) + ID_TEXT_LEN];

	snprintf(name, sizeof(name), KEY_PREFIX "%s", id_text(node).s);
	return state_key_named(STATE_IDENTITY, name);
}

bool login_users_read(const struct kv *map, struct id node, struct bytes *out)
{
	*out = (struct bytes){0};
	return state_find(map, login_users_key(node), out);
}

bool login_users_identify(const struct kv *map, struct id node, const char *account,
			  struct principal *out, char error[RPC_ERROR_MAX])
{
	struct login_user user;
	struct bytes users;

	if (login_users_read(map, node, &users) &&
	    login_users_find(users, bytes_str(account), &user)) {
		*out = (struct principal){.uid = account_uid(map, account, user.uid),
					  .role = ACCESS_OPERATOR};
		memcpy(out->account, user.account, sizeof(out->account));
		return true;
	}
	snprintf(error, RPC_ERROR_MAX,
		 "this node may not act for %s; use `witan login USER --address SCHEDULER`, "
		 "or ask an admin to run `witan login-node add %s %s`",
		 account, id_text(node).s, account);
	return false;
}

bool login_node_cursor_next(const struct kv *map, struct login_node_cursor *cursor)
{
	const size_t prefix_len = strlen(KEY_PREFIX);
	struct bytes name;

	if (cursor->key.len == 0)
		cursor->key = state_key_named(STATE_IDENTITY, KEY_PREFIX);
	if (!records_next(map, STATE_IDENTITY, &cursor->key, &name, &cursor->users) ||
	    name.len != prefix_len + ID_TEXT_LEN || memcmp(name.data, KEY_PREFIX, prefix_len) != 0)
		return false;
	return id_parse_start((const char *)name.data + prefix_len, &cursor->node) == OK;
}
