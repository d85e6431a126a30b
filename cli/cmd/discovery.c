/* `witan discovery`: the state of peer discovery. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"

const struct command discovery_command = {
	.name = "discovery",
	.summary = "Show how the local node discovers its peers",
	.description =
		"Lists each discovery mechanism and target, with its last result and next attempt.",
	.options = {watch_options, output_options},
	.examples = {"witan discovery"},
	.run = command_run_listing,
	.action = RPC_DISCOVERY,
};
