/* Director API for users, tokens and logins. No request carries a password or a new token: clients
 * hash them first (sched/shared/auth/password.h, sched/shared/auth/token.h). */
#pragma once

#include "sched/shared/auth/owner.h"
#include "sched/shared/auth/password.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/auth/token.h"
#include "sched/shared/auth/token_check.h"

#define SESSION_TTL_S (24u * 3600u)
/* Ten years. A token that should last longer can have no expiry. */
#define TOKEN_TTL_MAX_S (3650u * 24u * 3600u)

/* The arguments of all these methods: [name, role, password_hash, token, ttl_s, optional heir].
 * Fields that a method does not use are zero.
 *
 *     RPC_USER_ADD        name, role, password_hash
 *     RPC_USER_PASSWORD   name, password_hash
 *     RPC_USER_ROLE       name, role
 *     RPC_USER_REMOVE     name -> user_removal (sched/shared/api/user_removal.h)
 *     RPC_USER_HAND_OVER  name, heir (an owner) -> user_removal
 *     RPC_TOKEN_CREATE    name, role, token, ttl_s (0 for no expiry)
 *     RPC_TOKEN_REVOKE    name of a token, or of a user to end all of that user's sessions
 *     RPC_LOGIN_BEGIN     name -> the password hash as plain text; empty for an unknown user
 *     RPC_LOGIN_FINISH    name, the password_hash that was verified, token
 *
 * witan-http sends the last two as a local user, and verifies the password between them. The token
 * then stands for the user for SESSION_TTL_S. */
struct access_request {
	char name[NAME_MAX_LEN + 1];
	enum access_role role;
	char password_hash[PASSWORD_HASH_SIZE];
	struct token_hash token;
	uint64_t ttl_s;
	char heir[OWNER_KEY_MAX + 1];
};

MUST_USE enum err access_request_encode(const struct access_request *request, struct buffer *out);
MUST_USE enum err access_request_decode(struct bytes body, struct access_request *out);

/* --- RPC_WHOAMI: [] -> [uid, name, role, is_session, expires_us, optional account] --- */

struct whoami_response {
	struct principal principal;
	bool is_session;     /* a user's login, as opposed to a named token */
	uint64_t expires_us; /* wall clock; 0 for never */
};

MUST_USE enum err whoami_response_encode(const struct whoami_response *response,
					 struct buffer *out);
MUST_USE enum err whoami_response_decode(struct bytes body, struct whoami_response *out);

/* Verify `token`, and describe its holder if it is valid. */
enum token_status whoami_from_token(const struct kv *map, struct bytes token, uint64_t wall_us,
				    struct whoami_response *out);

/* --- RPC_AUTHORIZE, between nodes: [method, job, event_name, login_node] -> whoami_response --- */

struct authorize_request {
	uint8_t method;
	struct id job;                     /* for RPC_OUTPUT and RPC_SESSION_IO */
	char event_name[NAME_MAX_LEN + 1]; /* for RPC_USER_EVENT */
	struct id login_node; /* if one claims to act for the account in the envelope */
};

MUST_USE enum err authorize_request_encode(const struct authorize_request *request,
					   struct buffer *out);
MUST_USE enum err authorize_request_decode(struct bytes body, struct authorize_request *out);

/* --- RPC_USERS, RPC_TOKENS: [] -> listing, complete and in order of name --- */
