/* The request handler for all changes to users, tokens and sessions. */
#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/accounts.h"
#include "sched/director/control/access/user_removal.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/access.h"
#include "sched/shared/auth/sponsors.h"

/* A login this recent proves that a user who sets a new password knows the current one. */
#define RECENT_LOGIN_US (300 * SECOND_US)

struct change {
	struct director *d;
	const struct reply_target *reply;
	struct bytes caller_token;
	struct access_request args;
	bool has_user; /* `args.name` is a user, whose record is `user` */
	struct user_record user;
};

/* The tokens of one name, and the total. */
struct token_census {
	uint32_t named_count;
	bool name_in_use; /* by an unexpired named token */
	uint32_t session_count;
	struct state_key oldest_session;
};

static struct token_census count_tokens(const struct change *c)
{
	struct token_census census = {0};
	uint64_t oldest_us = UINT64_MAX;

	for (struct token_cursor t = {0}; token_cursor_next(access_records_view(c->d), &t);) {
		const bool same_name = strcmp(t.token.name, c->args.name) == 0;

		if (!token_record_is_session(&t.token)) {
			census.named_count++;
			census.name_in_use |=
				same_name && !token_record_is_expired(&t.token, c->d->wall_us);
		} else if (same_name) {
			census.session_count++;
			if (t.token.created_us <= oldest_us) {
				oldest_us = t.token.created_us;
				census.oldest_session = t.key;
			}
		}
	}
	return census;
}

static uint32_t count_users(const struct director *d)
{
	uint32_t count = 0;

	for (struct user_cursor u = {0}; user_cursor_next(access_records_view(d), &u);)
		count++;
	return count;
}

static void refuse_missing(const struct change *c, const char *noun)
{
	reply_not_found(c->d, c->reply, "no %s %s: see `witan %s list`", noun, c->args.name, noun);
}

static void refuse_name_in_use(const struct change *c)
{
	char reason[REASON_TEXT_MAX];

	snprintf(reason, sizeof(reason),
		 "a %s named %s already exists; choose another name, or %s it first",
		 c->has_user ? "user" : "token", c->args.name, c->has_user ? "remove" : "revoke");
	reply_conflict(c->d, c->reply, reason);
}

/* A new login's uid is a hash of its name. With another owner's, it would share their stored files. */
static bool refuse_taken_uid(const struct change *c)
{
	const uint32_t uid = accounts_unlinked_uid(c->d, c->args.name);
	char holder[NAME_MAX_LEN + 1], reason[RPC_ERROR_MAX];

	if (!uid_find_other_holder(access_records_view(c->d), uid, c->args.name, holder))
		return false;
	snprintf(reason, sizeof(reason),
		 "the name %s hashes to the same uid as %s; choose another name", c->args.name,
		 holder);
	reply_conflict(c->d, c->reply, reason);
	return true;
}

static void finish(const struct change *c)
{
	reply_ok_on_commit(access_records_batch(c->d), c->reply);
}

static void finish_audited(const struct change *c, const char *action)
{
	const struct access_request *args = &c->args;
	char text[AUDIT_TEXT_MAX];

	snprintf(text, sizeof(text), "%s%s%s%s%s", args->name, args->role ? " role=" : "",
		 args->role ? access_role_name(args->role) : "", args->ttl_s ? " ttl=" : "",
		 args->ttl_s ? text_duration(args->ttl_s * SECOND_US).s : "");
	txn_audit(c->d, access_records_batch(c->d), c->reply, action, text);
	finish(c);
}

/* --- Users --- */

static bool has_same_password(const struct change *c)
{
	return c->has_user && strcmp(c->user.password_hash, c->args.password_hash) == 0;
}

static void store_password(struct change *c)
{
	memcpy(c->user.password_hash, c->args.password_hash, PASSWORD_HASH_SIZE);
	c->user.password_us = txn_time(c->d);
	access_records_put_user(c->d, c->args.name, &c->user);
	access_records_delete_tokens(c->d, c->args.name);
}

static void add_user(struct change *c)
{
	if (has_same_password(c) && c->user.role == c->args.role) {
		/* Hashes are salted, so this is a retry. The first write may still fail. */
		access_records_put_user(c->d, c->args.name, &c->user);
		finish(c);
	} else if (c->has_user || count_tokens(c).name_in_use) {
		refuse_name_in_use(c);
	} else if (count_users(c->d) >= USERS_MAX) {
		reply_conflict(c->d, c->reply, "there are too many users: remove one first");
	} else if (!refuse_taken_uid(c)) {
		c->user = (struct user_record){.role = c->args.role, .created_us = txn_time(c->d)};
		store_password(c);
		accounts_unlink(c->d, c->args.name); /* an expired token's link */
		finish_audited(c, "user add");
	}
}

/* Returns NULL if the caller may set this password, otherwise an error message. */
static const char *authorize_password(const struct change *c)
{
	const struct principal *caller = &c->reply->caller;
	const struct token_hash hash = token_hash_of(c->caller_token);
	struct token_record session;

	if ((principal_is_local(caller) && !caller->is_job) || caller->role == ACCESS_ADMIN)
		return NULL;
	if (strcmp(caller->name, c->args.name) != 0)
		return "only an admin may change another user's password";
	if (!token_record_read(access_records_view(c->d), &hash, &session) ||
	    session.created_us + RECENT_LOGIN_US < c->d->wall_us)
		return "changing your password needs a login within the last 5 minutes; log in "
		       "again";
	return NULL;
}

static void set_password(struct change *c)
{
	const char *denial = authorize_password(c);

	if (denial) {
		reply_refuse(c->d, c->reply, EXIT_DENIED, denial);
	} else if (!c->has_user) {
		refuse_missing(c, "user");
	} else {
		store_password(c);
		finish_audited(c, "user passwd");
	}
}

static void set_role(struct change *c)
{
	if (!c->has_user) {
		refuse_missing(c, "user");
		return;
	}
	c->user.role = c->args.role;
	access_records_put_user(c->d, c->args.name, &c->user);
	finish_audited(c, "user set-role");
}

static void remove_user(struct change *c)
{
	if (!c->has_user) {
		refuse_missing(c, "user");
		return;
	}
	user_removal_stage(c->d, c->args.name, c->args.heir, c->reply);
}

/* --- Tokens and sessions --- */

/* Answer a request for a token that exists already. Returns false if it does not. */
static bool answer_retry(const struct change *c)
{
	struct token_record token;

	if (!token_record_read(access_records_view(c->d), &c->args.token, &token))
		return false;
	if (strcmp(token.name, c->args.name) != 0 || token.role != c->args.role) {
		reply_conflict(c->d, c->reply, "this token is already in use");
		return true;
	}
	access_records_put_token(c->d, &c->args.token, &token);
	finish(c);
	return true;
}

static void store_token(const struct change *c, uint64_t ttl_s)
{
	const struct principal *caller = &c->reply->caller;
	struct token_record token = {.role = c->args.role,
				     .created_us = txn_time(c->d),
				     .expires_us = ttl_s ? c->d->wall_us + ttl_s * SECOND_US : 0};

	memcpy(token.name, c->args.name, sizeof(token.name));
	if (token_record_is_session(&token))
		token.password_us = c->user.password_us;
	else
		memcpy(token.creator, principal_text(caller->uid, caller->name).s,
		       sizeof(token.creator));
	if (!token_record_is_session(&token) && schema_upgrade_reached(c->d, SCHEMA_TOKEN_SPONSORS))
		memcpy(token.sponsor, sponsor_for(access_records_view(c->d), caller).s,
		       sizeof(token.sponsor));
	access_records_put_token(c->d, &c->args.token, &token);
}

static void create_token(struct change *c)
{
	const struct token_census census = count_tokens(c);

	if (answer_retry(c))
		return;
	if (c->has_user || census.name_in_use) {
		refuse_name_in_use(c);
	} else if (census.named_count >= NAMED_TOKENS_MAX) {
		reply_conflict(c->d, c->reply, "there are too many tokens: revoke one first");
	} else if (!refuse_taken_uid(c)) {
		access_records_delete_tokens(c->d, c->args.name); /* an expired one */
		accounts_unlink(c->d, c->args.name);
		store_token(c, c->args.ttl_s);
		finish_audited(c, "token create");
	}
}

static void revoke_token(struct change *c)
{
	if (!c->has_user && count_tokens(c).name_in_use)
		accounts_unlink(c->d, c->args.name);
	if (access_records_delete_tokens(c->d, c->args.name) > 0 || c->has_user)
		finish_audited(c, "token revoke");
	else
		refuse_missing(c, "token");
}

/* Logins are not audited: they would push everything else out of the bounded log. */
static void log_in(struct change *c)
{
	const struct token_census census = count_tokens(c);

	if (!has_same_password(c)) {
		reply_refuse_as(c->d, c->reply, EXIT_DENIED, RPC_ERROR_UNAUTHENTICATED,
				"wrong user name or password");
		return;
	}
	if (answer_retry(c))
		return;
	if (census.session_count >= SESSIONS_PER_USER_MAX)
		access_records_delete(c->d, census.oldest_session);
	store_token(c, SESSION_TTL_S);
	finish(c);
}

static void log_out(struct change *c)
{
	const struct token_hash hash = token_hash_of(c->caller_token);
	struct token_record token;

	if (token_record_read(c->d->map, &hash, &token) && token_record_is_session(&token)) {
		access_records_delete(c->d, state_key_token(hash.b));
		finish(c);
	} else {
		reply_ok(c->reply, c->d->outbox);
	}
}

/* --- Requests --- */

enum { TAKES_NAME = 1, TAKES_ROLE = 2, TAKES_PASSWORD = 4, TAKES_TTL = 8, TAKES_HEIR = 16 };

static const struct {
	void (*run)(struct change *c);
	uint32_t takes;
} changes[] = {
	[RPC_USER_ADD] = {add_user, TAKES_NAME | TAKES_ROLE | TAKES_PASSWORD},
	[RPC_USER_PASSWORD] = {set_password, TAKES_NAME | TAKES_PASSWORD},
	[RPC_USER_ROLE] = {set_role, TAKES_NAME | TAKES_ROLE},
	[RPC_USER_REMOVE] = {remove_user, TAKES_NAME},
	[RPC_USER_HAND_OVER] = {remove_user, TAKES_NAME | TAKES_HEIR},
	[RPC_TOKEN_CREATE] = {create_token, TAKES_NAME | TAKES_ROLE | TAKES_TTL},
	[RPC_TOKEN_REVOKE] = {revoke_token, TAKES_NAME},
	[RPC_LOGIN_FINISH] = {log_in, TAKES_NAME | TAKES_PASSWORD},
	[RPC_LOGOUT] = {log_out, 0},
};

/* Returns NULL or an error message. */
static const char *read_arguments(struct bytes body, uint32_t takes, struct access_request *args)
{
	if (!takes)
		return NULL;
	if (access_request_decode(body, args) != OK)
		return ERROR_MALFORMED_REQUEST;
	if (!principal_name_is_valid(args->name))
		return "invalid name: " PRINCIPAL_NAME_RULE;
	if (!(takes & TAKES_ROLE))
		args->role = ACCESS_NONE;
	else if (args->role == ACCESS_NONE)
		return "the role must be viewer, operator or admin";
	if (!(takes & TAKES_TTL))
		args->ttl_s = 0;
	else if (args->ttl_s > TOKEN_TTL_MAX_S)
		return "the ttl is longer than 3650 days; omit it for a token that never expires";
	if (!(takes & TAKES_HEIR))
		args->heir[0] = '\0';
	else if (!args->heir[0])
		return "cannot hand over to an empty name";
	if ((takes & TAKES_PASSWORD) && !password_hash_is_valid(args->password_hash))
		return "unsupported password hash; the client may run another version";
	return NULL;
}

/* These records may use the reserve above state_max: an admin must be able to log in to a full
 * cluster. */
static const char *check_writable(const struct director *d)
{
	if (!access_records_has_space(d))
		return ERROR_STATE_FULL;
	return failover_check_writable(d);
}

void rpc_handle_access_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply)
{
	struct change c = {.d = d, .reply = reply, .caller_token = request->token};
	const char *invalid =
		read_arguments(request->arguments, changes[request->method].takes, &c.args);
	const char *unavailable = check_writable(d);

	if (invalid) {
		reply_refuse(d, reply, EXIT_USAGE, invalid);
	} else if (unavailable) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, unavailable);
	} else {
		c.has_user = user_record_read(access_records_view(d), c.args.name, &c.user);
		access_records_begin(d);
		changes[request->method].run(&c);
	}
}
