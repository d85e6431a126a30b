/* `witan get`: other names for the listings. */
#include "cli/cmd/commands.h"

static const struct command subcommands[] = {
	{
		.name = "runners",
		.summary = "List workers, like `witan workers`",
		.same_as = &workers_command,
	},
	{
		.name = "workers",
		.summary = "List workers, like `witan workers`",
		.same_as = &workers_command,
	},
	{
		.name = "jobs",
		.summary = "List jobs, like `witan jobs`",
		.same_as = &jobs_command,
	},
	{
		.name = "members",
		.summary = "List members, like `witan members`",
		.same_as = &members_command,
	},
	{0},
};

const struct command get_command = {
	.name = "get",
	.summary = "List runners, jobs or members",
	.hidden = true,
	.subcommands = subcommands,
};
