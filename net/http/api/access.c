/* Operations on users, tokens and sessions. */
#include "sched/shared/api/access.h"

#include <stdio.h>

#include "net/http/api/operations.h"
#include "net/http/api/value.h"
#include "net/http/builtin/builtin.h"
#include "net/http/builtin/site.h"
#include "sched/shared/api/accounts.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/api/user_removal.h"

static const char *const roles[] = {"viewer", "operator", "admin", NULL};

#define FIELD_ROLE FIELD("role", STRING, "What it may do", .required = true, .choices = roles)
#define FIELD_PASSWORD                                                                             \
	FIELD("password", STRING, "Only its hash is stored", .required = true,                     \
	      .min = PASSWORD_MIN_LEN, .max = PASSWORD_MAX_LEN)

static API_SCHEMA(principal_schema, NULL, NULL,
		  FIELD("name", STRING, "Unique among users and tokens", .required = true,
			.max = NAME_MAX_LEN, .pattern = "^[A-Za-z][A-Za-z0-9._@-]*$"),
		  FIELD_ROLE);

struct change {
	struct access_request request;
	enum err hashed;
	char identity[64 + NAME_MAX_LEN +
		      JOB_KEY_MAX]; /* cluster, user and the client's key, or "" */
	char token[TOKEN_TEXT_LEN + 1];
};

/* Responds with an error and returns NULL if the name is invalid. */
static struct change *read_change(struct api_call *call)
{
	struct change *change = api_state_new(call, sizeof(*change), NULL);
	struct access_request *request = &change->request;

	memcpy(request->name, call->name, sizeof(request->name));
	value_copy(call->input, "name", request->name, sizeof(request->name));
	request->role = access_role_parse(value_string(call->input, "role"));
	if (principal_name_is_valid(request->name))
		return change;
	api_fail(call, 400, "name", PRINCIPAL_NAME_RULE);
	return NULL;
}

static void forward_change(struct api_call *call)
{
	const struct change *change = read_change(call);

	if (change)
		api_forward(call, access_request_encode(&change->request, api_arguments(call)));
}

/* --- users --- */

static API_LISTING_SCHEMA(user_schema, "User", &principal_schema, USER_COLUMNS, &user_view);

const struct api_operation api_user_list = {
	.id = "listUsers",
	.summary = "List the users",
	.rpc = RPC_USERS,
	.response = &user_schema,
	.is_list = true,
};

/* Runs on another thread. The director recognizes a repetition by its key and its arguments, which
 * include the hash. */
static void hash_password(void *state)
{
	const struct api_call *call = state;
	struct change *change = call->state;
	const struct bytes password = value_bytes(call->input, "password");
	char *hash = change->request.password_hash;

	if (change->identity[0] == '\0')
		change->hashed = password_hash(password, hash);
	else
		change->hashed =
			password_hash_repeatable(password, bytes_str(change->identity), hash);
}

static void on_hashed(struct exchange *x)
{
	struct api_call *call = x->state;
	const struct change *change = call->state;

	if (change->hashed == OK)
		api_forward(call, access_request_encode(&change->request, api_arguments(call)));
	else
		api_fail(call, 503, NULL, "cannot hash the password: out of memory");
}

static void on_authenticated(struct api_call *call, struct bytes body)
{
	struct change *change = call->state;

	(void)body;
	if (call->key[0] != '\0' && !call->is_key_generated)
		snprintf(change->identity, sizeof(change->identity), "%s %s %s",
			 call->x->site->cookie_name, change->request.name, call->key);
	if (!exchange_offload(call->x, hash_password, on_hashed))
		api_fail(call, 503, NULL, "too many passwords are being hashed; try again");
}

/* Hashing is expensive, so verify the token first. */
static void set_password(struct api_call *call)
{
	const char *error = password_check(value_bytes(call->input, "password"));

	if (error)
		api_fail(call, 400, "password", "%s", error);
	else if (read_change(call))
		api_rpc(call, RPC_WHOAMI, OK, on_authenticated);
}

static const struct api_field password_fields[] = {FIELD_PASSWORD, {0}};
static const struct api_schema add_schema = {"UserRequest", password_fields, &principal_schema};
static const struct api_schema password_schema = {"PasswordRequest", password_fields, NULL};

const struct api_operation api_user_add = {
	.id = "addUser",
	.summary = "Add a user",
	.handler = set_password,
	.rpc = RPC_USER_ADD,
	.body = &add_schema,
};

const struct api_operation api_user_password = {
	.id = "setPassword",
	.summary = "Change a user's password",
	.description = "Only an admin may change that of another user.",
	.handler = set_password,
	.rpc = RPC_USER_PASSWORD,
	.body = &password_schema,
};

static API_SCHEMA(role_schema, "RoleRequest", NULL, FIELD_ROLE);

const struct api_operation api_user_role = {
	.id = "setRole",
	.summary = "Change a user's role",
	.handler = forward_change,
	.rpc = RPC_USER_ROLE,
	.repeatable = true,
	.body = &role_schema,
};

static API_SCHEMA(
	remove_schema, "RemoveUserQuery", NULL,
	FIELD("hand_over_to", STRING,
	      "Keep the tokens and calendar entries active, under this user, token or Unix account",
	      .min = 1, .max = OWNER_KEY_MAX));

static API_SCHEMA(removal_item_schema, "UserRemovalItem", NULL,
		  FIELD("kind", STRING,
			"token, invite, calendar_entry, service, jobs, account, user or login_node",
			.required = true),
		  FIELD("name", STRING, "Its name or id; for jobs, their owner", .required = true),
		  FIELD("outcome", STRING, "revoked, paused, handed_over or remains",
			.required = true),
		  FIELD("message", STRING, "For people, with the command that ends what remains",
			.required = true));

static API_SCHEMA(removal_schema, "UserRemoval", NULL,
		  FIELD("items", OBJECT, "What the user made, and what became of it",
			.required = true, .list = true, .schema = &removal_item_schema),
		  FIELD("warning", STRING, "Why the items are missing", .omit_null = true));

static void on_user_removed(struct api_call *call, struct bytes body)
{
	struct user_removal removal;

	if (user_removal_decode(body, &removal) != OK) {
		api_fail_bad_response(call);
		return;
	}
	if (removal_count_unfinished(removal.items) > 0) {
		api_fail(call, 409, NULL, USER_REMOVAL_UNFINISHED);
		return;
	}
	json_t *items = json_array();

	for (struct removal_item item; removal_item_next(&removal.items, &item);) {
		const struct removal_text text = removal_item_text(&item);

		json_array_append_new(items, json_pack("{s:s,s:o,s:s,s:o}", "kind", text.kind,
						       "name", json_from_string(item.name),
						       "outcome", text.outcome, "message",
						       json_from_string(text.message)));
	}
	api_respond(call, json_pack("{s:o,s:o?}", "items", items, "warning",
				    removal.note[0] ? json_from_string(removal.note) : NULL));
}

static void remove_user(struct api_call *call)
{
	struct change *change = read_change(call);

	if (!change)
		return;
	struct access_request *request = &change->request;

	value_copy(call->input, "hand_over_to", request->heir, sizeof(request->heir));
	api_rpc(call, request->heir[0] ? RPC_USER_HAND_OVER : RPC_USER_REMOVE,
		access_request_encode(request, api_arguments(call)), on_user_removed);
}

const struct api_operation api_user_remove = {
	.id = "removeUser",
	.summary = "Remove a user",
	.description =
		"Revokes the tokens and invites that the user or their tokens made, and pauses "
		"their calendar entries. If those are too many, it removes the user and fails with "
		"409.",
	.handler = remove_user,
	.rpc = RPC_USER_REMOVE,
	.query = &remove_schema,
	.response = &removal_schema,
};

static API_SCHEMA(link_schema, "LinkRequest", NULL,
		  FIELD("account", STRING,
			"A Unix account; NAME:UID also gives its uid on the schedulers",
			.required = true, .min = 1, .max = NAME_MAX_LEN + 11));

static void change_link(struct api_call *call)
{
	struct link_request request = {.account = value_bytes(call->input, "account")};

	memcpy(request.name, call->name, sizeof(request.name));
	api_forward(call, link_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_user_link = {
	.id = "linkAccount",
	.summary = "Make a user or token the same owner as a Unix account",
	.handler = change_link,
	.rpc = RPC_USER_LINK,
	.repeatable = true,
	.body = &link_schema,
};

const struct api_operation api_user_unlink = {
	.id = "unlinkAccount",
	.summary = "Separate a user or token from its Unix account, which keeps all jobs",
	.handler = change_link,
	.rpc = RPC_USER_LINK,
	.repeatable = true,
};

/* --- tokens --- */

static API_LISTING_SCHEMA(token_schema, "Token", &principal_schema, TOKEN_COLUMNS, &token_view);

const struct api_operation api_token_list = {
	.id = "listTokens",
	.summary = "List the named tokens",
	.rpc = RPC_TOKENS,
	.response = &token_schema,
	.is_list = true,
};

static API_SCHEMA(create_schema, "TokenRequest", &principal_schema,
		  FIELD("ttl_ms", INTEGER, "Its lifetime (default: unlimited)", .min = 1000,
			.max = UINT64_C(1000) * (uint64_t)TOKEN_TTL_MAX_S));

static API_SCHEMA(created_schema, "TokenCreated", &principal_schema,
		  FIELD("token", STRING, "The bearer token; it is shown only once",
			.required = true));

static void on_token_created(struct api_call *call, struct bytes body)
{
	const struct change *change = call->state;

	(void)body;
	api_respond(call,
		    json_pack("{s:s,s:s,s:s}", "name", change->request.name, "role",
			      access_role_name(change->request.role), "token", change->token));
}

static void create_token(struct api_call *call)
{
	struct change *change = read_change(call);
	uint8_t random[TOKEN_RANDOM_SIZE];

	if (!change)
		return;
	call->x->site->random(random, sizeof(random));
	change->request.token = token_generate(random, change->token);
	change->request.ttl_s = value_u64(call->input, "ttl_ms", 0) / 1000;
	call->repeatable = true; /* the director recognizes the hash */
	api_rpc(call, RPC_TOKEN_CREATE,
		access_request_encode(&change->request, api_arguments(call)), on_token_created);
}

const struct api_operation api_token_create = {
	.id = "createToken",
	.summary = "Create a bearer token",
	.handler = create_token,
	.rpc = RPC_TOKEN_CREATE,
	.body = &create_schema,
	.response = &created_schema,
	.creates = true,
};

const struct api_operation api_token_revoke = {
	.id = "revokeToken",
	.summary = "Revoke a token, or all sessions of a user",
	.handler = forward_change,
	.rpc = RPC_TOKEN_REVOKE,
};

/* --- sessions --- */

static API_SCHEMA(identity_schema, "Identity", &principal_schema,
		  FIELD("expires_at", TIME, "Null for never"),
		  FIELD("account", STRING, "The linked Unix account", .omit_null = true));

const struct api_operation api_whoami = {
	.id = "whoami",
	.summary = "Show the caller's name and role",
	.builtin = builtin_whoami,
	.rpc = RPC_WHOAMI,
	.response = &identity_schema,
};

static API_SCHEMA(login_schema, "LoginRequest", NULL, FIELD("user", STRING, "A user's name"),
		  FIELD("password", STRING, "That user's password"),
		  FIELD("token", STRING, "Instead of both"));

static API_SCHEMA(session_schema, "Session", &identity_schema,
		  FIELD("token", STRING, "The bearer token; a browser gets a cookie instead",
			.omit_null = true));

const struct api_operation api_login = {
	.id = "login",
	.summary = "Start a session",
	.builtin = builtin_login,
	.is_public = true,
	.body = &login_schema,
	.response = &session_schema,
};

const struct api_operation api_logout = {
	.id = "logout",
	.summary = "End the session; a named token stays valid",
	.builtin = builtin_logout,
	.rpc = RPC_LOGOUT,
};
