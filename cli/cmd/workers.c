/* `witan workers`: the director's worker table. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"

static int run_workers(struct command_context *ctx)
{
	return command_show_listing(ctx, RPC_WORKERS, RPC_NO_ARGUMENTS);
}

const struct command workers_command = {
	.name = "workers",
	.alias = "runners",
	.summary = "List workers with their state, slots and jobs",
	.description = "The WHY column explains why a worker gets no new jobs.",
	.options = {watch_options, output_options},
	.examples = {"witan workers", "witan workers --watch -o wide"},
	.run = run_workers,
};
