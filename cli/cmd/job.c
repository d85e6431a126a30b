/* `witan job`: inspect and control individual jobs. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/job_filter.h"
#include "cli/cmd/job_rerun.h"
#include "cli/cmd/job_session.h"
#include "cli/cmd/job_show.h"
#include "cli/cmd/listing.h"
#include "cli/job/bulk_action.h"
#include "cli/job/files/directory_fetch.h"
#include "cli/job/files/download.h"
#include "cli/job/files/transfer_meter.h"
#include "cli/job/files/upload.h"
#include "cli/job/follow/wait.h"
#include "cli/job/named_actions.h"
#include "cli/job/set_warning.h"
#include "cli/job/submit/limit_flags.h"
#include "cli/job/sweep/gather.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

/* --- steps, attempts --- */

/* Replaces the client's last response. */
static int explain_no_attempts(struct command_context *ctx, const char *job)
{
	struct bytes body;
	const int code = command_call_job(ctx, RPC_JOB, job, &body);

	if (code == EXIT_OK && row_number(body, 0, job_columns[JOB_COLUMN_ARRAY_TOTAL].name) > 0)
		print_notice("the attempts of an array belong to its elements: witan job attempts "
			     "ID.INDEX");
	return code;
}

/* The subcommand's action is its RPC method. */
static int run_job_listing(struct command_context *ctx)
{
	const enum rpc_method method = (enum rpc_method)ctx->line->command->action;
	struct bytes body;
	int code = command_call_job(ctx, method, ctx->line->arguments[0], &body);

	if (code != EXIT_OK)
		return code;
	AUTO_TABLE rows = table_decode_or_empty(body);
	const bool needs_hint =
		method == RPC_JOB_ATTEMPTS && rows.row_count == 0 && ctx->format == FORMAT_TABLE;

	code = command_print_listing(ctx,
				     (struct printed_listing){.method = method, .encoded = body});
	if (code == EXIT_OK && needs_hint)
		code = explain_no_attempts(ctx, ctx->line->arguments[0]);
	return code;
}

/* --- upload, fetch and wait --- */

static const struct command_option upload_options[] = {
	{.name = "--quiet", .help = "Do not show the progress"},
	{0},
};

static int run_upload(struct command_context *ctx)
{
	AUTO_BUFFER paths = BUFFER_INIT(FRAME_MAX);
	struct blob_id id;

	for (const char **path = ctx->line->arguments; *path; path++)
		if (buffer_append(&paths, bytes_of(*path, strlen(*path) + 1)) != OK)
			return fail(EXIT_USAGE, "there are too many paths; name their directory");
	if (option_is_set(ctx->line, "--quiet"))
		transfer_meter_hide_all();
	const int code = upload_paths(ctx->client, ".", buffer_bytes(&paths), false, &id);

	if (code == EXIT_OK)
		puts(blob_id_text(&id).s);
	return code;
}

#define FETCHED_PATHS_MAX 1024u

static int run_fetch(struct command_context *ctx)
{
	const char *directory = option_value(ctx->line, "--to");
	const char *job = ctx->line->arguments[0];
	const char *step = option_value(ctx->line, "--step");
	const bool gathers = option_is_set(ctx->line, "--results");

	if (step && ctx->line->argument_count == 1)
		return fail(EXIT_USAGE,
			    "--step needs a PATH; `.` gets all of the step's directory");
	if (directory && gathers)
		return fail(EXIT_USAGE, "--to merges the elements' files and --results keeps them "
					"apart; choose one");
	if (gathers && ctx->line->argument_count > 1)
		return fail(EXIT_USAGE,
			    "a PATH is fetched from one job or element; leave out --results");
	AUTO_BUFFER patterns = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	for (uint32_t i = 1; i < ctx->line->argument_count; i++) {
		const char *problem = job_files_add_download(&patterns, ctx->line->arguments[i]);

		if (problem)
			return fail(EXIT_USAGE, "cannot fetch %s: %s", ctx->line->arguments[i],
				    problem);
	}
	int code = gather_check_options(ctx->line);

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	if (gathers)
		return gather_results(ctx->line, ctx->client, job, (struct gather_options){0});
	return fetch_job_files(ctx->client, job, step ? step : "", buffer_bytes(&patterns),
			       directory ? directory : ".");
}

static int run_delete_results(struct command_context *ctx)
{
	return named_actions_delete_results(ctx->client, ctx->line->arguments,
					    ctx->line->argument_count);
}

static const struct command_option fetch_options[] = {
	{.name = "--to",
	 .value = "DIRECTORY",
	 .help = "Where to put the files (default: the current directory)",
	 .kind = VALUE_FILE},
	{.name = "--step",
	 .value = "STEP",
	 .help = "Take each PATH from the directory of this step or task, by name or number",
	 .max_len = NAME_MAX_LEN},
	RESULTS_OPTION,
	RESULTS_BY_OPTION,
	{0},
};

static const struct command_option wait_options[] = {
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "Exit with 124 after this long, or never if 0; the jobs continue"},
	{0},
};

static int run_wait(struct command_context *ctx)
{
	const char *timeout = option_value(ctx->line, "--timeout");
	uint64_t timeout_ms = 0;
	int code = timeout ? limit_flag_timeout(&timeout_ms, timeout) : EXIT_OK;

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	return wait_for_jobs(ctx->client, ctx->line->arguments, ctx->line->argument_count,
			     timeout_ms, ctx->format, true);
}

/* --- actions --- */

static const struct command_option selection_options[] = {
	{.name = "--all", .help = "Select every job that the action applies to"},
	{.name = "--dry-run", .help = "Only list the selected jobs"},
	{0},
};

static const struct command_option continue_options[] = {
	DISCARD_CHECKPOINT_OPTION,
	{0},
};

static bool discards_checkpoint(const struct command_line *line)
{
	return option_is_known(line, DISCARD_CHECKPOINT) && option_is_set(line, DISCARD_CHECKPOINT);
}

/* `more_options` is a further table, or NULL. A VALUE_JOB needs no `max_len`, because
 * job_names_resolve() has replaced or refused every word that is longer than a reference. */
#define SELECTS_JOBS(more_options)                                                                 \
	.arguments = {{.name = "ID",                                                               \
		       .help = JOB_ID_HELP ". Without ids, the options select the jobs",           \
		       .kind = VALUE_JOB,                                                          \
		       .max_count = UNLIMITED,                                                     \
		       .optional = true}},                                                         \
	.options = {selection_options, JOB_FILTER_OPTIONS, history_filter_options, more_options}

static int run_action_by_filter(struct command_context *ctx, enum job_action action)
{
	struct pages pages = {.method = RPC_JOBS};
	int code = job_filter_parse(ctx, &pages);

	if (code != EXIT_OK)
		return code;
	if (option_is_set(ctx->line, "--failed"))
		pages.query.states = 1u << JOB_FAILED | 1u << JOB_ABORTED;
	if (!listing_query_has_filter(&pages.query) && !option_is_set(ctx->line, "--all"))
		return fail(EXIT_USAGE,
			    "missing argument `ID`, a filter or --all; see `witan help job %s`",
			    job_action_name(action));
	if (!pages.query.states)
		pages.query.states = job_action_default_states(action);
	pages.arguments = ARGUMENTS(
		job_list_request_encode,
		&(struct job_list_request){.all = true, .all_elements = true, .for_action = true});
	if (option_is_set(ctx->line, "--dry-run"))
		return command_show_pages(ctx, &pages, 0);
	const bool names_owner = pages.query.user[0] || pages.query.array[0];

	if (action == JOB_ACTION_CANCEL && !names_owner && isatty(STDIN_FILENO) &&
	    !option_is_set(ctx->line, "--yes"))
		return bulk_action_cancel_asking(ctx->client, &pages, ctx->format);
	return bulk_action_apply(ctx->client, &pages, action, discards_checkpoint(ctx->line),
				 ctx->format);
}

static int run_action(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	const struct job_action_request request = {.action = (enum job_action)line->command->action,
						   .discards_checkpoint =
							   discards_checkpoint(line)};

	if (line->argument_count == 0)
		return run_action_by_filter(ctx, request.action);
	for (uint32_t i = 0; i < line->option_count; i++)
		if (!line->options[i].option->global && line->options[i].option != continue_options)
			return fail(EXIT_USAGE, "%s cannot be combined with job ids",
				    line->options[i].option->name);
	return named_actions_apply(ctx->client, &request, line->arguments, line->argument_count);
}

static int run_retry(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	const int code = run_action(ctx);

	if (code == EXIT_OK && !option_is_set(line, "--dry-run"))
		job_rerun_mention(ctx->client, line->arguments, line->argument_count);
	return code;
}

static int run_skip(struct command_context *ctx)
{
	const char *step = ctx->line->arguments[1];
	struct job_action_request request = {.action = JOB_ACTION_SKIP};

	snprintf(request.step, sizeof(request.step), "%s", step ? step : "");
	return named_actions_apply(ctx->client, &request, ctx->line->arguments, 1);
}

static int run_requeue(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0];

	return set_warning_call(ctx->client, RPC_JOB_REQUEUE, job,
				ARGUMENTS(job_request_encode, job));
}

static const struct command_option set_options[] = {
	{.name = "--priority", .value = "N", .help = "From 0 to 100; higher runs first"},
	{.name = "--timeout", .value = "DURATION", .help = "For each attempt, from its start"},
	{.name = "--max-parallel",
	 .value = "N",
	 .help = "For an array, the most elements that run at a time; 0 for no limit"},
	{.name = "--all-elements",
	 .help = "For an array, also the elements that have started or been changed"},
	{0},
};

/* Call this after changing the array, so that no further element starts with the old values. */
static int set_started_elements(struct command_context *ctx, struct job_set_request change)
{
	struct pages pages = {.method = RPC_JOBS,
			      .arguments = ARGUMENTS(job_list_request_encode,
						     &(struct job_list_request){.all = true}),
			      .query.states = job_action_default_states(JOB_ACTION_STOP) |
					      1u << JOB_STOPPING | 1u << JOB_STOPPED |
					      1u << JOB_FAILING | 1u << JOB_ABORTING |
					      1u << JOB_FAILED | 1u << JOB_ABORTED};

	snprintf(pages.query.array, sizeof(pages.query.array), "%s", change.prefix);
	change.all_elements = change.has_max_parallel = false;
	change.max_parallel = 0;
	return bulk_action_set(ctx->client, &pages, &change, ctx->format);
}

static int run_set(struct command_context *ctx)
{
	const char *priority = option_value(ctx->line, "--priority");
	const char *timeout = option_value(ctx->line, "--timeout");
	const char *parallel = option_value(ctx->line, "--max-parallel");
	struct job_set_request request = {.has_priority = priority != NULL,
					  .has_max_parallel = parallel != NULL};
	uint64_t number = 0, max_parallel = 0;

	if (priority &&
	    limit_flag_parse(job_attribute_named("priority"), priority, &number) != EXIT_OK)
		return EXIT_USAGE;
	if (parallel && limit_flag_parse(job_attribute_named("max_parallel"), parallel,
					 &max_parallel) != EXIT_OK)
		return EXIT_USAGE;
	if (timeout && limit_flag_timeout(&request.timeout_ms, timeout) != EXIT_OK)
		return EXIT_USAGE;
	if (timeout && request.timeout_ms == 0)
		return fail(EXIT_USAGE, "a timeout cannot be removed; set a longer one instead");
	request.priority = (uint32_t)number;
	request.max_parallel = (uint32_t)max_parallel;
	snprintf(request.prefix, sizeof(request.prefix), "%s", ctx->line->arguments[0]);
	request.all_elements = option_is_set(ctx->line, "--all-elements");
	const int code =
		set_warning_call(ctx->client, parallel ? RPC_JOB_SET_PARALLEL : RPC_JOB_SET,
				 request.prefix, ARGUMENTS(job_set_request_encode, &request));

	if (code != EXIT_OK || !request.all_elements || !job_set_changes_elements(&request))
		return code;
	return set_started_elements(ctx, request);
}

#define JOB_ARGUMENT(value_kind)                                                                   \
	{                                                                                          \
		.name = "ID", .help = JOB_ID_HELP, .kind = (value_kind)                            \
	}

static const struct command subcommands[] = {
	{
		.name = "show",
		.summary = "Show the details of a job",
		.description = "The table formats also list the steps of a job that has several, "
			       "and the usage of an array.",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.options = {output_options},
		.examples = {"witan job show 3ce67dc0"},
		.run = job_show_run,
	},
	{
		.name = "attempts",
		.summary = "List where and when a job ran, and how each attempt ended",
		.description = "A job keeps its latest 32 attempts. Each step is one.",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.options = {output_options},
		.examples = {"witan job attempts 3ce67dc0"},
		.run = run_job_listing,
		.action = RPC_JOB_ATTEMPTS,
	},
	{
		.name = "steps",
		.summary = "List the steps of a job",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.options = {output_options},
		.examples = {"witan job steps 3ce67dc0 -o json"},
		.run = run_job_listing,
		.action = RPC_JOB_STEPS,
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
		.name = "exec",
		.summary = "Run a command inside a running job",
		.description =
			"The command gets the job's account, environment, directory and limits, "
			"and ends with the job. Standard input, output, error and signals are "
			"passed on. Exits with its exit code, or with 125 if there is none. "
			"Its `ulimit` values are the worker's, not those that sbatch or srun "
			"passed on.",
		.arguments = {JOB_ARGUMENT(VALUE_ACTIVE_JOB)},
		.options = {job_exec_options},
		.examples = {"witan job exec 3ce67dc0 -- ls -l",
			     "witan job exec 3ce67dc0 --pty -- bash"},
		.takes_job_command = true,
		.run = job_exec_run,
	},
	{
		.name = "forward",
		.summary = "Forward a local port to a running job",
		.description = "Listens on 127.0.0.1, and carries each connection to a port on the "
			       "loopback of the job's worker, if the job listens there. Runs until "
			       "Ctrl-C or the end of the job.",
		.arguments = {JOB_ARGUMENT(VALUE_ACTIVE_JOB),
			      {.name = "LOCAL:REMOTE",
			       .help = "The two ports, or one number for both; a LOCAL of 0 picks "
				       "a free port"}},
		.options = {job_forward_options},
		.examples = {"witan job forward 3ce67dc0 8888:8888"},
		.run = job_forward_run,
	},
	{
		.name = "signal",
		.summary = "Send a signal to a running job",
		.arguments = {JOB_ARGUMENT(VALUE_JOB),
			      {.name = "SIGNAL",
			       .help = "A name such as USR1, HUP or STOP, or its number"}},
		.options = {job_signal_options},
		.examples = {"witan job signal 3ce67dc0 USR1"},
		.run = job_signal_run,
	},
	{
		.name = "upload",
		.summary = "Store files, and print their upload_id for the API",
		.arguments = {{.name = "PATH",
			       .help = "A file or directory, as for `witan run --upload`",
			       .kind = VALUE_FILE,
			       .max_count = UNLIMITED}},
		.options = {upload_options},
		.examples = {"witan job upload ."},
		.run = run_upload,
	},
	{
		.name = "fetch",
		.summary = "Download the result files of an ended job",
		.description =
			"Copies the paths that the job was given with --download, and "
			"replaces local files of the same names, except with uploaded files that "
			"the job did not change. For an array, the files of "
			"all elements are merged, unless you use --results, which "
			"also waits for the job, and stores each element when it ends. After a "
			"complete download by the job's owner, the cluster need not keep "
			"them. If the job has left its directory on its worker, its owner can "
			"fetch any PATH from there.",
		.arguments =
			{JOB_ARGUMENT(VALUE_JOB),
			 {.name = "PATH",
			  .help = "A file, directory or quoted wildcard in the job's directory",
			  .optional = true,
			  .max_count = FETCHED_PATHS_MAX}},
		.options = {fetch_options},
		.examples = {"witan job fetch 3ce67dc0 --to results",
			     "witan job fetch 3ce67dc0 model.pt 'logs/*.txt'",
			     "witan job fetch 3ce67dc0 --results out --results-by sample"},
		.run = run_fetch,
	},
	{
		.name = "delete-results",
		.summary = "Delete the result files of ended jobs",
		.description =
			"Frees their part of the owner's quota, and gives up any copies. The "
			"jobs and their output stay. The input of a job that may still run "
			"cannot be deleted. For an array, it also lets the workers evict its "
			"unread output.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.examples = {"witan job delete-results 3ce67dc0"},
		.run = run_delete_results,
	},
	{
		.name = "wait",
		.summary = "Wait for jobs to end, and exit with their exit code",
		.description =
			"Waits for all of them. Exits with the code of the first in the list that "
			"did not succeed, or with 125 if that job has none or does not exist. A "
			"job with --replicate "
			"succeeds only with its copy. "
			"Shows progress on a terminal, and summarizes the failures of an array.",
		.arguments = {{.name = "ID",
			       .help = JOB_ID_HELP,
			       .kind = VALUE_JOB,
			       .max_count = UNLIMITED}},
		.options = {wait_options, output_options},
		.examples = {"witan job wait 7f3a 21bc"},
		.run = run_wait,
	},
	{
		.name = "set",
		.summary = "Change a job's priority or timeout, or an array's --max-parallel",
		.description =
			"A running job's workers must confirm a new timeout, and only admins may "
			"extend it. A step with its own timeout keeps it. For an array, changes "
			"the elements that have not started. A lower --max-parallel lets the "
			"running elements finish.",
		.arguments = {JOB_ARGUMENT(VALUE_ACTIVE_JOB)},
		.options = {set_options},
		.examples = {"witan job set 3ce67dc0 --priority 10 --timeout 2h",
			     "witan job set last --max-parallel 4"},
		.run = run_set,
	},
	{
		.name = "cancel",
		.summary = "Cancel jobs",
		.description =
			"Terminates the job if it is running. A cancelled job cannot be retried. "
			"On a terminal, asks first if --all or a filter selects other owners' "
			"jobs, unless --user or --array names them.",
		SELECTS_JOBS(yes_options),
		.examples = {"witan job cancel 3ce67dc0",
			     "witan job cancel --name render --state queued"},
		.run = run_action,
		.action = JOB_ACTION_CANCEL,
	},
	{
		.name = "stop",
		.summary = "Pause jobs after their current step",
		.description = "The running step finishes, and no further step starts until `witan "
			       "job resume`.",
		SELECTS_JOBS(NULL),
		.examples = {"witan job stop 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_STOP,
	},
	{
		.name = "resume",
		.summary = "Resume stopped jobs",
		SELECTS_JOBS(continue_options),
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
		SELECTS_JOBS(NULL),
		.examples = {"witan job abort 3ce67dc0"},
		.run = run_action,
		.action = JOB_ACTION_ABORT,
	},
	{
		.name = "retry",
		.summary = "Run failed or aborted jobs again",
		.description = "Starts at the step that failed, or at the first step if the "
			       "working directory was lost with its worker. For an array, retries "
			       "the failed elements. The job keeps the files that were uploaded "
			       "with it; see `witan job rerun`.",
		SELECTS_JOBS(continue_options),
		.examples = {"witan job retry 3ce67dc0", "witan job retry --failed --since 2h"},
		.run = run_retry,
		.action = JOB_ACTION_RETRY,
	},
	{
		.name = "rerun",
		.summary = "Run a job again, or an array's failed elements, with the current files",
		.description =
			"Uploads the job's paths again, from the directory that it was submitted "
			"in, and retries it under the same id. The command and the values stay the "
			"same. With other files, or more memory or cores, it starts at "
			"the first step. Waits and "
			"exits like `witan job wait`. With --results, completes that directory.\n"
			"With --again, a job that has succeeded is repeated as a new job, with all "
			"its elements. That needs the ID, and any --results directory must be new.",
		.arguments = {{.name = "ID",
			       .help = "Job number, id or name (default: the job of the --results "
				       "directory)",
			       .kind = VALUE_JOB,
			       .optional = true}},
		.options = {job_rerun_options},
		.examples = {"witan job rerun 3ce67dc0", "witan job rerun --results out",
			     "witan job rerun last --again"},
		.run = job_rerun_run,
	},
	{
		.name = "requeue",
		.summary = "Terminate a running job and queue it again under the same id",
		.description = "The current step runs again, whatever its exit code, and no retry "
			       "is used up. "
			       "A failed or aborted job is retried.",
		.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
		.examples = {"witan job requeue 3ce67dc0"},
		.run = run_requeue,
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
		SELECTS_JOBS(NULL),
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
