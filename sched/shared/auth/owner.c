/* Resolving, parsing and comparing owners. */
#include "sched/shared/auth/owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/job/job.h"

struct owner owner_of(const struct kv *map, uint32_t uid, const char *login, const char *account)
{
	struct owner owner = {.uid = uid};

	if (account[0])
		snprintf(owner.account, sizeof(owner.account), "%s", account);
	else if (uid == 0 && !login[0])
		strcpy(owner.account, "root");
	else if (!uid_record_read(map, uid, login, owner.account))
		snprintf(owner.login, sizeof(owner.login), "%s", login);
	else if (login[0])
		owner.uid = account_uid(map, owner.account, 0);

	if (owner.account[0])
		snprintf(owner.key, sizeof(owner.key), "account:%s", owner.account);
	else if (owner.login[0])
		snprintf(owner.key, sizeof(owner.key), "login:%s", owner.login);
	else
		snprintf(owner.key, sizeof(owner.key), "uid:%" PRIu32, uid);
	return owner;
}

struct owner owner_of_caller(const struct kv *map, const struct principal *caller)
{
	return owner_of(map, caller->uid, caller->name, caller->account);
}

static bool skip_prefix(const char **text, const char *prefix)
{
	const bool found = text_has_prefix(*text, prefix);

	*text += found ? strlen(prefix) : 0;
	return found;
}

static bool parse_uid(const struct kv *map, const char *text, struct owner *out)
{
	uint32_t uid;

	if (text_to_u32(text, &uid) != OK)
		return false;
	*out = owner_of(map, uid, "", "");
	return true;
}

static bool parse_login(const struct kv *map, const char *name, struct owner *out)
{
	if (!principal_name_is_valid(name))
		return false;
	const struct principal login = login_principal(map, name);

	*out = owner_of_caller(map, &login);
	return true;
}

static bool parse_account(const struct kv *map, const char *name, struct owner *out)
{
	if (!account_name_is_valid(name))
		return false;
	*out = owner_of(map, strcmp(name, "root") == 0 ? 0 : account_uid(map, name, 0), "", name);
	return true;
}

bool owner_parse(const struct kv *map, const char *text, struct owner *out)
{
	if (skip_prefix(&text, "account:"))
		return parse_account(map, text, out);
	if (skip_prefix(&text, "login:"))
		return parse_login(map, text, out);
	if (skip_prefix(&text, "uid:") || skip_prefix(&text, "uid "))
		return parse_uid(map, text, out);
	if (principal_name_is_valid(text) && login_role(map, text) != ACCESS_NONE)
		return parse_login(map, text, out);
	return parse_uid(map, text, out) || parse_account(map, text, out);
}

bool owner_filter_matches(const char *filter, uint32_t uid, const char *login, const char *account)
{
	uint32_t wanted;

	if (skip_prefix(&filter, "login:"))
		return login[0] && strcmp(filter, login) == 0;
	if (skip_prefix(&filter, "uid:") || skip_prefix(&filter, "uid "))
		return !login[0] && text_to_u32(filter, &wanted) == OK && uid == wanted;
	(void)skip_prefix(&filter, "account:");
	return account[0] && strcmp(filter, account) == 0;
}

struct owner_text owner_text(const struct kv *map, const struct owner *owner)
{
	struct owner_text text;
	struct user_record user;

	/* Tokens are not indexed by name, so only users are checked. */
	if (!owner->account[0])
		snprintf(text.s, sizeof(text.s), "%s", principal_text(owner->uid, owner->login).s);
	else if (user_record_read(map, owner->account, &user) &&
		 strcmp(login_principal(map, owner->account).account, owner->account) != 0)
		snprintf(text.s, sizeof(text.s), "%s", owner->key);
	else
		snprintf(text.s, sizeof(text.s), "%s", owner->account);
	return text;
}

bool owner_is_caller(const struct owner *owner, const struct principal *caller)
{
	if (owner->account[0] && caller->account[0])
		return strcmp(owner->account, caller->account) == 0;
	return owner->uid == caller->uid &&
	       strcmp(owner->login, caller->account[0] ? "" : caller->name) == 0;
}

bool owner_allows(struct owner owner, const struct principal *caller)
{
	if (caller->is_job)
		return false;
	return (principal_is_local(caller) && caller->role == ACCESS_NONE) ||
	       caller->role == ACCESS_ADMIN ||
	       (caller->role == ACCESS_OPERATOR && owner_is_caller(&owner, caller));
}

bool owner_allows_job(const struct kv *map, const struct job *job, const struct principal *caller)
{
	const struct owner owner = OWNER_OF(map, job);

	if (!caller->is_job)
		return owner_allows(owner, caller);
	return caller->role == ACCESS_OPERATOR && !job->spec.user[0] &&
	       owner_is_caller(&owner, caller);
}

struct principal record_author(const struct kv *map, uint32_t uid, const char *login,
			       const char *account)
{
	struct principal author = principal_of(uid, login);

	if (account[0])
		snprintf(author.account, sizeof(author.account), "%s", account);
	else if (login[0] && uid_record_read(map, uid, login, author.account))
		author.uid = account_uid(map, author.account, 0);
	return author;
}

struct principal_text job_account(const struct kv *map, const struct job *job)
{
	struct principal_text text = {"root"};

	if (job->uid != 0)
		memcpy(text.s, record_author(map, job->uid, job->owner, job->account).account,
		       sizeof(text.s));
	return text;
}

struct principal request_caller(const struct kv *map, const struct rpc_request *request)
{
	struct principal caller = {.uid = request->uid,
				   .role = (enum access_role)request->local_role};

	/* Root is known by its uid alone, so no other uid may have that name. */
	if (request->uid != 0 && account_name_is_valid(request->account) &&
	    strcmp(request->account, "root") != 0) {
		memcpy(caller.account, request->account, sizeof(caller.account));
		caller.uid = account_uid(map, request->account, request->uid);
	}
	return caller;
}
