/* `witan workers`: the director's worker table. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"

static int run_workers(struct command_context *ctx)
{
	struct pages pages = {.method = RPC_WORKERS};
	int code = command_parse_query(ctx, &pages);

	return code == EXIT_OK ? command_show_pages(ctx, &pages, 0) : code;
}

const struct command workers_command = {
	.name = "workers",
	.alias = "runners",
	.summary = "List workers with their state, slots and jobs",
	.description = "The WHY column explains why a worker gets no new jobs.",
	.options = {limit_options, watch_options, output_options},
	.examples = {"witan workers", "witan workers --watch -o wide"},
	.run = run_workers,
};
