/* `witan audit`: the audit log. */
#include "sched/shared/api/audit.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"

static int run_audit(struct command_context *ctx)
{
	const struct audit_request request = {.limit = 0};
	struct pages pages = {.method = RPC_AUDIT};
	int code = command_parse_query(ctx, &pages);

	if (code != EXIT_OK)
		return code;
	pages.arguments = ARGUMENTS(audit_request_encode, &request);
	return command_show_pages(ctx, &pages, 0);
}

const struct command audit_command = {
	.name = "audit",
	.summary = "Show the audit log of administrative actions",
	.description = "Lists actions such as switch-overs, drills and drains, newest first.",
	.options = {history_filter_options, watch_options, output_options},
	.examples = {"witan audit"},
	.run = run_audit,
};
