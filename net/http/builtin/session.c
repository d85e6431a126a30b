/* Login, logout and whoami. */
#include <sodium.h>
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "net/http/base/credentials.h"
#include "net/http/builtin/builtin.h"
#include "net/http/builtin/site.h"
#include "sched/shared/api/access.h"

/* The exchange's state during a login. */
struct login {
	struct access_request access;
	char password[PASSWORD_MAX_LEN + 1];
	char token[TOKEN_TEXT_LEN + 1];
	bool verified;
};

static void fail_rpc(struct exchange *x, const struct rpc_response *response)
{
	bool denied = response->code == EXIT_DENIED;

	exchange_fail(x, denied ? 401 : 503, denied ? "unauthenticated" : "unavailable", "%.*s",
		      (int)response->error.len,
		      response->error.len ? (const char *)response->error.data : "");
}

/* An empty token deletes the cookie. */
static void set_cookie(struct exchange *x, const char *token)
{
	char cookie[256];

	snprintf(cookie, sizeof cookie,
		 "%s=%s; Max-Age=%u; Path=/; Secure; HttpOnly; SameSite=Strict",
		 x->site->cookie_name, token, token[0] ? SESSION_TTL_S : 0);
	exchange_add_header(x, "Set-Cookie", cookie);
}

static void on_whoami(struct exchange *x, uint32_t is_login, const struct rpc_response *response)
{
	const char *token = is_login ? ((const struct login *)x->state)->token : NULL;
	struct whoami_response whoami;

	if (response->code != EXIT_OK || whoami_response_decode(response->body, &whoami) != OK) {
		fail_rpc(x, response);
		return;
	}
	struct text_short expiry = text_time(whoami.expires_us);

	/* A browser's scripts never see the token. */
	if (token && exchange_header(x, CSRF_HEADER)) {
		set_cookie(x, token);
		token = NULL;
	}
	exchange_respond_json(
		x, 200,
		json_pack("{s:s,s:s,s:s?,s:s*,s:s*}", "name", whoami.principal.name, "role",
			  access_role_name(whoami.principal.role), "expires_at",
			  whoami.expires_us ? expiry.s : NULL, "token", token, "account",
			  whoami.principal.account[0] ? whoami.principal.account : NULL));
}

void builtin_whoami(struct exchange *x)
{
	exchange_rpc(x, RPC_WHOAMI, id_none, RPC_NO_ARGUMENTS, false, on_whoami);
}

/* The browser forgets its token even if the session cannot be ended now. */
static void on_logout(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	(void)tag;
	if (exchange_header(x, CSRF_HEADER))
		set_cookie(x, "");
	if (response->code == EXIT_OK)
		exchange_respond(x, 204, NULL, BYTES(""));
	else
		fail_rpc(x, response);
}

void builtin_logout(struct exchange *x)
{
	exchange_rpc(x, RPC_LOGOUT, id_none, RPC_NO_ARGUMENTS, 0, on_logout);
}

/* --- login --- */

static void complete_login(struct exchange *x)
{
	const struct login *login = x->state;

	x->token = bytes_str(login->token);
	exchange_rpc(x, RPC_WHOAMI, id_none, RPC_NO_ARGUMENTS, true, on_whoami);
}

static void call_director(struct exchange *x, enum rpc_method method, exchange_rpc_fn *done)
{
	const struct login *login = x->state;
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	must_ok(access_request_encode(&login->access, &arguments));
	x->site->privileged_rpc(x, method, buffer_bytes(&arguments), done);
}

static void fail_wrong_password(struct exchange *x)
{
	exchange_fail(x, 401, "unauthenticated", "wrong user name or password");
}

static void fail_rate_limited(struct exchange *x, uint32_t wait_s)
{
	char seconds[16];

	snprintf(seconds, sizeof seconds, "%u", wait_s);
	exchange_add_header(x, "Retry-After", seconds);
	exchange_fail(x, 429, "rate_limited", "too many login attempts; try again in %u s", wait_s);
}

static void on_session_created(struct exchange *x, uint32_t tag,
			       const struct rpc_response *response)
{
	const struct login *login = x->state;
	char text[LOG_LINE_MAX];

	(void)tag;
	if (response->code != EXIT_OK) {
		fail_rpc(x, response);
		return;
	}
	snprintf(text, sizeof text, "login: user=%s from=%s", login->access.name, x->client);
	x->site->info(text);
	complete_login(x);
}

static void verify_password(void *state)
{
	struct login *login = state;

	login->verified = password_verify(login->access.password_hash, bytes_str(login->password));
}

static void on_password_verified(struct exchange *x)
{
	struct login *login = x->state;
	uint8_t random[TOKEN_RANDOM_SIZE];
	char text[LOG_LINE_MAX];

	if (!login->verified) {
		/* An unknown name may be a password in the wrong field. */
		snprintf(text, sizeof text, "login failed: user=%s from=%s",
			 login->access.password_hash[0] ? login->access.name : "(unknown)",
			 x->client);
		x->site->warn(text);
		fail_wrong_password(x);
		return;
	}
	login_limiter_refund(&x->site->limiter, login->access.name, x->client);
	x->site->random(random, sizeof random);
	login->access.token = token_generate(random, login->token);
	call_director(x, RPC_LOGIN_FINISH, on_session_created);
}

static void on_password_hash(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	struct login *login = x->state;

	(void)tag;
	if (response->code == EXIT_OK) {
		if (response->body.len > 0 && response->body.len < PASSWORD_HASH_SIZE)
			memcpy(login->access.password_hash, response->body.data,
			       response->body.len);
		if (exchange_offload(x, verify_password, on_password_verified))
			return;
		fail_rate_limited(x, 1);
	} else {
		fail_rpc(x, response);
	}
	login_limiter_refund(&x->site->limiter, login->access.name, x->client);
}

static void login_with_password(struct exchange *x, const char *user, const char *password)
{
	struct login *login = x->state;

	if (!principal_name_is_valid(user) || strlen(password) > PASSWORD_MAX_LEN) {
		fail_wrong_password(x);
		return;
	}
	uint32_t wait_s = login_limiter_charge(&x->site->limiter, user, x->client, x->now_us);

	if (wait_s > 0) {
		fail_rate_limited(x, wait_s);
		return;
	}
	snprintf(login->access.name, sizeof login->access.name, "%s", user);
	snprintf(login->password, sizeof login->password, "%s", password);
	call_director(x, RPC_LOGIN_BEGIN, on_password_hash);
}

/* Not rate-limited: a token cannot be guessed, and any other request would test one as well. */
static void login_with_token(struct exchange *x, const char *token)
{
	struct login *login = x->state;

	if (!token_is_well_formed(bytes_str(token))) {
		exchange_fail(x, 401, "unauthenticated",
			      "invalid token: expected witan_ and 64 hexadecimal digits");
		return;
	}
	snprintf(login->token, sizeof login->token, "%s", token);
	complete_login(x);
}

static void wipe_login(void *state)
{
	sodium_memzero(state, sizeof(struct login));
}

void builtin_login(struct exchange *x)
{
	json_auto_t *body = exchange_json_body(x, 0);

	if (!body)
		return;
	const char *user = json_string_value(json_object_get(body, "user"));
	const char *password = json_string_value(json_object_get(body, "password"));
	const char *token = json_string_value(json_object_get(body, "token"));
	size_t given = 0; /* null counts as absent */

	for (void *at = json_object_iter(body); at; at = json_object_iter_next(body, at))
		given += !json_is_null(json_object_iter_value(at));
	(void)exchange_state_new(x, sizeof(struct login), wipe_login);
	if (token && given == 1)
		login_with_token(x, token);
	else if (user && password && given == 2)
		login_with_password(x, user, password);
	else
		exchange_fail(
			x, 400, "invalid_request",
			"the body must have either the strings `user` and `password`, or `token`");
}
