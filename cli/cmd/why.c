/* `witan why`: why a job has not been placed. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/view/job_view.h"
#include "sched/shared/api/jobs.h"

#define EXPECTED_START_TIMEOUT_MS 2000 /* short, because the rest is useful without it */

/* The explanation gives that time only in UTC. */
static void print_expected_start(struct command_context *ctx, struct bytes job_request)
{
	AUTO_TABLE table = {0};
	struct bytes body;

	if (client_try(ctx->client, RPC_JOB, id_none, job_request, EXPECTED_START_TIMEOUT_MS,
		       &body) == EXIT_OK &&
	    table_decode(body, &table) == OK)
		view_job_start(&ctx->screen, &table);
}

static int run_why(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0];
	struct pages pages = {.method = RPC_JOB_EXPLAIN};
	AUTO_BUFFER arguments = BUFFER_INIT(256);

	if (job_request_encode(job, &arguments) != OK)
		return fail(EXIT_USAGE, "`%s` is not a job id", job);
	pages.arguments = buffer_bytes(&arguments);
	const int code = command_show_pages(ctx, &pages, 1);

	if (code == EXIT_OK && command_screen(ctx))
		print_expected_start(ctx, buffer_bytes(&arguments));
	return code;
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
