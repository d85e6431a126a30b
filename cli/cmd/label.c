/* `witan label`: list and change the labels of the local node. */
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/text.h"
#include "core/config/label_overrides.h"

#define TIMEOUT_MS 30000 /* a change waits for the disk */

static int call_and_print(struct command_context *ctx, enum rpc_method method,
			  struct bytes arguments)
{
	struct bytes body;
	int code = command_connect(ctx);

	if (code != EXIT_OK)
		return code;
	code = client_call(ctx->client, method, id_none, arguments, TIMEOUT_MS, &body);
	if (code == EXIT_OK)
		return render_listing(body, ctx->format, false);
	const bool may_have_changed =
		method == RPC_LABELS_CHANGE && (code == EXIT_TIMEOUT || code == EXIT_UNAVAILABLE);
	return fail(code, "%s%s", ctx->client->error,
		    may_have_changed ? "; `witan label list` shows whether the change was made"
				     : "");
}

static int run_list(struct command_context *ctx)
{
	return call_and_print(ctx, RPC_LABELS, RPC_NO_ARGUMENTS);
}

static int fail_invalid(const char *item, const char *problem)
{
	char shown[CONFIG_HOST_MAX + 1];

	snprintf(shown, sizeof(shown), "%s", item);
	text_sanitize(shown, false);
	return fail(EXIT_USAGE, "invalid label `%s`: %s", shown, problem);
}

static int run_change(struct command_context *ctx)
{
	struct label_request request = {.action = (enum label_action)ctx->line->command->action};
	size_t len = 0;

	for (uint32_t i = 0; i < ctx->line->argument_count; i++) {
		const char *item = ctx->line->arguments[i];
		const char *problem = label_problem(request.action, bytes_str(item));

		if (problem)
			return fail_invalid(item, problem);
		len += (size_t)snprintf(request.items + len, sizeof(request.items) - len, "%s%s",
					i > 0 ? "," : "", item);
		if (len > LABELS_MAX_LEN)
			return fail(EXIT_USAGE, "a node's labels cannot exceed 4 KiB together");
	}
	return call_and_print(ctx, RPC_LABELS_CHANGE, ARGUMENTS(label_request_encode, &request));
}

static const struct command subcommands[] = {
	{
		.name = "list",
		.summary = "List the labels and where each comes from (the default)",
		.options = {output_options},
		.examples = {"witan label list"},
		.run = run_list,
		.scope = SCOPE_LOCAL,
	},
	{
		.name = "set",
		.summary = "Add labels or change their values",
		.arguments = {{.name = "NAME=VALUE",
			       .help = "A label and its value",
			       .max_count = UNLIMITED}},
		.options = {output_options},
		.examples = {"sudo witan label set tier=web disk=ssd"},
		.run = run_change,
		.action = LABEL_SET,
		.scope = SCOPE_LOCAL,
	},
	{
		.name = "unset",
		.summary = "Remove labels, also configured ones",
		.arguments = {{.name = "NAME", .help = "A label's name", .max_count = UNLIMITED}},
		.options = {output_options},
		.examples = {"sudo witan label unset tier"},
		.run = run_change,
		.action = LABEL_UNSET,
		.scope = SCOPE_LOCAL,
	},
	{
		.name = "reset",
		.summary = "Undo set and unset, and return to the configured labels",
		.arguments = {{.name = "NAME",
			       .help = "A label's name (default: all)",
			       .max_count = UNLIMITED,
			       .optional = true}},
		.options = {output_options},
		.examples = {"sudo witan label reset disk"},
		.run = run_change,
		.action = LABEL_RESET,
		.scope = SCOPE_LOCAL,
	},
	{0},
};

const struct command label_command = {
	.name = "label",
	.alias = "labels",
	.summary = "List and change the labels of the local node",
	.description = "A change takes effect at once, and needs no director. It is kept in the "
		       "data directory, and overrides the setting `labels` until it is reset.",
	.options = {output_options},
	.examples = {"witan label list"},
	.subcommands = subcommands,
	.run = run_list,
	.scope = SCOPE_LOCAL,
};
