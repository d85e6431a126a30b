/* `witan token`: bearer tokens for programs that use the public interface. */
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/cmd/access_common.h"
#include "cli/cmd/commands.h"
#include "core/base/text.h"
#include "core/proto/enrol_info.h"
#include "core/proto/https_status.h"
#include "sched/shared/proto/exec/job_token.h"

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

/* Write the line of JOB_KEY_FILE, and put the public key in the request. */
static int make_job_key(struct client *client, const uint8_t key[JOB_KEY_SIZE],
			struct access_request *request, char line[JOB_KEY_FILE_MAX])
{
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
	struct enrol_info schedulers;
	struct https_status https;
	struct bytes body;

	if (request->role == ACCESS_ADMIN || client->remote)
		return fail(EXIT_USAGE,
			    "--job-key needs the role viewer or operator, and root on a scheduler");
	int code = certificate_fetch_status(client, &https);

	if (code == EXIT_OK)
		code = client_call_or_fail(client, RPC_ENROL_INFO, RPC_NO_ARGUMENTS, &body);
	if (code != EXIT_OK)
		return code;
	struct addr own;

	if (enrol_info_decode(body, &schedulers) != OK ||
	    addr_parse(https.url + strlen("https://"), 0, &own) != OK)
		return fail(EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	crypto_sign_seed_keypair(request->token.b, secret_key, key);
	line += strlen(sodium_bin2hex(line, JOB_KEY_FILE_MAX, key, JOB_KEY_SIZE));
	line += sprintf(line, " %s", addr_text(own).s);
	for (uint32_t i = 0; i < schedulers.addr_count; i++) {
		schedulers.addrs[i].port = own.port;
		if (!addr_equal(schedulers.addrs[i], own))
			line += sprintf(line, ",%s", addr_text(schedulers.addrs[i]).s);
	}
	sprintf(line, " %s", https.fingerprint);
	if (!https.fingerprint[0])
		print_warning("replace the addresses with names that public_cert_file has");
	return EXIT_OK;
}

static int run_create(struct command_context *ctx)
{
	uint8_t random[TOKEN_RANDOM_SIZE];
	char token[JOB_KEY_FILE_MAX];
	struct access_request request;
	int code = access_prepare(ctx, option_value(ctx->line, "--role"), &request);

	if (code == EXIT_OK)
		code = parse_ttl(option_value(ctx->line, "--ttl"), &request.ttl_s);
	if (code != EXIT_OK)
		return code;
	randombytes_buf(random, sizeof(random));
	if (option_is_set(ctx->line, "--job-key"))
		code = make_job_key(ctx->client, random, &request, token);
	else
		request.token = token_generate(random, token);
	if (code == EXIT_OK)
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

static const struct command_option create_options[] = {
	{.name = "--ttl", .value = "DURATION", .help = "Expire after this time (default: never)"},
	{.name = "--job-key",
	 .help = "Print a key for " JOB_KEY_FILE " instead. On workers that have it, the Slurm "
		 "commands in a job act for its owner"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "create",
		.summary = "Create a token and print it",
		.description = "Only a hash is stored, so the token cannot be shown "
			       "again.\n" ACCESS_ROLES_HELP,
		.arguments = {{.name = "NAME", .help = "Name of the token, and owner of its jobs"}},
		.options = {access_role_options, create_options, json_output_options},
		.examples = {"witan token create ci --role operator --ttl 90d"},
		.run = run_create,
	},
	{
		.name = "list",
		.summary = "List the tokens (the default)",
		.options = {output_options},
		.examples = {"witan token list"},
		.run = command_run_listing,
		.action = RPC_TOKENS,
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
	.run = command_run_listing,
	.action = RPC_TOKENS,
};
