/* `witan job`: inspect and control individual jobs. */
#include <stdio.h>
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/must.h"
#include "sched/api/jobs.h"

#define ACTION_TIMEOUT_MS 10000

/* --- show, steps --- */

static int print_steps_if_several(struct command_context *ctx, const char *job)
{
	struct bytes body;
	struct table table;
	int code = command_call_job(ctx, RPC_JOB_STEPS, job, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 1) {
		putchar('\n');
		render_table(&table, ctx->format, false);
	}
	table_fini(&table);
	return EXIT_OK;
}

static int run_show(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0];
	struct bytes body;
	int code = command_call_job(ctx, RPC_JOB, job, &body);

	if (code == EXIT_OK)
		code = render_listing(body, ctx->format, true);
	if (code == EXIT_OK && output_format_is_table(ctx->format))
		code = print_steps_if_several(ctx, job);
	return code;
}

static int run_steps(struct command_context *ctx)
{
	struct bytes body;
	int code = command_call_job(ctx, RPC_JOB_STEPS, ctx->line->arguments[0], &body);

	return code == EXIT_OK ? render_listing(body, ctx->format, false) : code;
}

/* --- actions --- */

/* With `one_of_several`, an error is prefixed with the job that it concerns. */
static int apply_action(struct client *c, enum job_action action, const char *job, const char *step,
			bool one_of_several)
{
	const bool cancels = action == JOB_ACTION_CANCEL; /* has a method of its own */
	struct job_action_request request = {.action = action};
	struct buffer arguments;
	struct bytes body;

	if (strlen(job) >= sizeof(request.prefix))
		return fail(EXIT_USAGE, "`%s` is not a job id", job);
	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	snprintf(request.step, sizeof(request.step), "%s", step);
	buffer_init(&arguments, 256);
	enum err err = cancels ? job_request_encode(job, &arguments)
			       : job_action_request_encode(&request, &arguments);
	must(err == OK);
	int code = client_call(c, cancels ? RPC_JOB_CANCEL : RPC_JOB_ACTION, id_none,
			       buffer_bytes(&arguments), ACTION_TIMEOUT_MS, &body);
	buffer_fini(&arguments);
	if (code == EXIT_OK)
		return code;
	return one_of_several ? fail(code, "%s: %s", job, c->error) : fail(code, "%s", c->error);
}

/* Continues after a failure, and returns the exit code of the first. */
static int run_action(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	int result = EXIT_OK;

	for (uint32_t i = 0; i < line->argument_count; i++) {
		int code = apply_action(ctx->client, (enum job_action)line->command->action,
					line->arguments[i], "", line->argument_count > 1);

		if (result == EXIT_OK)
			result = code;
	}
	return result;
}

static int run_skip(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0], *step = ctx->line->arguments[1];

	return apply_action(ctx->client, JOB_ACTION_SKIP, job, step ? step : "", false);
}

static const struct command subcommands[] = {
	{
		.name = "show",
		.summary = "Show the details of a job",
		.description = "The table formats also list the steps of a job that has several.",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.options = {output_options},
		.examples = {"witan job show 3ce67dc0"},
		.run = run_show,
	},
	{
		.name = "steps",
		.summary = "List the steps of a job",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.options = {output_options},
		.examples = {"witan job steps 3ce67dc0 -o json"},
		.run = run_steps,
	},
	{
		.name = "list",
		.summary = "List jobs, like `witan jobs`",
		.same_as = &jobs_command,
	},
	{
		.name = "logs",
		.summary = "Print a job's output, like `witan logs`",
		.same_as = &logs_command,
	},
	{
		.name = "cancel",
		.summary = "Cancel jobs",
		.description =
			"Terminates the job if it is running. A cancelled job cannot be retried.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job cancel 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_CANCEL,
	},
	{
		.name = "stop",
		.summary = "Pause jobs after their current step",
		.description = "The running step finishes, and no further step starts until `witan "
			       "job resume`.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job stop 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_STOP,
	},
	{
		.name = "resume",
		.summary = "Resume stopped jobs",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job resume 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_RESUME,
	},
	{
		.name = "abort",
		.summary = "Terminate the running step of jobs",
		.description =
			"Ends the step with all its processes. Unlike a cancelled job, an aborted "
			"one can be continued with `witan job retry` or `witan job skip`.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job abort 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_ABORT,
	},
	{
		.name = "retry",
		.summary = "Run failed or aborted jobs again",
		.description = "Starts at the step that failed, or at the first step if the "
			       "working directory was lost with its worker. For an array, retries "
			       "the failed elements.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job retry 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_RETRY,
	},
	{
		.name = "skip",
		.summary = "Skip a step that has failed or has not started",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB},
			      {.name = "STEP",
			       .help = "Step name or number (default: the current step)",
			       .optional = true,
			       .verbatim = true,
			       .max_len = NAME_MAX_LEN}},
		.examples = {"witan job skip 3ce67dc0", "witan job skip 3ce67dc0 2"},
		.run = run_skip,
	},
	{
		.name = "archive",
		.summary = "Mark ended jobs as done",
		.description = "A successful job is archived automatically unless it was submitted "
			       "with --keep. An archived job cannot be retried.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job archive 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_ARCHIVE,
	},
	{0},
};

const struct command job_command = {
	.name = "job",
	.summary = "Inspect and control individual jobs",
	.description = "`witan jobs --all` lists the job ids.",
	.options = {output_options},
	.examples = {"witan job show 3ce67dc0"},
	.subcommands = subcommands,
};
