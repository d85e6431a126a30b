/* Compares a submission with its results directory, and records it there. */
#include "cli/job/sweep/sweep.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/job_detail.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/request.h"
#include "cli/job/sweep/results_table.h"
#include "cli/job/sweep/results_tree.h"
#include "cli/job/sweep/row_contents.h"
#include "cli/job/sweep/secrets_hash.h"
#include "cli/job/sweep/sweep_rows.h"
#include "cli/job/sweep/tree_option.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/spec/idempotency.h"

#define COLUMN_LIST_MAX 400u

static struct submit_request read_job(const struct sweep *sweep)
{
	struct submit_request job;

	must_ok(submit_request_decode(buffer_bytes(&sweep->submission->request), &job));
	return job;
}

/* --- Opening --- */

static int check_resumable(const struct sweep *sweep)
{
	const struct submission *submission = sweep->submission;
	uint64_t created_us;

	if (submission->method != RPC_SUBMIT)
		return fail(EXIT_USAGE, "--resume takes a command or a job file, not a service");
	if (option_is_set(sweep->line, "--pty"))
		return fail(EXIT_USAGE, "--resume cannot be combined with --pty");
	if (submission->has_explicit_key || !idempotency_key_time(submission->key, &created_us))
		return fail(EXIT_USAGE,
			    "--resume submits no row twice, and so takes no key; remove "
			    "--key, or `key` from the job file");
	return EXIT_OK;
}

struct column_list {
	char s[COLUMN_LIST_MAX];
};

static struct column_list list_columns(const struct columns *columns)
{
	struct column_list list = {""};

	for (uint32_t i = 0; i < columns->count; i++)
		text_append(list.s, sizeof(list.s), "%s%.*s", i > 0 ? ", " : "",
			    BYTES_ARG(columns->names[i]));
	if (columns->count == 0)
		text_append(list.s, sizeof(list.s), "none");
	text_sanitize(list.s, false);
	return list;
}

static void write_header(struct sweep *sweep)
{
	struct columns columns;

	sweep_read_columns(&sweep->submission->line_file, &columns);
	results_table_header(&columns, &sweep->header_line);
}

/* The directory's order of the columns stays. */
static int match_columns(struct sweep *sweep)
{
	AUTO_TABLE_INPUTS own = {0};
	AUTO_TABLE_INPUTS stored = {0};
	uint32_t order[COLUMNS_MAX];
	bool is_same_order = true;

	write_header(sweep);
	if (results_directory_is_empty(&sweep->directory) ||
	    !results_table_read_header(sweep->directory.header.line, &stored) ||
	    !results_table_read_header(buffer_bytes(&sweep->header_line), &own))
		return EXIT_OK;
	bool is_same_set = own.columns.count == stored.columns.count;

	for (uint32_t i = 0; is_same_set && i < stored.columns.count; i++) {
		order[i] = columns_find(&own.columns, stored.columns.names[i]);
		is_same_set = order[i] < own.columns.count;
		is_same_order = is_same_order && order[i] == i;
	}
	if (!is_same_set)
		return fail(
			EXIT_USAGE,
			"%s holds the results of other columns (%s, not %s), so --resume cannot "
			"match its rows; give %s a new directory",
			sweep->directory.label, list_columns(&stored.columns).s,
			list_columns(&own.columns).s,
			sweep->directory.is_tree ? "--to" : "--results");
	const int code = is_same_order ? EXIT_OK : sweep_reorder_columns(sweep->submission, order);

	write_header(sweep);
	return code;
}

int sweep_open(struct sweep *sweep, const struct command_line *line, struct submission *submission)
{
	*sweep = (struct sweep){.line = line,
				.submission = submission,
				.is_resumed = option_is_set(line, "--resume"),
				.directory.fd = -1,
				.header_line = BUFFER_INIT(SIZE_MAX),
				.replaced_numbers = BUFFER_INIT(SIZE_MAX)};
	int code = resume_read_choice(line, &sweep->earlier_rows);

	if (code != EXIT_OK || !sweep->is_resumed)
		return code;
	code = check_resumable(sweep);
	if (code == EXIT_OK)
		code = tree_check_submission(line, submission);
	if (code == EXIT_OK)
		code = results_directory_open_any(&sweep->directory,
						  option_value(line, "--results"),
						  option_value(line, "--results-by"));
	return code == EXIT_OK ? match_columns(sweep) : code;
}

/* Otherwise the key stays, in case the request is still on its way. */
static int find_unanswered_job(struct results_directory *d, struct client *c)
{
	struct submission_query query = {0};
	struct submit_response response;
	struct bytes body;

	memcpy(query.key, d->header.pending_key, sizeof(query.key));
	const int code =
		client_call(c, RPC_SUBMISSION, id_none, ARGUMENTS(submission_query_encode, &query),
			    SUBMIT_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return c->error_kind == RPC_ERROR_NOT_FOUND || c->error_kind == RPC_ERROR_CONFLICT
			       ? EXIT_OK
			       : fail(code, "%s", c->error);
	if (submit_response_decode(body, &response) != OK)
		return fail_bad_response();
	d->header.job = response.job;
	d->header.pending_key[0] = '\0';
	return results_directory_write_index(d, d->entries);
}

int sweep_find_earlier_run(struct sweep *sweep, struct client *c, enum earlier_run *out)
{
	struct results_header *header = &sweep->directory.header;
	AUTO_JOB_DETAIL detail = {0};
	int code = header->pending_key[0] ? find_unanswered_job(&sweep->directory, c) : EXIT_OK;

	*out = EARLIER_NONE;
	if (code != EXIT_OK || id_is_none(header->job))
		return code;
	code = job_detail_read(c, id_text(header->job).s, &detail);
	if (code != EXIT_OK)
		return c->error_kind == RPC_ERROR_NOT_FOUND ? EXIT_OK : fail(code, "%s", c->error);
	if (!job_detail_has_ended(&detail))
		*out = EARLIER_ACTIVE;
	else if (!results_directory_is_empty(&sweep->directory) ||
		 !header->has_exact_table) /* otherwise the user has emptied it */
		*out = EARLIER_ENDED;
	return EXIT_OK;
}

/* --- The plan --- */

struct plan_context {
	const struct results_directory *directory;
	struct id_map leaving_files; /* see results_tree_list_delivered() */
};

static bool has_contents(void *context, const struct results_entry *entry)
{
	const struct plan_context *c = context;

	return row_contents_exist(c->directory, entry) &&
	       !results_tree_relies_on(c->directory, entry, &c->leaving_files);
}

/* After a collision in a tree, two rows may take one file for their own. If one of them leaves with it,
 * the other has to run again. */
static int build_plan(struct sweep *sweep, struct sweep_request request)
{
	struct plan_context context = {.directory = &sweep->directory};

	request.earlier_rows = sweep->earlier_rows;
	request.has_contents = has_contents;
	request.context = &context;
	id_map_init(&context.leaving_files, SWEEP_ROWS_MAX);
	sweep_plan_fini(&sweep->plan);
	enum err err = sweep_plan_build(&request, &sweep->plan);

	if (err == OK &&
	    results_tree_list_delivered(&sweep->directory, buffer_bytes(&sweep->plan.set_aside),
					&context.leaving_files)) {
		sweep_plan_fini(&sweep->plan);
		err = sweep_plan_build(&request, &sweep->plan);
	}
	id_map_fini(&context.leaving_files);
	if (err != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	sweep->start.entries = buffer_bytes(&sweep->plan.entries);
	return EXIT_OK;
}

static int decide_plan(struct sweep *sweep, struct sweep_request request)
{
	int code = build_plan(sweep, request);

	if (code != EXIT_OK || sweep->plan.undecided_count == 0)
		return code;
	code = resume_ask(&sweep->plan, sweep->directory.label, &sweep->earlier_rows);
	return code == EXIT_OK ? build_plan(sweep, request) : code;
}

static int plan_rows(struct sweep *sweep, const struct job_array *range,
		     const struct sweep_inputs *files, const struct job_array *followed)
{
	const char *option = option_value(sweep->line, "--results-by");
	const char *named_by = option ? option : sweep->directory.header.named_by;
	struct sweep_rows rows;
	int code = sweep_rows_read(&rows, &sweep->submission->line_file, range, named_by);
	const struct sweep_request request = {
		.rows = rows.rows,
		.row_count = rows.count,
		.has_table = rows.columns.count > 0,
		.is_named = columns_find(&rows.columns, bytes_str(named_by)) < rows.columns.count,
		.lists_values = sweep->directory.is_tree,
		.coverage = files->coverage,
		.entries = sweep->directory.entries,
		.followed = followed};

	if (code == EXIT_OK) {
		sweep_rows_set_origins(&rows, sweep->start.origin.command, files);
		code = decide_plan(sweep, request);
	}
	if (code == EXIT_OK && sweep->is_resumed) {
		resume_report(&sweep->plan, &sweep->directory, request.entries.len == 0);
		if (sweep->plan.run_count > 0)
			code = sweep_rows_apply(&rows, &sweep->plan, sweep->submission);
	}
	sweep_rows_fini(&rows);
	return code;
}

/* A directory that the user has emptied starts over. */
static int read_directory(struct sweep *sweep)
{
	struct results_directory *d = &sweep->directory;
	const char *named_by = option_value(sweep->line, "--results-by");
	const int code = d->content.len > 0 ? results_directory_reload(d) : EXIT_OK;

	sweep->earlier_header = d->header;
	if (code != EXIT_OK || !results_directory_is_empty(d))
		return code == EXIT_OK ? match_columns(sweep) : code;
	d->entries = BYTES("");
	snprintf(d->header.named_by, sizeof(d->header.named_by), "%s", named_by ? named_by : "");
	return EXIT_OK;
}

static bool needs_file_times(struct bytes entries)
{
	struct results_entry entry;

	while (results_index_next(&entries, &entry))
		if (entry.origin.shared == 0 && entry.origin.file_times != 0)
			return true;
	return false;
}

/* Until a row has succeeded, a file that was missing may be an input that the user has yet to supply. */
static const uint64_t *known_outputs(const struct results_directory *d, uint64_t command)
{
	struct bytes entries = d->entries;
	struct results_entry entry;

	while (d->header.origin.command == command && results_index_next(&entries, &entry))
		if (entry.has_succeeded && entry.origin.command == command)
			return &d->header.origin.outputs;
	return NULL;
}

int sweep_make_plan(struct sweep *sweep, struct client *c, const struct job_array *followed)
{
	struct submission *submission = sweep->submission;
	struct sweep_inputs *files = &sweep->files;

	if (!option_is_set(sweep->line, "--results") || submission->method != RPC_SUBMIT)
		return EXIT_OK;
	int code = sweep->is_resumed ? read_directory(sweep) : EXIT_OK;
	const struct job_spec spec = read_job(sweep).spec;
	const struct job_array range =
		spec.array.step > 0 ? spec.array
				    : (struct job_array){.first = 1, .last = 1, .step = 1};

	sweep->start.origin.command = sweep_hash_command(&spec);
	sweep->start.settings = sweep_hash_settings(&spec);
	if (sweep->start.settings != sweep->directory.header.settings)
		followed = NULL;
	if (code == EXIT_OK && option_is_set(sweep->line, "--stdin"))
		code = sweep_inputs_add_stdin(sweep->line, c, &sweep->start.origin.command);
	if (code == EXIT_OK)
		code = sweep_inputs_read(
			sweep->line, submission, &spec, &range,
			needs_file_times(sweep->directory.entries),
			known_outputs(&sweep->directory, sweep->start.origin.command), files);
	sweep->start.secrets_key_id = sweep->directory.header.secrets_key_id;
	if (code == EXIT_OK)
		sweep->start.origin.secrets =
			secrets_hash(spec.exec_options.secrets, &sweep->start.secrets_key_id);
	files->secrets = sweep->start.origin.secrets;
	sweep->start.origin.shared = files->shared;
	sweep->start.origin.outputs = files->outputs;
	if (code == EXIT_OK && (sweep->is_resumed || files->own.len + files->named.len > 0))
		code = plan_rows(sweep, &range, files, followed);
	return code;
}

/* --- Recording --- */

static void begin_header(struct sweep *sweep)
{
	struct results_header *header = &sweep->directory.header;

	header->is_resumed = true;
	header->element_count = 0; /* every row has an entry */
	header->secrets_key_id = sweep->start.secrets_key_id;
	header->line = buffer_bytes(&sweep->header_line);
}

static int set_aside_outdated(struct sweep *sweep)
{
	struct bytes rest = buffer_bytes(&sweep->plan.set_aside);

	if (rest.len == 0)
		return EXIT_OK;
	int code = results_directory_write_tables(&sweep->directory, sweep->start.entries);

	for (struct results_entry entry; code == EXIT_OK && results_index_next(&rest, &entry);) {
		uint8_t encoded[sizeof(uint32_t)];
		uint32_t number = 0;

		code = results_tree_withdraw(&sweep->directory, &entry);
		if (code == EXIT_OK)
			code = results_directory_set_aside(&sweep->directory, entry.name, &number);
		put_u32(encoded, number);
		buffer_must_append(&sweep->replaced_numbers, bytes_of(encoded, sizeof(encoded)));
	}
	return code == EXIT_OK ? results_directory_sync(&sweep->directory) : code;
}

/* The index must be the earlier one again. */
static void put_back_outdated(struct sweep *sweep)
{
	struct results_entry entry;
	struct bytes rest = buffer_bytes(&sweep->plan.set_aside);

	if (rest.len == 0)
		return;
	for (size_t i = 0; i < sweep->replaced_numbers.len && results_index_next(&rest, &entry);
	     i += sizeof(uint32_t))
		results_directory_put_back(&sweep->directory, entry.name,
					   get_u32(sweep->replaced_numbers.data + i));
	(void)results_directory_write_tables(&sweep->directory, sweep->directory.entries);
	if (sweep->directory.is_tree)
		(void)results_tree_deliver(&sweep->directory, sweep->directory.entries);
}

/* A key that is still pending is used again, so that the cluster finds the job if it has it. */
int sweep_record_plan(struct sweep *sweep)
{
	struct results_header *header = &sweep->directory.header;
	struct submission *submission = sweep->submission;

	if (!sweep->is_resumed)
		return EXIT_OK;
	struct submit_request job = read_job(sweep);

	if (!header->pending_key[0]) {
		idempotency_key_random(header->pending_key);
		idempotency_key_drop_time(header->pending_key, NULL);
	}
	memcpy(job.key, header->pending_key, sizeof(job.key));
	memcpy(submission->key, header->pending_key, sizeof(submission->key));
	submission->has_explicit_key = submission->is_resumable = true;
	begin_header(sweep);
	header->job = id_none;
	header->origin = sweep->start.origin;
	header->settings = sweep->start.settings;
	int code = request_replace(&submission->request, &job);

	if (code == EXIT_OK)
		code = results_directory_check_tables(&sweep->directory, sweep->start.entries);
	if (code == EXIT_OK)
		code = results_directory_mark_outdated(&sweep->directory);
	if (code == EXIT_OK)
		code = set_aside_outdated(sweep);
	if (code == EXIT_OK)
		code = results_directory_write_index(&sweep->directory, sweep->start.entries);
	return code == EXIT_OK ? results_directory_clear_outdated(&sweep->directory) : code;
}

/* The key is taken if an earlier command's job has arrived since find_unanswered_job(). */
static void restore_index(struct sweep *sweep, struct client *c)
{
	struct results_directory *d = &sweep->directory;
	const bool is_key_taken =
		sweep->earlier_header.pending_key[0] && c->error_kind == RPC_ERROR_CONFLICT;

	d->header = sweep->earlier_header;
	if (is_key_taken)
		print_notice(
			"an interrupted command has submitted a job for %s; repeat this command to "
			"follow it",
			d->path);
	d->header.is_resumed = d->header.is_resumed || id_is_none(d->header.job);
	if (results_directory_write_index(d, d->entries) == EXIT_OK)
		put_back_outdated(sweep);
}

int sweep_record_submission(struct sweep *sweep, struct client *c, int code, struct id job)
{
	struct results_directory *d = &sweep->directory;

	if (code == EXIT_OK && sweep->files.shared != 0)
		shared_files_save(job, &sweep->files.shared_files);
	if (!sweep->is_resumed && code == EXIT_OK && option_is_set(sweep->line, "--results"))
		results_directory_record_job(option_value(sweep->line, "--results"), job,
					     option_value(sweep->line, "--results-by"),
					     &sweep->start);
	if (!sweep->is_resumed)
		return code;
	if (code != EXIT_OK) {
		if (!sweep->submission->may_be_accepted)
			restore_index(sweep, c);
		return code;
	}
	d->header.job = job;
	d->header.pending_key[0] = '\0';
	d->entries = sweep->start.entries;
	code = results_directory_save(d, d->entries);
	if (code != EXIT_OK)
		fail(code, "job %.8s is running; once the cause is fixed, repeat this command",
		     id_text(job).s);
	return code;
}

int sweep_finish_without_job(struct sweep *sweep)
{
	struct results_directory *d = &sweep->directory;

	begin_header(sweep);
	if (sweep->plan.set_aside.len > 0) /* gathering the job again would bring those rows back */
		d->header.job = id_none;
	int code = sweep->plan.set_aside.len > 0 ? results_directory_mark_outdated(d) : EXIT_OK;

	if (code == EXIT_OK)
		code = set_aside_outdated(sweep);
	if (code == EXIT_OK)
		code = results_directory_save(d, sweep->start.entries);
	if (code == EXIT_OK)
		code = results_directory_clear_outdated(d);
	return code == EXIT_OK ? results_tree_report(d) : code;
}

struct gather_options sweep_gather_options(struct sweep *sweep)
{
	return (struct gather_options){.directory = sweep->is_resumed ? &sweep->directory : NULL};
}

void sweep_fini(struct sweep *sweep)
{
	results_directory_close(&sweep->directory);
	sweep_plan_fini(&sweep->plan);
	sweep_inputs_fini(&sweep->files);
	buffer_fini(&sweep->header_line);
	buffer_fini(&sweep->replaced_numbers);
}
