/* `witan run`: submit a job and follow it as if it were a local command. */
#include <stdio.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/base/status_line.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/job/files/download.h"
#include "cli/job/follow/array_follow.h"
#include "cli/job/job_detail.h"
#include "cli/job/submit/standard_input.h"
#include "cli/job/submit/submit_options.h"
#include "cli/job/sweep/failed_elements.h"
#include "cli/job/sweep/sweep.h"
#include "cli/job/sweep/tree_option.h"
#include "cli/session/attach.h"
#include "cli/session/input_sender.h"
#include "cli/session/open.h"
#include "cli/session/terminal_job.h"
#include "sched/shared/job/spec/always_spec.h"

/* On failure, c->error has the reason. */
static bool cancel_job(struct client *c, struct id job)
{
	const struct bytes arguments = ARGUMENTS(job_request_encode, id_text(job).s);

	return client_call(c, RPC_JOB_CANCEL, id_none, arguments, SUBMIT_TIMEOUT_MS, NULL) ==
	       EXIT_OK;
}

/* The advice for --results, if it stood alone, would suggest that a cancelled job goes on. */
static int handle_interrupt(struct command_context *ctx, struct id job, bool may_have_files,
			    int signal_number)
{
	struct client *c = ctx->client;

	if (!prompt_cancel("cancel the job?"))
		fprintf(stderr, "\nwitan: the job keeps running: witan logs -f %s\n",
			id_text(job).s);
	else if (!cancel_job(c, job))
		fprintf(stderr, "witan: cannot cancel the job: %s\n", c->error);
	else if (option_is_set(ctx->line, "--results"))
		fprintf(stderr, "witan: job %.8s is cancelled\n", id_text(job).s);
	else if (may_have_files)
		print_notice("job %.8s is cancelled; once it has ended, `witan job fetch %.8s` "
			     "downloads "
			     "the files of the elements that have finished",
			     id_text(job).s, id_text(job).s);
	download_stage_mention(job);
	gather_mention(ctx->line, job);
	return 128 + signal_number;
}

/* A script learns of a plain exit code from ours, and gets only the command's own stderr. */
static void report_failure(const struct follow_result *result)
{
	if (result->failure.s[0] &&
	    (result->reason[0] || result->signal > 0 || isatty(STDERR_FILENO)))
		print_notice("job %s: %s", job_state_name(result->state), result->failure.s);
}

/* A job to follow. */
struct run {
	struct command_context *ctx;
	struct sweep *sweep;
	struct id job;
	bool has_results;
	bool is_earlier; /* an earlier command has submitted it, and --resume goes on after it */
	enum job_state state; /* once it has been followed to its end; otherwise JOB_NONE */
};

/* With --resume, a file or pipe gets the output of all rows, so that `>FILE` can be repeated too.
 * That is known only after the plan. */
static bool prints_all_rows(void)
{
	return !isatty(STDOUT_FILENO);
}

static struct bytes other_rows_to_print(const struct run *run)
{
	return prints_all_rows() ? buffer_bytes(&run->sweep->plan.settled) : BYTES("");
}

static int fetch_results(const struct run *run)
{
	const struct command_context *ctx = run->ctx;
	const struct id_text id = id_text(run->job);

	if (option_is_set(ctx->line, "--results"))
		return gather_results(ctx->line, ctx->client, id.s,
				      sweep_gather_options(run->sweep));
	return run->has_results ? download_results(ctx->client, id.s, ".") : EXIT_OK;
}

/* Like follow_array(), but the output comes from the directory, where the history cannot take it
 * away. If gathering stops, this still waits for the job. */
static int gather_array(const struct run *run, const struct follow_options *options,
			struct follow_result *out, int *gather_code)
{
	const struct command_context *ctx = run->ctx;
	struct gather_options gathering = sweep_gather_options(run->sweep);
	struct gather_output output = {.label_ranks = options->label_ranks,
				       .skips_stdout = options->skip_stream[0],
				       .other_entries = other_rows_to_print(run),
				       .shows_progress = options->report_progress &&
							 !status_line_is_stdout_piped()};
	struct follow_options array = *options;

	gathering.output = &output;
	array_reading_begin(ctx->client, options->job);
	*gather_code = gather_results(ctx->line, ctx->client, id_text(options->job).s, gathering);
	array_reading_end(ctx->client, options, output.is_finished);
	if (output.is_closed) {
		*out = (struct follow_result){.stdout_closed = true};
		return EXIT_OK;
	}
	if (*options->interrupted)
		return EXIT_INTERRUPTED;
	array.wait_for_array = true;
	const int code = follow_job(ctx->client, &array, out);

	out->output_cut = output.is_cut;
	out->output_lost = out->output_lost || output.is_incomplete;
	return code;
}

static enum resume_advice rerun_advice_for(const struct run *run)
{
	const struct command_line *line = run->ctx->line;

	if (run->is_earlier)
		return RESUME_UNDER_WAY;
	if (option_is_set(line, "--resume"))
		return RESUME_REPEAT;
	return option_is_set(line, "--results") ? RESUME_ADD_OPTION : RESUME_NOT_ADVISED;
}

static int report_incomplete(struct id job, const char *directory, int download_code)
{
	if (!directory)
		return fail(EXIT_RUN_FAILED,
			    "the job succeeded, but its download is incomplete; `witan job fetch "
			    "%.8s` tries again",
			    id_text(job).s);
	if (download_code == EXIT_USAGE) /* it was taken after the submission */
		return fail(EXIT_RUN_FAILED,
			    "the job succeeded; `witan job fetch %.8s --results DIRECTORY` gathers "
			    "its results in a new directory",
			    id_text(job).s);
	return fail(EXIT_RUN_FAILED, "job %.8s succeeded, but its results in %s are incomplete",
		    id_text(job).s, directory);
}

static int follow_to_end(struct run *run, bool report_progress, bool label_ranks)
{
	struct command_context *ctx = run->ctx;
	const struct id job = run->job;
	struct client *c = ctx->client;
	const char *directory = option_value(ctx->line, "--results");
	const struct follow_options options = {.job = job,
					       .until_end = true,
					       .report_progress = report_progress,
					       .caller_reports_failure = true,
					       .report_waiting = true,
					       .has_key = option_is_set(ctx->line, "--key"),
					       .label_ranks = label_ranks,
					       .step = "",
					       .skip_stream[0] =
						       run->is_earlier && prints_all_rows(),
					       .interrupted = prompt_catch_interrupts()};
	struct follow_result result;

	c->interrupted = options.interrupted;
	int code = follow_job(c, &options, &result);

	const bool is_array = code == EXIT_OK && result.is_array;
	const bool gathers_array = is_array && directory;
	int download_code = EXIT_OK;

	if (gathers_array)
		code = gather_array(run, &options, &result, &download_code);
	else if (is_array)
		code = follow_array(c, &options, run->has_results, &result);
	if (code == EXIT_INTERRUPTED)
		return handle_interrupt(ctx, job, is_array && run->has_results,
					*options.interrupted);
	if (code != EXIT_OK) {
		download_stage_mention(job);
		return fail(code, "%s; check the job with `witan job show %s`", c->error,
			    id_text(job).s);
	}

	/* A local command would have been ended by SIGPIPE. */
	if (result.stdout_closed)
		fprintf(stderr, "witan: cannot write the output: %s\n",
			cancel_job(c, job) ? "the job is cancelled" : c->error);
	else if (!run->is_earlier || result.state != JOB_CANCELLED)
		report_failure(&result);
	if (result.output_cut && !result.stdout_closed)
		fprintf(stderr, "witan: the output is incomplete; raise --max-output, or write it "
				"to a file and use --download\n");
	code = follow_exit_code(&result);
	const bool downloads = !result.stdout_closed && result.state != JOB_CANCELLED;

	if (downloads && !gathers_array)
		download_code = fetch_results(run);
	else
		download_stage_mention(job);
	if (result.stdout_closed || (!gathers_array && !downloads && !run->is_earlier))
		gather_mention(ctx->line, job);
	if (result.is_array && result.state == JOB_FAILED && !result.stdout_closed)
		failed_elements_report(c, job, directory, rerun_advice_for(run));
	if (result.may_lack_input && !result.stdout_closed)
		standard_input_advise();
	if (!result.stdout_closed && download_code != EXIT_INTERRUPTED)
		run->state = result.state;
	if (download_code == EXIT_OK || code != EXIT_OK)
		return code;
	return report_incomplete(job, directory, download_code);
}

/* Nobody else can connect to the terminal, so the job is of no use without us. */
static int follow_terminal(struct run *run, struct session_address *address)
{
	struct client *c = run->ctx->client;
	const struct id job = run->job;
	bool ended = false;

	c->interrupted = prompt_catch_interrupts();
	int code = session_await_job(c, job, address, &ended);
	const int signal_number = *c->interrupted;

	if (code != EXIT_OK) {
		*c->interrupted = 0; /* another signal ends the wait for a director */
		code = signal_number ? 128 + signal_number : fail(EXIT_RUN_FAILED, "%s", c->error);
		if (!cancel_job(c, job))
			fprintf(stderr, "witan: cannot cancel the job: %s\n", c->error);
		return code;
	}
	c->interrupted = NULL;
	const enum attach_end end =
		ended ? ATTACH_JOB_ENDED : session_attach(c, address, true, &code);

	if (end == ATTACH_LEFT)
		fprintf(stderr, "\nwitan: hung up job %.8s\n", id_text(job).s);
	return end == ATTACH_LEFT || end == ATTACH_FAILED ? code : follow_to_end(run, false, false);
}

static int follow_output(struct run *run)
{
	return follow_to_end(run, isatty(STDERR_FILENO), option_is_set(run->ctx->line, "--label"));
}

/* --- --resume --- */

/* Sets `failed_run` if that has failed meanwhile. */
static int follow_earlier_run(struct run *run, struct job_elements *failed_run)
{
	struct client *c = run->ctx->client;

	print_notice("job %.8s is still running the rows of %s, so this follows it first; it has "
		     "the files "
		     "and options that it was submitted with, and `witan job cancel %.8s` ends it",
		     id_text(run->job).s, run->sweep->directory.path, id_text(run->job).s);
	const int code = follow_output(run);

	if (run->state == JOB_NONE)
		return code;
	return run->state == JOB_FAILED ? job_elements_read(c, id_text(run->job).s, failed_run)
					: EXIT_OK;
}

static int gather_earlier_run(const struct run *run)
{
	struct gather_options options = sweep_gather_options(run->sweep);
	const int code = results_directory_reload(options.directory);

	options.is_catching_up = true;
	return code == EXIT_OK ? gather_results(run->ctx->line, run->ctx->client,
						id_text(run->job).s, options)
			       : code;
}

/* The directory's job may have results that the directory lacks, so that comes before the plan. */
static int plan_sweep(struct command_context *ctx, struct sweep *sweep)
{
	struct job_elements failed_run = {0};
	enum earlier_run state;
	int code = sweep_find_earlier_run(sweep, ctx->client, &state);
	struct run earlier = {
		.ctx = ctx, .sweep = sweep, .job = sweep->directory.header.job, .is_earlier = true};

	if (code == EXIT_OK && state == EARLIER_ACTIVE)
		code = follow_earlier_run(&earlier, &failed_run);
	if (code == EXIT_OK && state != EARLIER_NONE) /* following may have stopped gathering */
		code = gather_earlier_run(&earlier);
	if (code == EXIT_OK && state != EARLIER_NONE) {
		ctx->client->interrupted = NULL;
		prompt_release_interrupts();
	}
	if (code == EXIT_OK)
		code = sweep_make_plan(sweep, ctx->client,
				       id_is_none(failed_run.job) ? NULL : &failed_run.range);
	buffer_fini(&failed_run.range_storage);
	return code;
}

/* `code` is that of the rows that have run. */
static int report_rows_left(const struct sweep_plan *plan, int code)
{
	if (plan->failed_count > 0)
		print_notice(
			"%u row(s) have failed in the earlier job; repeat this command to run them "
			"again",
			plan->failed_count);
	if (plan->deferred_count > 0)
		print_notice("%u row(s) have not run, as one job can have only %u ranges of them; "
			     "repeat "
			     "this command",
			     plan->deferred_count, ARRAY_RUNS_MAX);
	return code == EXIT_OK && plan->failed_count + plan->deferred_count > 0 ? EXIT_RUN_FAILED
										: code;
}

/* --- The command --- */

/* Leaves the job id_none if --resume has nothing to run. */
static int submit(struct run *run)
{
	struct command_context *ctx = run->ctx;
	struct sweep *sweep = run->sweep;
	int code = plan_sweep(ctx, sweep);

	if (code == EXIT_OK && sweep->is_resumed && sweep->plan.run_count == 0)
		return sweep_finish_without_job(sweep);
	if (code == EXIT_OK)
		code = command_send_files(ctx, sweep->submission, &run->has_results);
	if (code == EXIT_OK)
		code = sweep_record_plan(sweep);
	if (code != EXIT_OK)
		return code;
	code = command_send_submission(ctx, sweep->submission, &run->job);
	return sweep_record_submission(sweep, ctx->client, code, run->job);
}

static int print_kept_rows(const struct run *run)
{
	struct gather_output output = {.other_entries = other_rows_to_print(run)};

	gather_print_entries(&run->sweep->directory, run->ctx->client, &output);
	if (output.is_closed)
		return fail(EXIT_RUN_FAILED, "cannot write the output");
	return output.is_incomplete ? EXIT_RUN_FAILED : EXIT_OK;
}

static int follow_with_input(struct run *run, const struct session_address *address)
{
	const struct command_context *ctx = run->ctx;
	const pid_t sender = input_sender_start(ctx->client, ctx->config, run->job, address);
	const int code = follow_output(run);

	input_sender_stop(sender);
	return code;
}

static int follow(struct run *run, const struct session_address *input)
{
	int code;

	if (id_is_none(run->job))
		code = print_kept_rows(run);
	else
		code = input ? follow_with_input(run, input) : follow_output(run);
	return run->sweep->is_resumed ? report_rows_left(&run->sweep->plan, code) : code;
}

static int run_expanded(struct command_context *ctx)
{
	const bool on_terminal = option_is_set(ctx->line, "--pty");
	struct sweep sweep = {.directory.fd = -1};
	struct run run = {.ctx = ctx, .sweep = &sweep};
	struct session_address address;
	struct submission submission;

	int code = session_address_init(&address, ctx->line);

	if (code != EXIT_OK)
		return code;
	if (on_terminal) {
		input_key_init(&address.key);
		ctx->terminal = session_id_of(address.key.public_key);
	} else {
		ctx->input_key = &address.key;
	}
	code = command_prepare_submission(ctx, &submission);
	submission.is_followed = true;
	if (code == EXIT_OK && submission.is_always) /* Ctrl-C could cancel a job that ran before */
		code = fail(EXIT_USAGE, ERROR_ALWAYS_IN_RUN);
	if (code == EXIT_OK)
		code = sweep_open(&sweep, ctx->line, &submission);
	if (code == EXIT_OK)
		code = submit(&run);
	const bool serves_input = submission.input.session[0];

	ctx->input_key = NULL;
	submission_fini(&submission);
	if (code == EXIT_OK && on_terminal)
		code = follow_terminal(&run, &address);
	else if (code == EXIT_OK)
		code = follow(&run, serves_input ? &address : NULL);
	else if (code ==
		 EXIT_ERROR) /* scripts must be able to tell this from a job that exited with 1 */
		code = EXIT_RUN_FAILED;
	sweep_fini(&sweep);
	return code;
}

static const struct command_option run_options[] = {LABEL_OPTION,
						    RESULTS_OPTION,
						    RESULTS_BY_OPTION,
						    RESUME_OPTION,
						    EARLIER_ROWS_OPTION,
						    TREE_OPTION,
						    {0}};

static int run_job(struct command_context *ctx)
{
	const struct command_line *given = ctx->line;
	struct tree_line expanded;
	int code = tree_line_init(&expanded, given, run_options);

	ctx->line = &expanded.line;
	if (code == EXIT_OK)
		code = run_expanded(ctx);
	else if (code == EXIT_ERROR)
		code = EXIT_RUN_FAILED;
	ctx->line = given;
	tree_line_fini(&expanded);
	return code;
}

const struct command run_command = {
	.name = "run",
	.summary = "Run a job and wait for it",
	.description =
		"Runs the command on a worker, streams its output and exits with its exit "
		"code, or with 125 if there is none or the output is incomplete. SIGTERM "
		"and Ctrl-C cancel the job; on "
		"a terminal, Ctrl-C asks first.\n"
		"The job starts in an empty directory, unless you use --upload. It can read a pipe "
		"or file on standard input; an array, a multi-node job or one with a --key needs "
		"--stdin for that. "
		"No shell is involved: use "
		"`sh -c` for pipes and variables.\n"
		"With a job file or a service, only --set, --at, --key and --no-wait apply, "
		"and with a job file also --after, --after-ok, --input, --upload, --download and "
		"--stdin.",
	.arguments =
		{{.name = "JOB", .help = JOB_SOURCE_HELP, .kind = VALUE_FILE, .optional = true}},
	.options = {job_spec_options, submit_options, terminal_job_options, run_options},
	.examples = {"witan run -- hostname",
		     "witan run --upload fit.py --download model.bin -- python3 fit.py",
		     "witan run --cpu 2 --memory 4G --timeout 1h -- sh -c 'nproc; free -h'",
		     "witan run --each seed=1,2,3 -- echo '{seed}'", "witan run --pty -- bash"},
	.takes_job_command = true,
	.run = run_job,
};
