/* Operations on invites, login nodes and revocation. */
#include <sodium.h>
#include <stdio.h>

#include "net/http/api/operations.h"
#include "net/http/api/value.h"
#include "net/http/builtin/site.h"
#include "sched/shared/api/accounts.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/keys.h"
#include "sched/shared/api/record_columns.h"

#define DEFAULT_TTL_MS 3600000u

static bool append_item(struct buffer *out, struct bytes item)
{
	return (out->len == 0 || buffer_append(out, BYTES(",")) == OK) &&
	       buffer_append(out, item) == OK;
}

/* Join the array `key` with commas. Returns false after responding with an error. */
static bool read_users(struct api_call *call, const char *key, struct buffer *out)
{
	const json_t *users = json_object_get(call->input, key);

	for (size_t i = 0; i < json_array_size(users); i++) {
		const json_t *item = json_array_get(users, i);
		const struct bytes text =
			bytes_of(json_string_value(item), json_string_length(item));
		struct login_user user;
		const char *error = login_user_parse(text, &user);

		if (error)
			return api_fail(call, 400, key, "item %zu: %s", i, error);
		if (!append_item(out, text))
			return api_fail(call, 400, key, LOGIN_USERS_TOO_MANY);
	}
	return true;
}

/* A node chooses its own name, so only its id is accepted. */
static bool read_node(struct api_call *call, struct id *out)
{
	return id_parse(call->name, out) == OK ||
	       api_fail(call, 400, "node", "expected a node's full id; see /v1/members");
}

/* --- invites --- */

static json_t *invite_labels(json_t *source)
{
	return value_from_comma_list(value_bytes(source, "certified_labels"));
}

static API_SCHEMA(label_schema, NULL, NULL,
		  FIELD("certified_labels", MAP, "What it certifies for each node",
			.compute = invite_labels));
static API_LISTING_SCHEMA(invite_schema, "Invite", &label_schema, INVITE_COLUMNS, &invite_view);

const struct api_operation api_invite_list = {
	.id = "listInvites",
	.summary = "List the invites that have not expired or been revoked",
	.rpc = RPC_INVITES,
	.response = &invite_schema,
	.is_list = true,
};

static const char *const role_names[] = {"worker", "scheduler", "member", NULL};
static const uint8_t roles[] = {ROLE_WORKER, ROLE_SCHEDULER, ROLE_MEMBER};

static API_SCHEMA(
	create_schema, "InviteRequest", NULL,
	FIELD("role", STRING, "Of the invited machines (default: worker)", .choices = role_names),
	FIELD("uses", INTEGER, "How many machines it admits, or 0 for any number (default: 1)",
	      .max = INVITE_USES_MAX),
	FIELD("ttl_ms", INTEGER, "Its lifetime, or 0 for unlimited (default: an hour)",
	      .max = UINT64_C(1000) * (uint64_t)INVITE_TTL_MAX_S),
	FIELD("certified_labels", MAP, "Labels that no other worker can claim"),
	FIELD("login_users", STRING, "Unix accounts that the machines may act for", .list = true));

static API_SCHEMA(created_schema, "InviteCreated", NULL,
		  FIELD("id", STRING, "Its id in the list", .required = true),
		  FIELD("invite", STRING, "The secret for `witan join`; it is shown only once",
			.required = true));

struct creation {
	struct invite_request request;
	struct buffer users;
	char text[INVITE_TEXT_MAX];
};

static void creation_fini(void *state)
{
	struct creation *creation = state;

	buffer_fini(&creation->users);
	sodium_memzero(creation->text, sizeof(creation->text));
}

static bool read_labels(struct api_call *call, char out[CERTIFIED_LABELS_MAX_LEN + 1])
{
	const char *name, *error = NULL;
	json_t *value;

	json_object_foreach(json_object_get(call->input, "certified_labels"), name, value)
	{
		const size_t len = strlen(out), room = CERTIFIED_LABELS_MAX_LEN + 1 - len;
		const char *text = json_string_value(value);

		if (strpbrk(name, ",=") || strchr(text, ','))
			error = "a label has letters, digits and . _ - /";
		else if ((size_t)snprintf(out + len, room, "%s%s=%s", len ? "," : "", name, text) >=
			 room)
			error = "the labels are longer than 160 bytes in all";
	}
	if (!error)
		error = certified_labels_validate(out);
	return !error || api_fail(call, 400, "certified_labels", "%s", error);
}

static void on_created(struct api_call *call, struct bytes body)
{
	const struct creation *creation = call->state;

	(void)body;
	api_respond(call, json_pack("{s:s,s:s}", "id", invite_id_of(&creation->request.hash).s,
				    "invite", creation->text));
}

static void on_template(struct api_call *call, struct bytes body)
{
	struct creation *creation = call->state;
	struct invite_request *request = &creation->request;
	struct invite invite;

	snprintf(creation->text, sizeof(creation->text), "%.*s", (int)body.len,
		 body.len ? (const char *)body.data : "");
	if (invite_parse(creation->text, &invite) != OK || !invite.is_secure) {
		api_fail_bad_response(call);
		return;
	}
	call->x->site->random(invite.secret, sizeof(invite.secret));
	invite.roles = request->roles;
	request->hash = invite_hash_of(invite.secret);
	enum err err = invite_format(&invite, creation->text);
	sodium_memzero(&invite, sizeof(invite));
	if (request->labels[0] || request->login_users.len > 0)
		request->roles |= INVITE_HAS_LABELS;
	api_rpc(call, RPC_INVITE_CREATE,
		err ? err : invite_request_encode(request, api_arguments(call)), on_created);
}

static void create_invite(struct api_call *call)
{
	struct creation *creation = api_state_new(call, sizeof(*creation), creation_fini);
	struct invite_request *request = &creation->request;
	const int role = api_choice_index(role_names, value_string(call->input, "role"));

	buffer_init(&creation->users, LOGIN_USERS_MAX_LEN);
	if (!read_labels(call, request->labels) ||
	    !read_users(call, "login_users", &creation->users))
		return;
	request->login_users = buffer_bytes(&creation->users);
	request->roles = roles[role < 0 ? 0 : role];
	request->uses = value_u32(call->input, "uses", 1);
	/* Rounded up, since 0 is unlimited. */
	request->ttl_s =
		(uint32_t)((value_u64(call->input, "ttl_ms", DEFAULT_TTL_MS) + 999) / 1000);
	call->repeatable = true; /* the director recognizes the hash */
	api_rpc(call, RPC_INVITE_TEMPLATE, OK, on_template);
}

const struct api_operation api_invite_create = {
	.id = "createInvite",
	.summary = "Create an invite to a secure cluster",
	.description = "A scheduler receives the CA's secret, and so controls the cluster.",
	.handler = create_invite,
	.rpc = RPC_INVITE_CREATE,
	.body = &create_schema,
	.response = &created_schema,
	.creates = true,
};

static void revoke_invite(struct api_call *call)
{
	struct invite_request request = {0};

	if (strlen(call->name) > INVITE_ID_LEN) {
		api_fail(call, 404, NULL, "no such invite: see /v1/invites");
		return;
	}
	memcpy(request.id.s, call->name, strlen(call->name));
	api_forward(call, invite_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_invite_revoke = {
	.id = "revokeInvite",
	.summary = "Revoke an invite; the nodes that have used it stay",
	.handler = revoke_invite,
	.rpc = RPC_INVITE_REVOKE,
	.repeatable = true,
};

/* --- login nodes --- */

static json_t *login_node_users(json_t *source)
{
	return value_from_comma_list(value_bytes(source, "users"));
}

static API_SCHEMA(users_schema, "LoginNodeRequest", NULL,
		  FIELD("users", STRING, "The Unix accounts that it may act for", .required = true,
			.list = true, .compute = login_node_users));
static API_LISTING_SCHEMA(login_node_schema, "LoginNode", &users_schema, LOGIN_NODE_COLUMNS,
			  &login_node_view);

const struct api_operation api_login_node_list = {
	.id = "listLoginNodes",
	.summary = "List the nodes that may act for some of their local users",
	.rpc = RPC_LOGIN_NODES,
	.response = &login_node_schema,
	.is_list = true,
};

static void put_login_node(struct api_call *call)
{
	struct login_node_request request = {.action = LOGIN_NODE_SET};
	AUTO_BUFFER users = BUFFER_INIT(LOGIN_USERS_MAX_LEN);

	if (read_users(call, "users", &users) && read_node(call, &request.node)) {
		request.users = buffer_bytes(&users);
		api_forward(call, login_node_request_encode(&request, api_arguments(call)));
	}
}

const struct api_operation api_login_node_put = {
	.id = "putLoginNode",
	.summary = "Replace the local users that a node may act for",
	.handler = put_login_node,
	.rpc = RPC_LOGIN_NODE_CHANGE,
	.repeatable = true,
	.body = &users_schema,
};

/* --- revocation --- */

static API_SCHEMA(revoke_schema, "RevokeRequest", NULL,
		  FIELD("force", BOOL, "Even if the store then loses its quorum"));

static void revoke_node(struct api_call *call)
{
	struct keys_request request = {.action = KEYS_REVOKE,
				       .force = value_bool(call->input, "force")};

	if (read_node(call, &request.node))
		api_forward(call, keys_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_node_revoke = {
	.id = "revokeNode",
	.summary = "Shut a node out of a secure cluster permanently",
	.description =
		"Its running jobs are lost. The response follows the commit; the other nodes "
		"then drop it within seconds, and the cluster key is replaced.",
	.handler = revoke_node,
	.rpc = RPC_KEYS_CHANGE,
	.repeatable = true,
	.body = &revoke_schema,
};
