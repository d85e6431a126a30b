/* `witan submit`: queue a job without waiting for it. */
#include <stdio.h>
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/render.h"
#include "cli/job/submit/submit_options.h"
#include "core/base/text.h"

static int run_submit(struct command_context *ctx)
{
	const bool is_json = ctx->format == FORMAT_JSON || ctx->format == FORMAT_JSONL;
	struct submission submission;
	bool has_results;
	struct id job;

	if (is_json && option_is_set(ctx->line, "--validate"))
		return fail(EXIT_USAGE, "validating a job file has no JSON output");
	if (option_is_set(ctx->line, "--validate"))
		return submit_options_check_file(ctx->line);
	int code = command_prepare_submission(ctx, &submission);

	if (code == EXIT_OK)
		code = command_send_files(ctx, &submission, &has_results);
	if (code == EXIT_OK)
		code = command_send_submission(ctx, &submission, &job);
	submission_fini(&submission);
	if (code == EXIT_OK)
		render_job_id(job, is_json);
	return code;
}

static bool has_command_or_image(char *const *argv)
{
	for (; *argv; argv++) {
		if (strcmp(*argv, "--") == 0)
			return argv[1] != NULL;
		if (strcmp(*argv, "--image") == 0 || text_has_prefix(*argv, "--image="))
			return true;
	}
	return false;
}

/* `--check COMMAND` is an attribute, but `--check FILE.job` validates. No line can mean both, because
 * a job file goes with no command, image or attribute. */
static char *respell_check(char *const *argv, int i)
{
	static char validate[] = "--validate";

	if (strcmp(argv[i], "--check") != 0)
		return argv[i];
	const bool has_value = argv[i + 1] && strcmp(argv[i + 1], "--") != 0;

	return has_value && has_command_or_image(argv) ? argv[i] : validate;
}

static const struct command_option options[] = {
	{.name = "--validate",
	 .help = "Only validate the job file; needs no running node. With a job file, --check "
		 "means the same"},
	{0},
};

const struct command submit_command = {
	.name = "submit",
	.summary = "Submit a job and print its id",
	.description = "Returns as soon as the job is durably queued. The job is defined as for "
		       "`witan run`, and also starts in an empty directory on the worker. Follow "
		       "it with `witan logs -f`.",
	.arguments =
		{{.name = "JOB", .help = JOB_SOURCE_HELP, .kind = VALUE_FILE, .optional = true}},
	.options = {job_spec_options, submit_options, options, output_options},
	.examples = {"witan submit --name nap -- sleep 10",
		     "witan submit --upload fit.py --download model.bin -- python3 fit.py",
		     "witan submit --array 1-4 -- sh -c 'echo part $WITAN_INDEX'",
		     "witan submit --at +10m -- date",
		     "printf '[job]\\nrun = hostname\\n' | witan submit --validate -"},
	.takes_job_command = true,
	.respell = respell_check,
	.run = run_submit,
};
