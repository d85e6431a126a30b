/* `witan why`: why a job has not been placed. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"

static int run_why(struct command_context *ctx)
{
	struct bytes body;
	int code = command_call_job(ctx, RPC_JOB_EXPLAIN, ctx->line->arguments[0], &body);

	return code == EXIT_OK ? render_with_header(body, ctx->format, 1) : code;
}

const struct command why_command = {
	.name = "why",
	.summary = "Explain why a job is waiting",
	.description = "For a queued job, shows what prevents each worker from running it.",
	.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_ACTIVE_JOB}},
	.options = {output_options},
	.examples = {"witan why 3ce67dc0"},
	.run = run_why,
};
