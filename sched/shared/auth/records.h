/* The stored users and tokens, and the verification of a token against them.
 *
 *     user/NAME    [role, password_hash, created_us, password_us]
 *     token/HASH   [name, role, created_us, expires_us, password_us, creator, optional sponsor]
 *
 * A token record is a named token, which has its own role, or a user's session. A session has the
 * user's current role, and is valid only while the user has the password that opened it. */
#pragma once

#include "sched/shared/auth/password.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/auth/token.h"
#include "sched/shared/job/records/state_key.h"

/* Every change scans the tokens, and each listing is one response. More are refused. */
#define USERS_MAX        1000u
#define NAMED_TOKENS_MAX 1000u
/* A further login ends the user's oldest session, so logins cannot fill the state. */
#define SESSIONS_PER_USER_MAX 32u

/* Times are by the wall clock. */
struct user_record {
	enum access_role role;
	char password_hash[PASSWORD_HASH_SIZE];
	uint64_t created_us;
	uint64_t password_us; /* when the password was set */
};

struct token_record {
	char name[NAME_MAX_LEN + 1];
	enum access_role role; /* ACCESS_NONE for a session */
	uint64_t created_us;
	uint64_t expires_us;            /* 0 for never */
	uint64_t password_us;           /* of a session's user */
	char creator[NAME_MAX_LEN + 1]; /* of a named token, as principal_text() */
	char sponsor[NAME_MAX_LEN + 1]; /* see sched/shared/auth/sponsors.h; may be empty */
};

MUST_USE enum err user_record_encode(const struct user_record *user, struct buffer *out);
MUST_USE enum err user_record_decode(struct bytes record, struct user_record *out);
MUST_USE enum err token_record_encode(const struct token_record *token, struct buffer *out);
MUST_USE enum err token_record_decode(struct bytes record, struct token_record *out);

bool token_record_is_session(const struct token_record *token);
bool token_record_is_expired(const struct token_record *token, uint64_t wall_us);

/* These return false if the record is missing or unreadable. */
bool user_record_read(const struct kv *map, const char *name, struct user_record *out);
bool token_record_read(const struct kv *map, const struct token_hash *hash,
		       struct token_record *out);

/* Iteration in key order. Start with a zeroed cursor. The map may change between calls. */
struct user_cursor {
	struct state_key key;
	char name[NAME_MAX_LEN + 1];
	struct user_record user;
};

struct token_cursor {
	struct state_key key;
	struct token_record token;
};

bool user_cursor_next(const struct kv *map, struct user_cursor *cursor);
bool token_cursor_next(const struct kv *map, struct token_cursor *cursor);
/* Of a user or a named token; ACCESS_NONE if there is neither. Scans the tokens. */
enum access_role login_role(const struct kv *map, const char *name);

/* Whether `uid` is that of an account, or of a user or token other than `login`. Sets its name. */
bool uid_find_other_holder(const struct kv *map, uint32_t uid, const char *login,
			   char out[NAME_MAX_LEN + 1]);

/* The admin that `uid` stands for (see principal_uid), or else the local user with that uid. */
struct principal admin_find_by_uid(const struct kv *map, uint32_t uid);

/* Advance `cursor`, which starts zeroed, to the next record of `kind`. False after the last. */
bool records_next(const struct kv *map, enum state_kind kind, struct state_key *cursor,
		  struct bytes *name, struct bytes *value);
