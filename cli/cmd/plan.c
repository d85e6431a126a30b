/* `witan plan`: a dry run of placement. */
#include <stdio.h>
#include <string.h>

#include "cli/base/shell_word.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/job/submit/submit_options.h"
#include "cli/job/sweep/sweep_checks.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/columns.h"

#define SHOWN_COMMANDS_MAX 3u

/* Not wrapped, because people check and copy it. */
static void print_command(uint32_t index, struct bytes command)
{
	char word[PATH_MAX];
	struct unpack u;

	fprintf(stderr, "  %u:", index);
	for (uint32_t left = unpack_init_array(&u, command); left > 0; left--) {
		(void)bytes_to_string(unpack_text(&u, JOB_TEXT_MAX), word, sizeof(word));
		text_sanitize(word, false);
		fprintf(stderr, " %s", shell_word(word).s);
	}
	fputc('\n', stderr);
}

/* On stderr, because programs read the listing. */
static void show_first_commands(const struct submission *submission)
{
	struct bytes rest = buffer_bytes(&submission->line_file.text);
	AUTO_ROW_STORAGE storage = {0};
	struct submit_request job;
	uint32_t shown = 0;

	if (submit_request_decode(buffer_bytes(&submission->request), &job) != OK ||
	    job.spec.columns.len == 0)
		return;
	fprintf(stderr, "witan: the first commands of %u:\n", job_array_count(&job.spec.array));
	for (uint32_t index = 1; rest.len > 0 && shown < SHOWN_COMMANDS_MAX; index++) {
		const struct bytes line = bytes_split(rest, '\n', &rest);
		struct job_spec element = job.spec;

		if (!job_array_contains(&job.spec.array, index) ||
		    columns_apply_row(&element, line, &storage))
			continue;
		const uint32_t step_count =
			job_spec_is_gang(&element) ? 1 : job_spec_step_count(&element);

		for (uint32_t i = 0; i < step_count; i++)
			print_command(index, job_spec_step(&element, i).command);
		shown++;
	}
}

static void check_row_files(const struct command_line *line, const struct submission *submission)
{
	AUTO_ROW_UPLOADS uploads = {0};
	struct submit_request job;

	if (submission->line_file.columns.len > 0 &&
	    submit_request_decode(buffer_bytes(&submission->request), &job) == OK &&
	    file_options_read_uploads(line, &submission->uploads, &submission->line_file,
				      &uploads) == EXIT_OK &&
	    uploads.own.len > 0)
		row_uploads_warn_of_missing(&uploads, &submission->line_file, &job.spec.array);
}

static int show_plan(struct command_context *ctx, const struct submission *submission)
{
	struct pages pages = {.method = RPC_PLAN,
			      .arguments = buffer_bytes(&submission->request),
			      .timeout_ms = SUBMIT_TIMEOUT_MS};

	if (submission->method != RPC_SUBMIT)
		return fail(EXIT_USAGE,
			    "`witan plan` takes a command or a job file, not a service");
	show_first_commands(submission);
	check_row_files(ctx->line, submission);
	return command_show_pages(ctx, &pages, 1);
}

static int run_plan(struct command_context *ctx)
{
	struct submission submission;
	int code = submit_options_encode(ctx->line, &submission);

	if (code == EXIT_OK)
		code = sweep_check(ctx->line, &submission.line_file);
	if (code == EXIT_OK)
		code = show_plan(ctx, &submission);
	submission_fini(&submission);
	return code;
}

const struct command plan_command = {
	.name = "plan",
	.summary = "Show where a job would run, without submitting it",
	.description = "Lists each worker with the reason why it could not take the job now. For a "
		       "sweep over a table, it also shows the first commands.",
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
