/* `witan event`: broadcast a user event over gossip. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/event_args.h"

static int run_event(struct command_context *ctx)
{
	struct event_args args;
	int code = event_args_read(&args, false, ctx->line);

	if (code != EXIT_OK)
		return code;
	return client_call_or_fail(ctx->client, RPC_USER_EVENT, event_args_encode(&args), NULL);
}

const struct command event_command = {
	.name = "event",
	.summary = "Broadcast an event to all nodes",
	.description = "Each reachable node receives the event once, logs it, and runs its "
		       "event_handler. Name and text are limited to 400 bytes together. To see "
		       "events, use `witan events`.",
	.arguments = {{.name = "NAME", .help = "Name of the event"},
		      {.name = "TEXT",
		       .help = "Payload, passed to the event_handler on stdin; put -- before text "
			       "that starts with a dash",
		       .optional = true,
		       .max_count = UNLIMITED}},
	.options = {unused_output_options},
	.examples = {"witan event deploy version 1.4"},
	.run = run_event,
};
