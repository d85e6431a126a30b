/* `witan audit`: the audit log. */
#include "sched/api/audit.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "core/base/must.h"

static int run_audit(struct command_context *ctx)
{
	const struct audit_request request = {.limit = 0};
	struct pages pages = {.method = RPC_AUDIT};
	struct buffer arguments;
	int code = command_parse_query(ctx, &pages);

	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, 64);
	enum err err = audit_request_encode(&request, &arguments);
	must(err == OK);
	pages.arguments = buffer_bytes(&arguments);
	code = command_show_pages(ctx, &pages, 0);
	buffer_fini(&arguments);
	return code;
}

const struct command audit_command = {
	.name = "audit",
	.summary = "Show the audit log of administrative actions",
	.description = "Lists actions such as switch-overs, drills and drains, newest first.",
	.options = {history_filter_options, watch_options, output_options},
	.examples = {"witan audit"},
	.run = run_audit,
};
