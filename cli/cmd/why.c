/* `witan why`: why a job has not been placed. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/view/job_view.h"
#include "sched/api/jobs.h"

/* The director's answer gives that time in UTC. */
static int print_expected_start(struct command_context *ctx, const char *job)
{
	AUTO_TABLE table = {0};
	struct bytes body;
	const int code = command_call_job(ctx, RPC_JOB, job, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	view_job_start(&ctx->screen, &table);
	return EXIT_OK;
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

	return code == EXIT_OK && command_screen(ctx) ? print_expected_start(ctx, job) : code;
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
