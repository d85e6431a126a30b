/* `witan plan`: a dry run of placement. */
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/job/submit/submit_options.h"

static int show_plan(struct command_context *ctx, const struct submission *submission)
{
	struct pages pages = {.method = RPC_PLAN,
			      .arguments = buffer_bytes(&submission->request),
			      .timeout_ms = SUBMIT_TIMEOUT_MS};

	if (submission->method != RPC_SUBMIT)
		return fail(EXIT_USAGE,
			    "`witan plan` takes a command or a job file, not a service");
	return command_show_pages(ctx, &pages, 1);
}

static int run_plan(struct command_context *ctx)
{
	struct submission submission;
	int code = submit_options_encode(ctx->line, &submission);

	if (code == EXIT_OK)
		code = show_plan(ctx, &submission);
	submission_fini(&submission);
	return code;
}

const struct command plan_command = {
	.name = "plan",
	.summary = "Show where a job would run, without submitting it",
	.description = "Lists each worker with the reason why it could not take the job now.",
	.arguments = {{.name = "JOB",
		       .help = "Instead of a command: a job file named *.job, or - for a job file "
			       "on stdin",
		       .kind = VALUE_FILE,
		       .optional = true}},
	.options = {job_spec_options, submit_options, output_options},
	.examples = {"witan plan --on disk=ssd -- hostname"},
	.takes_job_command = true,
	.run = run_plan,
};
