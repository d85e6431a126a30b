/* `witan user link` and `witan login-node`. */
#include "cli/cmd/accounts.h"

#include <pwd.h>
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/cmd/access_common.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/keys_common.h"
#include "sched/shared/api/accounts.h"

static int append_user(const struct command_context *ctx, struct bytes entry, struct buffer *out)
{
	char text[NAME_MAX_LEN + 16];
	struct login_user user;
	const char *error = login_user_parse(entry, &user);

	if (error)
		return fail(EXIT_USAGE, "invalid account `%.*s`: %s", BYTES_ARG(entry), error);
	const struct passwd *local =
		user.uid || ctx->client->remote ? NULL : getpwnam(user.account);

	if (local && local->pw_uid == 0)
		return fail(EXIT_USAGE, "invalid account `%s`: it is root", user.account);
	if (local)
		user.uid = local->pw_uid;
	const int len = snprintf(text, sizeof(text), "%s%s", out->len ? "," : "", user.account);

	if (user.uid)
		snprintf(text + len, sizeof(text) - (size_t)len, ":%u", user.uid);
	if (buffer_append(out, bytes_str(text)) != OK)
		return fail(EXIT_USAGE, LOGIN_USERS_TOO_MANY);
	return EXIT_OK;
}

int accounts_parse(const struct command_context *ctx, const char *list, struct buffer *out)
{
	struct bytes rest = bytes_str(list), entry;
	int code = EXIT_OK;

	buffer_init(out, LOGIN_USERS_MAX_LEN);
	while (code == EXIT_OK && login_users_next(&rest, &entry))
		code = append_user(ctx, entry, out);
	return code;
}

int accounts_run_link(struct command_context *ctx)
{
	const char *text = ctx->line->arguments[1];
	struct link_request request = {0};
	struct access_request login;
	AUTO_BUFFER account = {0};
	int code = access_prepare(ctx, NULL, &login);

	if (code != EXIT_OK)
		return code;
	if (text && login_users_count(bytes_str(text)) != 1)
		return fail(EXIT_USAGE, "give exactly one account");
	code = accounts_parse(ctx, text ? text : "", &account);
	memcpy(request.name, login.name, sizeof(request.name));
	request.account = buffer_bytes(&account);
	if (code == EXIT_OK)
		code = access_call_encoded(ctx, RPC_USER_LINK,
					   ARGUMENTS(link_request_encode, &request));
	return code;
}

static int run_change(struct command_context *ctx)
{
	struct login_node_request request = {
		.action = (enum login_node_action)ctx->line->command->action};
	AUTO_BUFFER users = {0};
	int code = accounts_parse(ctx, ctx->line->arguments[1], &users);

	request.users = buffer_bytes(&users);
	if (code == EXIT_OK)
		code = keys_find_node(ctx, ctx->line->arguments[0], &request.node);
	if (code == EXIT_OK)
		code = access_call_encoded(ctx, RPC_LOGIN_NODE_CHANGE,
					   ARGUMENTS(login_node_request_encode, &request));
	return code;
}

#define CHANGE(change)                                                                             \
	.arguments = {{.name = "NODE",                                                             \
		       .help = "Node name or id prefix; see `witan keys`",                         \
		       .kind = VALUE_MEMBER,                                                       \
		       .max_len = NAME_MAX_LEN},                                                   \
		      {.name = "USERS", .help = "Unix account names, separated by commas"}},       \
	.run = run_change, .action = (change)

static const struct command subcommands[] = {
	{
		.name = "list",
		.summary = "List the login nodes and their users (the default)",
		.options = {output_options},
		.examples = {"sudo witan login-node list"},
		.run = command_run_listing,
		.action = RPC_LOGIN_NODES,
	},
	{
		.name = "add",
		.summary = "Let a node act for more of its local users",
		.examples = {"sudo witan login-node add login1 alice,bob"},
		CHANGE(LOGIN_NODE_ADD),
	},
	{
		.name = "remove",
		.summary = "Stop a node from acting for some users",
		.description = "Their jobs and calendar entries continue.",
		.examples = {"sudo witan login-node remove login1 bob"},
		CHANGE(LOGIN_NODE_REMOVE),
	},
	{
		.name = "set",
		.summary = "Replace the users of a node",
		.description = "An empty list removes them all.",
		.examples = {"sudo witan login-node set login1 alice,carol"},
		CHANGE(LOGIN_NODE_SET),
	},
	{0},
};

const struct command login_node_command = {
	.name = "login-node",
	.summary = "Manage the local users that other nodes may act for",
	.description =
		"In a secure cluster, only schedulers act for their local users. A worker or "
		"member-only node can act for those that an admin lists, as operators, so "
		"that they need no `witan login` there.",
	.options = {output_options},
	.examples = {"sudo witan login-node list"},
	.subcommands = subcommands,
	.run = command_run_listing,
	.action = RPC_LOGIN_NODES,
};
