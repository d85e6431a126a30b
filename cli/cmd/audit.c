/* `witan audit`: the audit log. */
#include "sched/api/audit.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/must.h"

static int run_audit(struct command_context *ctx)
{
	const struct audit_request request = {.limit = 0};
	struct buffer arguments;

	buffer_init(&arguments, 64);
	enum err err = audit_request_encode(&request, &arguments);
	must(err == OK);
	int code = command_show_listing(ctx, RPC_AUDIT, buffer_bytes(&arguments));
	buffer_fini(&arguments);
	return code;
}

const struct command audit_command = {
	.name = "audit",
	.summary = "Show the audit log of administrative actions",
	.description = "Lists actions such as switch-overs, drills and drains, newest first.",
	.options = {watch_options, output_options},
	.examples = {"witan audit"},
	.run = run_audit,
};
