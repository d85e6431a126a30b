/* `witan version`: the version of this binary. */
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"

static int run_version(struct command_context *ctx)
{
	(void)ctx;
	puts("witan " WITAN_VERSION);
	return EXIT_OK;
}

const struct command version_command = {
	.name = "version",
	.summary = "Print the version of this binary",
	.description = "To see the versions that the nodes are running, use `witan query version`.",
	.examples = {"witan version"},
	.settings = SETTINGS_NONE,
	.run = run_version,
};
