/* The canonical owner of a job, service, calendar entry or request: one for each person.
 *
 *     key             is
 *     account:alice   a Unix account: as a local user of any node, and every login linked to it
 *     login:ci        a user or token that is not linked
 *     uid:1001        a local user whose account name is not known
 *
 * A record stores the uid, login and account of its author. One without an account follows the
 * links made since (sched/shared/auth/account_records.h), so its owner can become an account, once. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/state/kv.h"

#define OWNER_KEY_MAX (NAME_MAX_LEN + 8u)
#define OWNER_RULE    "an owner is a user, a token, a Unix account or a uid"

struct owner {
	char key[OWNER_KEY_MAX + 1]; /* printable, without spaces or `/`; may be stored */
	uint32_t uid;                /* the same on every node; not unique */
	/* At most one of these is set. Run a job only as job_account(), never as this. */
	char account[NAME_MAX_LEN + 1];
	char login[NAME_MAX_LEN + 1];
};

struct owner owner_of(const struct kv *map, uint32_t uid, const char *login, const char *account);
/* For a struct job, service_record or calendar_record. */
#define OWNER_OF(map, record) owner_of(map, (record)->uid, (record)->owner, (record)->account)
struct owner owner_of_caller(const struct kv *map, const struct principal *caller);

/* Parse a key, a uid or a name. A name is a user or token if one exists, and otherwise an account,
 * which the cluster need not have seen yet. Returns false if `text` is none of these. */
bool owner_parse(const struct kv *map, const char *text, struct owner *out);

/* Whether an account's name, or a prefixed form of owner_parse(), names a job's author. For clients,
 * which have no map: `login:` and `uid:` do not follow links. */
bool owner_filter_matches(const char *filter, uint32_t uid, const char *login, const char *account);

struct owner_text {
	char s[OWNER_KEY_MAX + 1];
};
/* For display: `alice` or `uid 1001`, or the key if the name alone would mean another owner. */
struct owner_text owner_text(const struct kv *map, const struct owner *owner);

bool owner_is_caller(const struct owner *owner, const struct principal *caller);
/* True if `caller` may act on this owner's records, and read all of them. Never for a job's token. */
bool owner_allows(struct owner owner, const struct principal *caller);

/* The author of a stored record, with the account that a node authenticated or an admin linked. A
 * uid alone never gives an account, since it may be someone else's on another machine. */
struct principal record_author(const struct kv *map, uint32_t uid, const char *login,
			       const char *account);
struct job;
/* As owner_allows(), but also for a job's token, unless the job has --user, which needed an admin. */
bool owner_allows_job(const struct kv *map, const struct job *job, const struct principal *caller);
/* The account that a job may run as: empty if it has none, and `root` for root. */
struct principal_text job_account(const struct kv *map, const struct job *job);

/* The caller of a request without a token, under the uid that its account has in the cluster. */
struct principal request_caller(const struct kv *map, const struct rpc_request *request);
