/* `witan why`: why a job has not been placed. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "sched/api/jobs.h"

static int run_why(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0];
	struct pages pages = {.method = RPC_JOB_EXPLAIN};
	AUTO_BUFFER arguments = BUFFER_INIT(256);

	enum err err = job_request_encode(job, &arguments);
	pages.arguments = buffer_bytes(&arguments);
	return err == OK ? command_show_pages(ctx, &pages, 1)
			 : fail(EXIT_USAGE, "`%s` is not a job id", job);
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
