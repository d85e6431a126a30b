/* The local users that a login node may act for. A login node is a worker or member-only node.
 *
 *     identity/node/ID   ACCOUNT[:UID],...
 *
 * Only the director writes the record, as for certified labels. A UID is the account's uid on the
 * schedulers, and matters only until the account is registered (sched/shared/auth/account_records.h). The
 * uids of the login node itself are never used. */
#pragma once

#include "sched/shared/auth/principal.h"
#include "sched/shared/job/records/state_key.h"

#define LOGIN_USERS_MAX      4000u
#define LOGIN_USERS_MAX_LEN  65536u
#define LOGIN_USERS_TOO_MANY "a login node can have 4,000 users, in 64 KiB of names and uids"

struct login_user {
	char account[NAME_MAX_LEN + 1];
	uint32_t uid; /* 0 if none is given */
};

/* Parse one ACCOUNT[:UID] that an admin may grant. Returns NULL or an error message. */
const char *login_user_parse(struct bytes text, struct login_user *out);
/* Take the first entry off a list. Returns false at its end. */
bool login_users_next(struct bytes *list, struct bytes *entry);
/* The account name of an entry. */
struct bytes login_user_name(struct bytes entry);
uint32_t login_users_count(struct bytes list);
/* Returns NULL, or an error message with the invalid entry in `entry`. */
const char *login_users_validate(struct bytes list, struct bytes *entry);
bool login_users_find(struct bytes list, struct bytes account, struct login_user *out);

struct state_key login_users_key(struct id node);
/* `out` borrows from `map`. It is empty if the node has no record. */
bool login_users_read(const struct kv *map, struct id node, struct bytes *out);
/* The caller of a request that `node` makes for `account`. False, with `error`, if it may not. */
bool login_users_identify(const struct kv *map, struct id node, const char *account,
			  struct principal *out, char error[RPC_ERROR_MAX]);

/* Start with a zeroed cursor. */
struct login_node_cursor {
	struct state_key key;
	struct id node;
	struct bytes users;
};
bool login_node_cursor_next(const struct kv *map, struct login_node_cursor *cursor);
