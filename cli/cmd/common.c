/* Options and helpers that several commands share. */
#include "cli/cmd/common.h"

#include <unistd.h>

#include "cli/client/arguments.h"
#include "cli/cmd/listing.h"
#include "cli/job/files/job_sources.h"
#include "cli/job/submit/standard_input.h"
#include "cli/job/submit/submit_options.h"
#include "cli/job/sweep/gather.h"
#include "cli/job/sweep/sweep_checks.h"
#include "cli/session/terminal_job.h"
#include "core/proto/node_rpc.h"
#include "net/session/input_key.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/file/service.h"

static const char *const json_format_names[] = {"table", "json", "jsonl", NULL};

#define OUTPUT_OPTION .name = "--output", .alias = "-o", .value = "FORMAT", .global = true

const struct command_option output_options[] = {
	{OUTPUT_OPTION, .help = "Output format", .choices = output_format_names},
	{0},
};

const struct command_option json_output_options[] = {
	{OUTPUT_OPTION, .help = "Output format", .choices = json_format_names},
	{0},
};

const struct command_option unused_output_options[] = {
	{OUTPUT_OPTION, .help = "Has no effect", .choices = output_format_names, .hidden = true},
	{0},
};

const struct command_option watch_options[] = {
	{.name = "--watch",
	 .alias = "-w",
	 .help = "Keep running: redraw the table on a terminal, otherwise print a line per change",
	 .global = true},
	{0},
};

const struct command_option yes_options[] = {
	{.name = "--yes", .help = "Do not ask for confirmation"},
	{0},
};

int command_connect(struct command_context *ctx)
{
	int code = client_connect(ctx->client, ctx->config);

	return code == EXIT_OK ? code : fail(code, "%s", ctx->client->error);
}

int command_show_listing(struct command_context *ctx, enum rpc_method method,
			 struct bytes arguments)
{
	return command_show_pages(ctx, &(struct pages){.method = method, .arguments = arguments},
				  0);
}

int command_run_listing(struct command_context *ctx)
{
	return command_show_listing(ctx, (enum rpc_method)ctx->line->command->action,
				    RPC_NO_ARGUMENTS);
}

int command_call_job(struct command_context *ctx, enum rpc_method method, const char *job,
		     struct bytes *body)
{
	AUTO_BUFFER arguments = BUFFER_INIT(256);

	if (job_request_encode(job, &arguments) == OK)
		return client_call_or_fail(ctx->client, method, buffer_bytes(&arguments), body);
	return fail(EXIT_USAGE, "`%s` is not a job id", job);
}

int command_fetch_members(struct command_context *ctx, struct table *members)
{
	const struct members_request request = {.view = VIEW_ALL};
	const struct bytes arguments = ARGUMENTS(members_request_encode, &request);
	struct bytes body;

	struct pages pages = {.method = RPC_MEMBERS, .arguments = arguments};
	int code = pages_read_all(&pages, ctx->client, &body);
	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	return table_decode(body, members) == OK ? EXIT_OK : fail_bad_response();
}

int command_check_name(const char *name)
{
	if (service_name_is_valid(name))
		return EXIT_OK;
	return fail(EXIT_USAGE,
		    "invalid name `%s`: use up to %u letters, digits, `.`, `_` and `-`, starting "
		    "with a letter or digit",
		    name, NAME_MAX_LEN);
}

/* Returns `code`. */
static int explain_input_option(const struct command_line *line, int code)
{
	const char *input = option_value(line, "--input");

	if (input && access(input, F_OK) == 0)
		fail(code, "--input names a job; to send the file %s, use --upload or --stdin",
		     input);
	return code;
}

int command_prepare_submission(struct command_context *ctx, struct submission *submission)
{
	int code = submit_options_encode(ctx->line, submission);

	if (code == EXIT_OK) {
		code = sweep_check(ctx->line, &submission->line_file);
		sweep_find_unsent_file(ctx->line, &submission->line_file, ctx->unsent_input_file);
	}
	if (code == EXIT_OK && !id_is_none(ctx->terminal))
		code = terminal_job_apply(ctx->line, ctx->terminal, submission);
	if (code == EXIT_OK)
		code = gather_check_submission(ctx->line, submission);
	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code == EXIT_OK)
		code = file_options_add_paths(ctx->line, &submission->uploads, submission->method,
					      &submission->request);
	if (code == EXIT_OK)
		code = sweep_check_downloads(ctx->line, &submission->line_file,
					     buffer_bytes(&submission->request));
	return code == EXIT_OK ? code : explain_input_option(ctx->line, code);
}

int command_send_files(struct command_context *ctx, struct submission *submission,
		       bool *has_results)
{
	*has_results = false;
	if (submission->method != RPC_SUBMIT)
		return EXIT_OK;
	return file_options_send(ctx->line, &submission->uploads, ctx->client,
				 &submission->line_file, &submission->request, has_results);
}

static struct job_stdin serve_or_withhold_input(struct input_key *key)
{
	struct job_stdin input = {.is_withheld = key == NULL};

	if (key) {
		input_key_init(key);
		id_format(session_id_of(key->public_key), input.session);
	}
	return input;
}

int command_send_submission(struct command_context *ctx, struct submission *submission,
			    struct id *job)
{
	if (id_is_none(ctx->terminal) && standard_input_is_pending(ctx->line))
		submission->input = serve_or_withhold_input(ctx->input_key);
	const int code = submission_send(submission, ctx->client, job);

	if (code != EXIT_OK)
		return explain_input_option(ctx->line, code);
	file_options_save_origin(ctx->line, &submission->uploads, *job);
	job_sources_save(*job, submission->uploads.job_file, &submission->line_file);
	return EXIT_OK;
}
