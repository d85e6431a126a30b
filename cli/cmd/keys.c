/* `witan keys`: show and rotate the keys of a secure cluster. */
#include "cli/cmd/commands.h"
#include "cli/cmd/keys_common.h"

static int run_rotate(struct command_context *ctx)
{
	int code = keys_change(ctx, KEYS_ROTATE, id_none);

	return code == EXIT_OK ? keys_report(ctx) : code;
}

static const struct command_option rotate_options[] = {
	{.name = "--force",
	 .help = "Go on without nodes that are online but do not confirm within 10 s"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "list",
		.summary = "Show the security mode, and which nodes have the current keys (the "
			   "default)",
		.options = {output_options},
		.examples = {"witan keys list"},
		.run = keys_report,
	},
	{
		.name = "rotate",
		.summary = "Replace the cluster's keys and certificates",
		.description =
			"Installs new keys on every node, switches to them, retires the old ones, "
			"and prints a report. Jobs continue. A node that is offline catches up "
			"when "
			"it returns. If a rotation is in progress, the command follows that one.\n"
			"Needs secure mode and the admin role.",
		.options = {rotate_options, keys_wait_options, output_options},
		.examples = {"witan keys rotate"},
		.run = run_rotate,
	},
	{0},
};

const struct command keys_command = {
	.name = "keys",
	.summary = "Show or rotate the cluster's keys",
	.options = {output_options},
	.examples = {"witan keys", "witan keys rotate"},
	.subcommands = subcommands,
	.run = keys_report,
};
