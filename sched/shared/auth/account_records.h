/* The replicated records that tie Unix accounts, uids and logins to one owner (sched/shared/auth/owner.h).
 *
 *     identity/account/ACCOUNT   [uid, former_logins]   the account's uid in the whole cluster
 *     identity/uid/UID/LOGIN     ACCOUNT                the owner of what was stored without one
 *     identity/link/LOGIN        [account, unlinks]     the account that a user or token acts as
 *
 * The first two kinds never change their uid or account, and no kind is deleted. An account keeps
 * the uid that it first had on a scheduler, so its isolated uid is stable. If it has none there, or
 * another account has that one, it gets a hash of its name.
 *
 * Linking gives the login's uid to the account for good. An unlinked login continues under a new
 * uid, so neither it nor its next account inherits anything. */
#pragma once

#include "sched/shared/auth/principal.h"
#include "sched/shared/job/records/state_key.h"

#define ACCOUNT_NAME_RULE                                                                          \
	"an account name has up to 64 letters, digits and . _ - @ $ \\, and is not a number"
#define FORMER_LOGINS_MAX 4u

/* A login as it was before it was linked. */
struct former_login {
	char name[NAME_MAX_LEN + 1];
	uint32_t uid;
};

struct account_record {
	uint32_t uid;
	/* The latest first. Their idempotency keys and uploads are found through this. */
	struct former_login former_logins[FORMER_LOGINS_MAX];
};

struct link_record {
	char account[NAME_MAX_LEN + 1]; /* empty after an unlink */
	uint32_t unlinks;
};

MUST_USE enum err account_record_encode(const struct account_record *record, struct buffer *out);
MUST_USE enum err account_record_decode(struct bytes value, struct account_record *out);
MUST_USE enum err link_record_encode(const struct link_record *record, struct buffer *out);
MUST_USE enum err link_record_decode(struct bytes value, struct link_record *out);

struct state_key account_record_key(const char *account);
struct state_key uid_record_key(uint32_t uid, const char *login);
struct state_key link_record_key(const char *login);

/* These zero `out` and return false if there is no record. */
bool account_record_read(const struct kv *map, const char *account, struct account_record *out);
bool uid_record_read(const struct kv *map, uint32_t uid, const char *login,
		     char out[NAME_MAX_LEN + 1]);
bool link_record_read(const struct kv *map, const char *login, struct link_record *out);

bool account_name_is_valid(const char *account);
/* The uid that an account has, or would get. `local_uid` is its uid on a scheduler, or 0. */
uint32_t account_uid(const struct kv *map, const char *account, uint32_t local_uid);
/* True if `uid` is that of a login before it was linked to `account`. */
bool account_has_former_uid(const struct kv *map, const char *account, uint32_t uid);
/* The uid of a login while it is not linked. */
uint32_t login_unlinked_uid(const char *login, const struct link_record *link);
/* A user or token, with the account and uid of its link. It has no role. */
struct principal login_principal(const struct kv *map, const char *login);
