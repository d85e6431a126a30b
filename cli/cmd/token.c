/* `witan token`: bearer tokens for programs that use the public interface. */
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/cmd/access_common.h"
#include "cli/cmd/commands.h"
#include "core/base/text.h"

static int parse_ttl(const char *text, uint64_t *ttl_s)
{
	uint64_t ttl_us;

	if (!text)
		return EXIT_OK;
	if (text_to_duration(text, &ttl_us) != OK || ttl_us < 1000000 ||
	    ttl_us / 1000000 > TOKEN_TTL_MAX_S)
		return fail(EXIT_USAGE, "--ttl: expected a duration from 1s to 3650d, such as 12h");
	*ttl_s = ttl_us / 1000000;
	return EXIT_OK;
}

static void print_token(const struct access_request *request, const char *token,
			enum output_format format)
{
	struct listing_cell cells[] = {
		{.kind = CELL_TEXT, .text = bytes_str(request->name)},
		{.kind = CELL_TEXT, .text = bytes_str(access_role_name(request->role))},
		{.kind = CELL_TEXT, .text = bytes_str(token)}};
	const struct table table = {.names = {BYTES("NAME"), BYTES("ROLE"), BYTES("TOKEN")},
				    .column_count = 3,
				    .row_count = 1,
				    .cells = cells};

	if (output_format_is_table(format))
		puts(token);
	else
		render_table(&table, format, true);
	if (isatty(STDOUT_FILENO))
		fputs("Save this token now; it cannot be shown again.\n", stderr);
}

static int run_create(struct command_context *ctx)
{
	uint8_t random[TOKEN_RANDOM_SIZE];
	char token[TOKEN_TEXT_LEN + 1];
	struct access_request request;
	int code = access_prepare(ctx, option_value(ctx->line, "--role"), &request);

	if (code == EXIT_OK)
		code = parse_ttl(option_value(ctx->line, "--ttl"), &request.ttl_s);
	if (code != EXIT_OK)
		return code;
	randombytes_buf(random, sizeof(random));
	request.token = token_generate(random, token);
	code = access_call(ctx, RPC_TOKEN_CREATE, &request);
	if (code == EXIT_OK)
		print_token(&request, token, ctx->format);
	return code;
}

static int run_revoke(struct command_context *ctx)
{
	struct access_request request;
	int code = access_prepare(ctx, NULL, &request);

	return code == EXIT_OK ? access_call(ctx, RPC_TOKEN_REVOKE, &request) : code;
}

static int run_list(struct command_context *ctx)
{
	return command_show_listing(ctx, RPC_TOKENS, RPC_NO_ARGUMENTS);
}

static const struct command_option ttl_options[] = {
	{.name = "--ttl", .value = "DURATION", .help = "Expire after this time (default: never)"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "create",
		.summary = "Create a token and print it",
		.description = "Only a hash is stored, so the token cannot be shown "
			       "again.\n" ACCESS_ROLES_HELP,
		.arguments = {{.name = "NAME", .help = "Name of the token, and owner of its jobs"}},
		.options = {access_role_options, ttl_options, json_output_options},
		.examples = {"witan token create ci --role operator --ttl 90d"},
		.run = run_create,
	},
	{
		.name = "list",
		.summary = "List the tokens (the default)",
		.options = {output_options},
		.examples = {"witan token list"},
		.run = run_list,
	},
	{
		.name = "revoke",
		.summary = "Revoke a token, or end a user's sessions",
		.description = "Its jobs and calendar entries continue. A new token with the same "
			       "name owns them, unless this one was linked to an account.",
		.arguments = {{.name = "NAME", .help = "Name of the token or user"}},
		.examples = {"witan token revoke ci"},
		.run = run_revoke,
	},
	{0},
};

const struct command token_command = {
	.name = "token",
	.summary = "Manage bearer tokens for the HTTPS API",
	.description = "Needs the admin role, or root on a node.",
	.options = {output_options},
	.examples = {"witan token list"},
	.subcommands = subcommands,
	.run = run_list,
};
