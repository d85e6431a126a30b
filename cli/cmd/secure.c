/* `witan secure`: convert a running cluster from shared-key mode to secure mode. */
#include <stdio.h>

#include "cli/base/prompt.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/keys_common.h"
#include "core/proto/node_columns.h"

#define ISOLATION_NOTICE                                                                           \
	"Local users' queued jobs, services and calendar entries will be isolated too: all under " \
	"the systemd units, and elsewhere all but those of root and the node's own user. They "    \
	"fail if they need --user, the node's socket or its user's files."

/* A worker's socket would lose the right to follow the conversion. */
static int require_scheduler(struct command_context *ctx)
{
	struct bytes status;
	char roles[32];
	int code = client_call_or_fail(ctx->client, RPC_STATUS, RPC_NO_ARGUMENTS, &status);

	if (code == EXIT_OK &&
	    row_text(status, 0, status_columns[STATUS_ROLE].name, roles, sizeof(roles)) &&
	    !strstr(roles, "scheduler"))
		return fail(EXIT_USAGE,
			    "this node is not a scheduler; run `witan secure` on a scheduler");
	return code;
}

static int confirm(struct command_context *ctx, struct bytes listing)
{
	if (option_is_set(ctx->line, "--yes")) {
		print_warning(ISOLATION_NOTICE);
		return EXIT_OK;
	}
	int code = render_with_header(listing, FORMAT_TABLE, KEYS_HEADER_COLUMNS);

	fflush(stdout);
	if (code != EXIT_OK)
		return code;
	return prompt_confirm("These nodes will get certificates for the roles shown, and the "
			      "shared key will stop working. This cannot be undone.\n"
			      "Jobs that run unisolated now could read the new keys; drain "
			      "their nodes first unless you trust them.\n" ISOLATION_NOTICE);
}

static int run_secure(struct command_context *ctx)
{
	struct bytes listing;
	AUTO_TABLE nodes = {0};
	int code = require_scheduler(ctx);

	if (code == EXIT_OK)
		code = keys_fetch(ctx, &listing, &nodes);
	if (code != EXIT_OK)
		return code;
	if (keys_cell_is(&nodes, 0, KEYS_MODE, KEYS_MODE_SECURE)) {
		fputs("the cluster is already in secure mode\n", stderr);
		return keys_report(ctx);
	}
	code = confirm(ctx, listing);
	if (code == EXIT_OK)
		code = keys_change(ctx, KEYS_CONVERT, id_none);
	if (code == EXIT_OK)
		code = keys_report(ctx);
	fflush(stdout);
	if (code == EXIT_OK)
		fputs("\nThe cluster is in secure mode. Next:\n"
		      "  - Keep a safe copy of this scheduler's `credentials` file; new backups "
		      "need it.\n"
		      "  - Replace old invites and copied keyrings with `witan invite`.\n"
		      "  - Give remote clients the new fingerprint from `witan certificate`.\n"
		      "  - Replace the tokens, passwords and job secrets that workers could have "
		      "read.\n",
		      stderr);
	return code;
}

static const struct command_option secure_options[] = {
	{.name = "--force",
	 .help = "Go on without nodes that are offline or do not confirm; they will need an "
		 "invite"},
	{0},
};

const struct command secure_command = {
	.name = "secure",
	.summary = "Convert a running cluster to secure mode",
	.description = "Gives every node a certificate for its current role, and replaces all keys "
		       "that workers have seen. Jobs continue. Run it as root on a scheduler. "
		       "Asks for confirmation.\n"
		       "The conversion continues if the command is interrupted or the director "
		       "fails; run it again to follow.",
	.options = {secure_options, keys_wait_options, yes_options, output_options},
	.examples = {"witan secure"},
	.scope = SCOPE_LOCAL,
	.run = run_secure,
};
