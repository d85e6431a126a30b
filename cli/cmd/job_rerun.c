/* Uploads a job's files again, retries or repeats it with them, and gathers its results while it waits. */
#include "cli/cmd/job_rerun.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/base/shell_word.h"
#include "cli/client/arguments.h"
#include "cli/client/item_list.h"
#include "cli/cmd/common.h"
#include "cli/job/files/file_options.h"
#include "cli/job/files/job_sources.h"
#include "cli/job/files/upload.h"
#include "cli/job/follow/wait.h"
#include "cli/job/set_warning.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/limit_flags.h"
#include "cli/job/sweep/failed_elements.h"
#include "cli/job/sweep/gather.h"
#include "cli/job/sweep/results_directory.h"
#include "cli/job/sweep/sweep_inputs.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/job_rerun.h"
#include "sched/shared/api/jobs.h"

#define REQUEST_TIMEOUT_MS 10000

const struct command_option job_rerun_options[] = {
	{.name = "--again", .help = "If the job has succeeded, repeat it as a new job"},
	{.name = "--upload",
	 .value = "PATH",
	 .help = "Upload this instead of the paths that the job was submitted with",
	 .max_count = UNLIMITED,
	 .kind = VALUE_FILE},
	REREAD_OPTION,
	{.name = "--keep-files", .help = "Use the stored files, and change only the limits"},
	{.name = "--memory", .value = "SIZE", .help = "New memory limit, such as 4G"},
	{.name = "--cpu", .alias = "--cpus", .value = "CORES", .help = "New number of CPU cores"},
	{.name = "--timeout", .value = "DURATION", .help = "New time limit, such as 2h"},
	{.name = "--processes", .value = "N", .help = "New limit on processes and threads"},
	{.name = "--max-output", .value = "SIZE", .help = "New output limit per stream"},
	{.name = "--max-parallel", .value = "N", .help = "New limit on active elements"},
	DISCARD_CHECKPOINT_OPTION,
	RESULTS_OPTION,
	RESULTS_BY_OPTION,
	{0},
};

struct job_facts {
	struct id id, array;
	bool has_ended, has_succeeded, is_cancelled;
	bool has_upload, has_stdin, has_downloads;
	uint64_t ended_us;
};

static bool decode_facts(struct bytes body, struct job_facts *out)
{
	AUTO_TABLE table = {0};

	if (table_decode(body, &table) != OK)
		return false;
	const struct listing_cell succeeded =
		column_read(&table, 0, &job_columns[JOB_COLUMN_SUCCEEDED]);
	const struct bytes state = column_read(&table, 0, &job_columns[JOB_COLUMN_STATE]).text;

	*out = (struct job_facts){
		.id = column_read_id(&table, 0, &job_columns[JOB_COLUMN_ID]),
		.array = column_read_id(&table, 0, &job_columns[JOB_COLUMN_ARRAY_ID]),
		.has_ended = succeeded.kind != CELL_NIL,
		.has_succeeded = succeeded.number != 0,
		.is_cancelled = bytes_equal(state, bytes_str(job_state_name(JOB_CANCELLED))),
		.ended_us = column_read(&table, 0, &job_columns[JOB_COLUMN_ENDED]).number,
		.has_upload = column_read(&table, 0, &job_columns[JOB_COLUMN_UPLOAD_BYTES]).number,
		.has_stdin = column_read(&table, 0, &job_columns[JOB_COLUMN_STDIN_BYTES]).number,
		.has_downloads =
			column_read(&table, 0, &job_columns[JOB_COLUMN_DOWNLOAD]).text.len};
	return true;
}

/* Leaves the message in the client's `error`. */
static int read_facts(struct client *c, const char *job, struct job_facts *out)
{
	struct bytes body;
	const int code = client_call(c, RPC_JOB, id_none, ARGUMENTS(job_request_encode, job),
				     REQUEST_TIMEOUT_MS, &body);

	if (code == EXIT_OK && !decode_facts(body, out))
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return code;
}

static int read_limit(const struct command_line *line, const char *name, uint64_t *out)
{
	const struct job_attribute *attribute = job_attribute_named(name);
	const struct attribute_text flag = job_attribute_flag(attribute);
	const char *value = option_value(line, flag.s);
	const int code = value ? limit_flag_parse(attribute, value, out) : EXIT_OK;

	if (code == EXIT_OK && value && *out == 0)
		return fail(EXIT_USAGE, "a rerun cannot remove a limit; give %s a higher one",
			    flag.s);
	return code;
}

static int read_limits(const struct command_line *line, struct rerun_limits *out)
{
	uint64_t cpu_percent = 0, processes = 0, max_parallel = 0;
	const struct {
		const char *name;
		uint64_t *value;
	} limits[] = {{"memory", &out->memory},  {"timeout", &out->timeout_ms},
		      {"cpu", &cpu_percent},     {"max_output", &out->max_output},
		      {"processes", &processes}, {"max_parallel", &max_parallel}};
	int code = EXIT_OK;

	for (size_t i = 0; i < sizeof(limits) / sizeof(*limits) && code == EXIT_OK; i++)
		code = read_limit(line, limits[i].name, limits[i].value);
	out->cpu_percent = (uint32_t)cpu_percent;
	out->processes = (uint32_t)processes;
	out->max_parallel = (uint32_t)max_parallel;
	return code;
}

struct upload_search {
	const char *const *jobs;
	struct job_facts
		found; /* the last job that was read; none is read after one with an upload */
};

static enum err encode_job(void *context, uint32_t item, struct buffer *arguments)
{
	const struct upload_search *search = context;

	return job_request_encode(search->jobs[item], arguments);
}

static bool handle_job(void *context, uint32_t item, const struct rpc_response *response)
{
	struct upload_search *search = context;

	(void)item;
	if (response->code == EXIT_OK && !search->found.has_upload)
		(void)decode_facts(response->body, &search->found);
	return true;
}

void job_rerun_mention(struct client *c, const char *const *jobs, uint32_t count)
{
	struct upload_search search = {.jobs = jobs};
	const struct pipeline requests = {.method = RPC_JOB,
					  .item_count = count,
					  .context = &search,
					  .encode = encode_job,
					  .handle = handle_job};

	if (count == 0)
		print_notice("a retry uses a job's stored files, not the current ones; `witan job "
			     "rerun ID` uploads those");
	item_list_call(&requests, c);
	const struct job_facts job = search.found;

	if (job.has_upload &&
	    !job_sources_have_row_uploads(id_is_none(job.array) ? job.id : job.array))
		print_notice(
			"the retry uses the stored files, not the current ones; if it fails again, "
			"`witan job rerun %.8s` uploads those",
			id_text(id_is_none(job.array) ? job.id : job.array).s);
}

/* The director checks the same, but only after the upload. */
static int check_job(const struct command_line *line, const struct job_facts *job)
{
	const struct id_text id = id_text(job->id);
	const char *results = option_value(line, "--results");

	if (!id_is_none(job->array))
		return fail(EXIT_USAGE,
			    "the elements of an array share their files; `witan job rerun %.8s` "
			    "runs all that failed",
			    id_text(job->array).s);
	if (!job->has_ended && results)
		return fail(EXIT_ERROR,
			    "job %.8s has not ended; `witan job fetch %.8s --results %s` waits for "
			    "it, and gathers its results",
			    id.s, id.s, shell_word(results).s);
	if (!job->has_ended)
		return fail(EXIT_ERROR,
			    "job %.8s has not ended; `witan job wait %.8s` waits for it", id.s,
			    id.s);
	if (job->has_succeeded && line->argument_count == 0 && option_is_set(line, "--again"))
		return fail(EXIT_USAGE,
			    "%s holds the results of job %.8s, and a repetition needs another "
			    "directory; use `witan job rerun %.8s --again --results DIRECTORY`",
			    results, id.s, id.s);
	if (job->has_succeeded && line->argument_count == 0) /* that completes a directory */
		return fail(EXIT_ERROR,
			    "job %.8s has succeeded, so there is nothing to run again; `witan job "
			    "fetch %.8s --results %s` gets its results",
			    id.s, id.s, results ? shell_word(results).s : "DIRECTORY");
	/* Scripts rerun whatever may have failed, and a job can succeed while they decide. */
	if (job->has_succeeded && !option_is_set(line, "--again"))
		return fail(EXIT_ERROR,
			    "job %.8s has succeeded; add --again to repeat it as a new job", id.s);
	if (job->is_cancelled)
		return fail(EXIT_ERROR, "job %.8s was cancelled, which is final; submit it again%s",
			    id.s, results ? ", by repeating `witan run` with --resume" : "");
	if (!job->has_upload && option_is_set(line, "--upload"))
		return fail(EXIT_USAGE,
			    "job %.8s has no upload to replace; submit it again with --upload",
			    id.s);
	return EXIT_OK;
}

static int send_rerun(struct client *c, const struct job_rerun_request *request)
{
	const bool has_limits = rerun_limits_any(&request->limits);

	if (has_limits || request->upload.size > 0)
		return set_warning_call(c, has_limits ? RPC_JOB_RERUN_LIMITS : RPC_JOB_RERUN,
					request->prefix,
					ARGUMENTS(job_rerun_request_encode, request));
	struct job_action_request action = {.action = JOB_ACTION_RETRY,
					    .discards_checkpoint = request->discards_checkpoint};

	snprintf(action.prefix, sizeof(action.prefix), "%s", request->prefix);
	return set_warning_call(c, RPC_JOB_ACTION, request->prefix,
				ARGUMENTS(job_action_request_encode, &action));
}

static void record_shared_files(struct id original, struct id repetition, struct rerun_files found)
{
	AUTO_BUFFER storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX);
	struct shared_files files = shared_files_load(original, &storage);

	files.reruns = (struct bytes){0};
	shared_files_save(repetition, &files);
	shared_files_save_rerun(repetition, 0, found);
}

/* `job` becomes the new one. */
static int send_repeat(struct client *c, struct job_facts *job, struct job_rerun_request request,
		       struct rerun_files files)
{
	const struct job_facts original = *job;
	AUTO_UPLOAD_ORIGIN origin = {0};
	struct submit_response response;
	struct bytes body;
	int code = job_sources_store_lines(c, original.id);

	if (code != EXIT_OK)
		return code;
	idempotency_key_random(request.key);
	code = client_call_or_fail(c, RPC_JOB_REPEAT, ARGUMENTS(job_rerun_request_encode, &request),
				   &body);
	if (code != EXIT_OK)
		return code;
	if (submit_response_decode(body, &response) != OK)
		return fail_bad_response();
	if (response.warning[0])
		print_warning("%s", response.warning);
	job_sources_copy(original.id, response.job);
	if (files.shared != 0)
		record_shared_files(original.id, response.job, files);
	if (upload_origin_load(original.id, &origin))
		upload_origin_save(&origin, response.job);
	code = read_facts(c, id_text(response.job).s, job);
	if (code != EXIT_OK)
		return fail(code, "the job runs again as %s, but: %s", id_text(response.job).s,
			    c->error);
	print_notice("job %.8s has succeeded, so it runs again as a new job, %.8s",
		     id_text(original.id).s, id_text(job->id).s);
	return EXIT_OK;
}

/* A conflict is no certain refusal: it also answers the repetition of an accepted request. */
static int send_and_record(struct client *c, struct job_facts *job,
			   const struct job_rerun_request *request, struct rerun_files files)
{
	if (job->has_succeeded)
		return send_repeat(c, job, *request, files);
	if (files.shared == 0)
		return send_rerun(c, request);
	const struct rerun_files earlier = shared_files_begin_rerun(job->id, job->ended_us);
	const int code = send_rerun(c, request);

	if (code == EXIT_OK)
		shared_files_save_rerun(job->id, job->ended_us, files);
	else if (code == EXIT_USAGE || code == EXIT_DENIED)
		shared_files_save_rerun(job->id, job->ended_us, earlier);
	return code;
}

static int retry_with_upload(const struct command_line *line, struct client *c,
			     struct job_facts *job, struct job_rerun_request request)
{
	struct rerun_files files = {0};
	const bool rereads = option_is_set(line, "--reread");
	AUTO_UPLOAD_ORIGIN origin = {0};
	int code = file_options_read_origin(line, NULL, &origin);

	if (code != EXIT_OK)
		return code;
	if (origin.paths.len == 0 && !upload_origin_load(job->id, &origin))
		return fail(
			EXIT_USAGE,
			"you have no record here of what job %.8s uploaded; if it is yours, name "
			"the files with --upload PATH, or add --keep-files to use the stored ones",
			request.prefix);
	if (isatty(STDERR_FILENO))
		print_notice("running again with the files in %s", origin.directory);
	code = sweep_inputs_read_rerun(job->id, &origin, rereads, &files);
	if (code == EXIT_OK)
		code = upload_paths(c, origin.directory, buffer_bytes(&origin.paths), rereads,
				    &request.upload);
	if (code == EXIT_OK)
		code = send_and_record(c, job, &request, files);
	if (code == EXIT_OK)
		upload_origin_save(&origin, job->id);
	return code;
}

/* Without an upload, the job finds its files on the workers, as they are now. If `job` has succeeded,
 * it becomes its repetition. */
static int retry(const struct command_line *line, struct client *c, struct job_facts *job,
		 const struct rerun_limits *limits)
{
	struct rerun_files files = {0};
	struct job_rerun_request request = {
		.limits = *limits, .discards_checkpoint = option_is_set(line, DISCARD_CHECKPOINT)};
	const bool keeps_files = option_is_set(line, "--keep-files");
	const bool has_row_uploads = job_sources_have_row_uploads(job->id);
	const struct id_text id = id_text(job->id);

	id_format(job->id, request.prefix);
	if (keeps_files && option_is_set(line, "--upload"))
		return fail(EXIT_USAGE, "--keep-files cannot be combined with --upload");
	if (has_row_uploads && !keeps_files)
		return fail(EXIT_USAGE,
			    "each row of job %.8s has its own files, which a rerun cannot replace; "
			    "repeat `witan run`, with --resume if it had --results, or add "
			    "--keep-files to use the stored ones",
			    id.s);
	int code = job_sources_check_unchanged(job->id, !job->has_succeeded);

	if (code != EXIT_OK)
		return code;
	if (job->has_upload && !keeps_files)
		return retry_with_upload(line, c, job, request);
	code = sweep_inputs_read_rerun(job->id, NULL, false, &files);
	return code == EXIT_OK ? send_and_record(c, job, &request, files) : code;
}

static int wait_and_gather(struct command_context *ctx, const struct job_facts *job)
{
	const struct id_text id = id_text(job->id);
	const char *results = option_value(ctx->line, "--results");
	const int gathered =
		results ? gather_results(ctx->line, ctx->client, id.s, (struct gather_options){0})
			: EXIT_OK;

	if (gathered == EXIT_INTERRUPTED)
		gather_mention(ctx->line, job->id);
	prompt_release_interrupts(); /* the wait does not check for them */
	const int code =
		wait_for_jobs(ctx->client, (const char *[]){id.s}, 1, 0, ctx->format, false);

	if (!results && code == EXIT_OK && job->has_downloads)
		print_notice("`witan job fetch %.8s` downloads the results", id.s);
	if (code == EXIT_RUN_FAILED) /* as for every failed array */
		failed_elements_report(ctx->client, job->id, results, RESUME_NOT_ADVISED);
	return code == EXIT_OK && gathered != EXIT_OK ? EXIT_RUN_FAILED : code;
}

static int find_job(struct command_context *ctx, struct job_facts *out)
{
	const char *argument = ctx->line->arguments[0];
	const char *directory = option_value(ctx->line, "--results");
	struct id job = id_none;

	if (!argument && !directory)
		return fail(EXIT_USAGE,
			    "missing argument `ID`; `witan jobs --failed` lists the ids");
	int code = argument ? EXIT_OK : results_directory_find_job(directory, &job);

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	code = read_facts(ctx->client, argument ? argument : id_text(job).s, out);
	return code == EXIT_OK ? code : fail(code, "%s", ctx->client->error);
}

int job_rerun_run(struct command_context *ctx)
{
	struct job_facts job = {0};
	struct rerun_limits limits = {0};
	const char *results = option_value(ctx->line, "--results");
	int code = read_limits(ctx->line, &limits);

	if (code == EXIT_OK)
		code = find_job(ctx, &job);
	if (code == EXIT_OK)
		code = check_job(ctx->line, &job);
	if (code == EXIT_OK)
		code = gather_check_job(ctx->line, ctx->client, id_text(job.id).s);
	if (code == EXIT_OK && job.has_succeeded && results)
		code = results_directory_check(results, id_none,
					       option_value(ctx->line, "--results-by"));
	if (code == EXIT_OK)
		code = retry(ctx->line, ctx->client, &job, &limits);
	if (code == EXIT_OK && job.has_stdin)
		print_notice("the job reads the standard input that was stored with it; for other "
			     "input, submit it again");
	return code == EXIT_OK ? wait_and_gather(ctx, &job) : code;
}
