/* `witan user`: the accounts that log in to the public interface with a password. */
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/cmd/access_common.h"
#include "cli/cmd/accounts.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/user_leftovers.h"
#include "core/base/text.h"
#include "sched/shared/api/user_removal.h"

static int confirm_password(const char *password)
{
	char repeated[PASSWORD_MAX_LEN + 1];
	int code = prompt_secret("Repeat the password", repeated, sizeof(repeated));

	if (code == EXIT_OK && strcmp(password, repeated) != 0)
		code = fail(EXIT_USAGE, "the passwords do not match");
	sodium_memzero(repeated, sizeof(repeated));
	return code;
}

static int read_password_hash(const struct command_context *ctx, char hash[PASSWORD_HASH_SIZE])
{
	char password[PASSWORD_MAX_LEN + 1];
	int code = prompt_secret("New password", password, sizeof(password));
	const char *error = code == EXIT_OK ? password_check(bytes_str(password)) : NULL;

	if (error)
		code = fail(EXIT_USAGE, "%s", error);
	if (code == EXIT_OK && isatty(STDIN_FILENO) &&
	    !option_is_set(ctx->line, "--password-stdin"))
		code = confirm_password(password);
	if (code == EXIT_OK && password_hash(bytes_str(password), hash) != OK)
		code = fail(EXIT_ERROR, "cannot hash the password: out of memory");
	sodium_memzero(password, sizeof(password));
	return code;
}

/* The subcommand's action is its RPC method. */
static int run_change(struct command_context *ctx)
{
	const enum rpc_method method = (enum rpc_method)ctx->line->command->action;
	const char *role = method == RPC_USER_ADD ? option_value(ctx->line, "--role")
						  : ctx->line->arguments[1];
	struct access_request request;
	int code = access_prepare(ctx, role, &request);

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code == EXIT_OK && (method == RPC_USER_ADD || method == RPC_USER_PASSWORD))
		code = read_password_hash(ctx, request.password_hash);
	return code == EXIT_OK ? access_call(ctx, method, &request) : code;
}

static int print_removal(const char *name, struct bytes body)
{
	struct user_removal removal;

	if (user_removal_decode(body, &removal) != OK)
		return fail_bad_response();
	const uint32_t unfinished = removal_count_unfinished(removal.items);

	printf("Removed user %s\n", name);
	for (struct removal_item item; removal_item_next(&removal.items, &item);) {
		text_sanitize(item.name, false);
		puts(removal_item_text(&item).message);
	}
	fflush(stdout);
	text_sanitize(removal.note, false);
	if (removal.note[0])
		print_warning("%s", removal.note);
	if (unfinished > 0)
		return fail(EXIT_ERROR,
			    "%u calendar entries or invites of %s are unchanged; run the "
			    "commands above",
			    unfinished, name);
	return EXIT_OK;
}

static int run_remove(struct command_context *ctx)
{
	const char *heir = option_value(ctx->line, "--hand-over-to");
	struct access_request request;
	struct bytes body;
	int code = access_prepare(ctx, NULL, &request);

	if (code != EXIT_OK)
		return code;
	if (heir && (!heir[0] || strlen(heir) >= sizeof(request.heir)))
		return fail(EXIT_USAGE,
			    "--hand-over-to: expected a user, a token or a Unix account");
	snprintf(request.heir, sizeof(request.heir), "%s", heir ? heir : "");
	code = client_call(ctx->client, heir ? RPC_USER_HAND_OVER : RPC_USER_REMOVE, id_none,
			   ARGUMENTS(access_request_encode, &request), FORWARD_TIMEOUT_MS, &body);
	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	/* UPGRADE_FROM(0.6.0): delete this branch; only its director sends an empty response. */
	if (body.len == 0) {
		printf("Removed user %s\n", request.name);
		return user_leftovers_report(ctx->client, request.name);
	}
	return print_removal(request.name, body);
}

static const struct command_option remove_options[] = {
	{.name = "--hand-over-to",
	 .value = "OWNER",
	 .help = "Keep the tokens and calendar entries active, under this user, token or Unix "
		 "account"},
	{0},
};

static const struct command_option password_options[] = {
	{.name = "--password-stdin", .help = "Read the password from the first line of stdin"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "add",
		.summary = "Add a user",
		.description = "Asks for a password of at least 8 characters.\n" ACCESS_ROLES_HELP,
		.arguments = {{.name = "NAME", .help = "Name of the user"}},
		.options = {access_role_options, password_options},
		.examples = {"echo 'an example password' | witan user add ops --role admin "
			     "--password-stdin"},
		.run = run_change,
		.action = RPC_USER_ADD,
	},
	{
		.name = "list",
		.summary = "List the users (the default)",
		.options = {output_options},
		.examples = {"witan user list"},
		.run = command_run_listing,
		.action = RPC_USERS,
	},
	{
		.name = "passwd",
		.summary = "Set a user's password",
		.description = "Ends the user's sessions. Users may set their own password within "
			       "5 minutes of logging in.",
		.arguments = {{.name = "NAME", .help = "Name of the user"}},
		.options = {password_options},
		.examples = {"echo 'another example' | witan user passwd ops --password-stdin"},
		.run = run_change,
		.action = RPC_USER_PASSWORD,
	},
	{
		.name = "set-role",
		.summary = "Change a user's role",
		.description = "Applies to open sessions too.",
		.arguments = {{.name = "NAME", .help = "Name of the user"},
			      {.name = "ROLE", .help = "New role: viewer, operator or admin"}},
		.examples = {"witan user set-role ops viewer"},
		.run = run_change,
		.action = RPC_USER_ROLE,
	},
	{
		.name = "link",
		.summary = "Make a user or token the same owner as a Unix account",
		.description = "Each then owns the other's jobs, services and calendar entries, "
			       "including earlier ones. The account keeps them after an unlink.",
		.arguments = {{.name = "NAME", .help = "Name of the user or token"},
			      {.name = "ACCOUNT", .help = "Name of the Unix account"}},
		.examples = {"witan user link ops alice"},
		.run = accounts_run_link,
	},
	{
		.name = "unlink",
		.summary = "Separate a user or token from its Unix account",
		.description = "The account keeps all jobs, services and calendar entries.",
		.arguments = {{.name = "NAME", .help = "Name of the user or token"}},
		.examples = {"witan user unlink ops"},
		.run = accounts_run_link,
	},
	{
		.name = "remove",
		.summary = "Remove a user",
		.description =
			"Ends the user's sessions, revokes the tokens and invites that they or "
			"their tokens made, and pauses their calendar entries. Names these, and "
			"what remains, such as jobs and services. A later user with that name "
			"owns none of them.",
		.arguments = {{.name = "NAME", .help = "Name of the user"}},
		.options = {remove_options},
		.examples = {"witan user remove ops"},
		.run = run_remove,
	},
	{0},
};

const struct command user_command = {
	.name = "user",
	.summary = "Manage the users of the dashboard and remote CLI",
	.description = "Needs the admin role, or root on a node. There is no default user: add the "
		       "first admin on a node.",
	.options = {output_options},
	.examples = {"witan user list"},
	.subcommands = subcommands,
	.run = command_run_listing,
	.action = RPC_USERS,
};
