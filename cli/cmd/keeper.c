/* `witan keeper`: entry point of the job supervisor, which parses its own arguments. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "sched/worker/keeper/os/daemon.h"

static int run_keeper(struct command_context *ctx)
{
	/* Like main(), it expects its own name in argv[0]. */
	return keeper_main(ctx->argc + 1, ctx->argv - 1);
}

const struct command keeper_command = {
	.name = "keeper",
	.summary = "Supervise a worker's jobs",
	.description = "Internal: the agent or witan-keeper@.service starts the keeper. It is the "
		       "parent of all job processes, so jobs survive a restart of the agent.",
	.settings = SETTINGS_NONE,
	.hidden = true,
	.run = run_keeper,
};
