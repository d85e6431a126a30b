/* Visits the elements in index order, beside the entries that the directory had, and builds its new
 * index. The results are confirmed only after that index is durable and has every element. */
#include "cli/job/gather.h"

#include <errno.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/job/download.h"
#include "cli/job/element_values.h"
#include "cli/job/follow.h"
#include "cli/job/results_directory.h"
#include "cli/job/results_table.h"
#include "core/base/bytes_ops.h"
#include "sched/api/column_reader.h"
#include "sched/api/job_columns.h"

#define REQUEST_TIMEOUT_MS 10000

/* A job's detail, which outlasts further requests. */
struct detail {
	struct buffer body;
	struct table table;
};

struct gatherer {
	struct client *c;
	struct id job;
	bool is_array;
	struct job_array range;
	struct buffer range_storage;

	struct results_directory directory;
	struct bytes earlier;  /* the directory's entries that have not been visited */
	struct buffer entries; /* the new ones */
	struct buffer header_line;
	struct element_names names;
	struct download_series downloads;

	uint32_t forgotten;  /* elements that left the history before they were stored */
	uint32_t incomplete; /* elements of which files or output are missing */
	uint32_t unsaved;    /* elements that saved no files, and lack nothing else */
	uint32_t succeeded;
	uint32_t lacking_path; /* of those, the ones that left no file for a --download path */
};

/* --- Reading jobs --- */

static void detail_fini(struct detail *detail)
{
	table_fini(&detail->table);
	buffer_fini(&detail->body);
}

#define AUTO_DETAIL __attribute__((cleanup(detail_fini))) struct detail

/* Leaves the message in the client's `error`. */
static int detail_read(struct client *c, const char *job, struct detail *out)
{
	struct bytes body;
	const int code = client_call(c, RPC_JOB, id_none, ARGUMENTS(job_request_encode, job),
				     REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return code;
	buffer_init(&out->body, body.len);
	buffer_must_append(&out->body, body);
	if (table_decode(buffer_bytes(&out->body), &out->table) != OK)
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return EXIT_OK;
}

static struct listing_cell detail_cell(const struct detail *detail, enum job_column column)
{
	return column_read(&detail->table, 0, &job_columns[column]);
}

static struct id detail_id(const struct detail *detail, enum job_column column)
{
	return column_read_id(&detail->table, 0, &job_columns[column]);
}

static int read_element(const struct gatherer *g, uint32_t index, struct detail *out)
{
	char name[JOB_REF_LEN + 2];

	snprintf(name, sizeof(name), g->is_array ? "%s.%u" : "%s", id_text(g->job).s, index);
	return detail_read(g->c, name, out);
}

static int read_job(struct gatherer *g, const char *job)
{
	AUTO_DETAIL detail = {0};
	const int code = detail_read(g->c, job, &detail);

	if (code != EXIT_OK)
		return fail(code, "%s", g->c->error);
	const struct bytes indexes = detail_cell(&detail, JOB_COLUMN_ARRAY_INDEXES).text;
	const struct listing_cell own_index = detail_cell(&detail, JOB_COLUMN_ARRAY_INDEX);
	const uint32_t index = own_index.kind == CELL_NIL ? 1 : (uint32_t)own_index.number;

	g->job = detail_id(&detail, JOB_COLUMN_ID);
	g->is_array = indexes.len > 0;
	g->range = (struct job_array){.first = index, .last = index, .step = 1};
	if (g->is_array && job_array_parse_list(indexes, &g->range_storage, &g->range))
		return fail_bad_response();
	return EXIT_OK;
}

/* --- Checking the options --- */

static int check_column(const struct columns *inputs, const char *named_by)
{
	AUTO_BUFFER list = BUFFER_INIT(SIZE_MAX);

	if (!named_by || columns_find(inputs, bytes_str(named_by)) < inputs->count)
		return EXIT_OK;
	if (inputs->count == 0)
		return fail(EXIT_USAGE, "--results-by needs the columns of --each-row, --each or "
					"--each-line; leave it out to use the index");
	for (uint32_t i = 0; i < inputs->count; i++) {
		buffer_must_append(&list, i > 0 ? BYTES(", ") : BYTES(""));
		buffer_must_append(&list, inputs->names[i]);
	}
	return fail(EXIT_USAGE, "--results-by: there is no column `%s`; the columns are %.*s",
		    named_by, BYTES_ARG(buffer_bytes(&list)));
}

int gather_check_options(const struct command_line *line)
{
	if (option_is_set(line, "--results-by") && !option_is_set(line, "--results"))
		return fail(EXIT_USAGE, "--results-by requires --results DIRECTORY");
	return EXIT_OK;
}

int gather_check_submission(const struct command_line *line, const struct submission *submission)
{
	const char *path = option_value(line, "--results");
	struct submit_request request;
	struct columns inputs = {0};

	if (!path)
		return gather_check_options(line);
	if (submission->method == RPC_SUBMIT &&
	    submit_request_decode(buffer_bytes(&submission->request), &request) == OK) {
		columns_read(request.spec.columns, &inputs);
		if (inputs.count == 0 && request.spec.lines.count > 0)
			inputs.names[inputs.count++] = BYTES("line");
	}
	const int code = check_column(&inputs, option_value(line, "--results-by"));

	/* With --key, it may turn out to be the job that the directory has. */
	if (code != EXIT_OK || submission->has_explicit_key)
		return code;
	return results_directory_check(path, id_none, NULL);
}

/* Any element that is still known has the names. */
static int check_job_column(const struct gatherer *g, const char *named_by)
{
	struct columns inputs;

	for (uint32_t i = g->range.first; named_by && i <= g->range.last;
	     i = job_array_next(&g->range, i)) {
		AUTO_DETAIL detail = {0};
		const int code = read_element(g, i, &detail);

		if (code != EXIT_OK && g->c->error_kind == RPC_ERROR_NOT_FOUND)
			continue;
		if (code != EXIT_OK)
			return fail(code, "%s", g->c->error);
		element_values_read(&detail.table, 0, &inputs);
		return check_column(&inputs, named_by);
	}
	return EXIT_OK;
}

static int check_job(struct gatherer *g, const struct command_line *line, const char *job)
{
	const char *named_by = option_value(line, "--results-by");
	int code = read_job(g, job);

	if (code == EXIT_OK)
		code = check_job_column(g, named_by);
	if (code == EXIT_OK)
		code = results_directory_check(option_value(line, "--results"), g->job, named_by);
	return code;
}

int gather_check_job(const struct command_line *line, struct client *c, const char *job)
{
	struct gatherer g = {.c = c};

	if (!option_is_set(line, "--results"))
		return gather_check_options(line);
	const int code = check_job(&g, line, job);

	buffer_fini(&g.range_storage);
	return code;
}

/* --- One element --- */

static int follow_into(struct gatherer *g, const struct follow_options *options, struct id worker,
		       const char *name, bool *is_complete)
{
	struct follow_result result;
	const int code = follow_job(g->c, options, &result);

	if (code == EXIT_INTERRUPTED)
		return code;
	if (code != EXIT_OK)
		return fail(code, "cannot read the output for %s/%s: %s", g->directory.path, name,
			    g->c->error);
	if (result.stdout_closed)
		return fail(EXIT_ERROR, "cannot write the output in %s/%s", g->directory.path,
			    name);
	if (result.output_cut)
		fail(EXIT_OK, "warning: the output in %s/%s has a gap; raise --max-output",
		     g->directory.path, name);
	if (result.worker_is_silent)
		(void)!id_map_add(&g->downloads.unreachable, worker, 0);
	*is_complete = !result.output_lost;
	return EXIT_OK;
}

/* The director has all of a short output. */
static bool output_needs_worker(const struct detail *detail)
{
	return detail_cell(detail, JOB_COLUMN_STEP_COUNT).number > 1 ||
	       detail_cell(detail, JOB_COLUMN_STDOUT_BYTES).number > OUTPUT_TAIL_MAX ||
	       detail_cell(detail, JOB_COLUMN_STDERR_BYTES).number > OUTPUT_TAIL_MAX;
}

/* Waits for an unreachable worker once, and not for each of its elements. */
static int store_output(struct gatherer *g, const struct detail *detail, const char *name,
			bool *is_complete)
{
	static const char *const streams[STREAM_COUNT] = {"stdout", "stderr"};
	struct follow_options options = {.job = detail_id(detail, JOB_COLUMN_ID),
					 .quiet = true,
					 .step = "",
					 .interrupted = g->c->interrupted};
	const struct id worker = detail_id(detail, JOB_COLUMN_WORKER_ID);
	int code = EXIT_OK;

	if (id_map_find(&g->downloads.unreachable, worker) != ID_MAP_NONE &&
	    output_needs_worker(detail))
		return EXIT_OK;
	for (uint32_t i = 0; i < STREAM_COUNT && code == EXIT_OK; i++)
		code = results_directory_create_output(&g->directory, name, streams[i],
						       &options.files[i]);
	if (code == EXIT_OK)
		code = follow_into(g, &options, worker, name, is_complete);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (options.files[i] && fclose(options.files[i]) != 0 && code == EXIT_OK)
			code = fail(EXIT_ERROR, "cannot write %s/%s/%s: %s", g->directory.path,
				    name, streams[i], strerror(errno));
	return code;
}

/* What is missing of one element is counted. Only a failure that would repeat is returned. */
static int store_element(struct gatherer *g, const struct detail *detail,
			 struct results_entry *entry)
{
	char path[PATH_MAX + ELEMENT_NAME_MAX];
	struct element_download download = {
		.series = &g->downloads,
		.job = detail_id(detail, JOB_COLUMN_ID),
		.directory = path,
		.has_succeeded = detail_cell(detail, JOB_COLUMN_SUCCEEDED).number};
	bool has_output = false;

	snprintf(path, sizeof(path), "%s/%s", g->directory.path, entry->name);
	entry->stored_attempt = 0;
	int code = results_directory_add(&g->directory, entry->name);

	if (code != EXIT_OK)
		return code;
	const int files_code = download_element(&download);

	if (files_code == EXIT_INTERRUPTED || files_code == EXIT_DENIED ||
	    (files_code != EXIT_OK && g->c->fd < 0))
		return files_code;
	code = store_output(g, detail, entry->name, &has_output);
	if (code != EXIT_OK)
		return code;
	entry->lacks_path = download.lacks_path;
	if (files_code == EXIT_OK && has_output)
		entry->stored_attempt = (uint32_t)detail_cell(detail, JOB_COLUMN_ATTEMPT).number;
	else if (download.is_complete && has_output)
		g->unsaved++;
	else if (g->incomplete++ == 0)
		fail(EXIT_OK, "%s is incomplete", path);
	return EXIT_OK;
}

static void choose_name(struct gatherer *g, const struct columns *inputs,
			struct results_entry *entry)
{
	const char *named_by = g->directory.header.named_by;
	const uint32_t column = columns_find(inputs, bytes_str(named_by));

	if (named_by[0] && column < inputs->count)
		element_names_choose(&g->names, inputs->values[column], entry->index, entry->name);
	else
		snprintf(entry->name, sizeof(entry->name), "%u", entry->index);
}

/* The array ended before this element could run again, and its output cannot be followed. */
static bool is_held_back(const struct gatherer *g, const struct detail *detail)
{
	return g->is_array && bytes_equal(detail_cell(detail, JOB_COLUMN_STATE).text,
					  bytes_str(job_state_name(JOB_STOPPED)));
}

/* Sets the entry's line, which then borrows from `line`, even if it fails. */
static int update_entry(struct gatherer *g, const struct detail *detail,
			struct results_entry *entry, struct buffer *line)
{
	const uint64_t attempt = detail_cell(detail, JOB_COLUMN_ATTEMPT).number;
	struct columns inputs;

	element_values_read(&detail->table, 0, &inputs);
	if (g->directory.header.line.len == 0) {
		results_table_header(&inputs, &g->header_line);
		g->directory.header.line = buffer_bytes(&g->header_line);
	}
	if (!entry->name[0])
		choose_name(g, &inputs, entry);
	results_table_row(&detail->table, entry->index, attempt > 0 ? entry->name : "", &inputs,
			  line);
	entry->line = buffer_bytes(line);
	g->succeeded += detail_cell(detail, JOB_COLUMN_SUCCEEDED).number != 0;
	if (attempt == 0 ||
	    (attempt == entry->stored_attempt && results_directory_has(&g->directory, entry->name)))
		return EXIT_OK;
	if (!is_held_back(g, detail))
		return store_element(g, detail, entry);
	if (g->incomplete++ == 0)
		fail(EXIT_OK, "element %u waits to run again, so %s/%s is not updated",
		     entry->index, g->directory.path, entry->name);
	return EXIT_OK;
}

/* An entry without a line is new. */
static struct results_entry take_earlier(struct gatherer *g, uint32_t index)
{
	struct bytes rest = g->earlier;
	struct results_entry entry;

	if (!results_index_next(&rest, &entry) || entry.index != index)
		return (struct results_entry){.index = index};
	g->earlier = rest;
	return entry;
}

/* An element that never ran has a line, but no directory. */
static bool is_stored(const struct gatherer *g, const struct results_entry *entry)
{
	return entry->line.len > 0 &&
	       (entry->stored_attempt > 0 || !results_directory_has(&g->directory, entry->name));
}

static int gather_element(struct gatherer *g, uint32_t index)
{
	AUTO_DETAIL detail = {0};
	AUTO_BUFFER line = BUFFER_INIT(SIZE_MAX);
	int code = read_element(g, index, &detail);
	const bool is_forgotten = code != EXIT_OK && g->c->error_kind == RPC_ERROR_NOT_FOUND;

	if (code != EXIT_OK && !is_forgotten)
		return code == EXIT_INTERRUPTED ? code : fail(code, "%s", g->c->error);
	struct results_entry entry = take_earlier(g, index);

	code = is_forgotten ? EXIT_OK : update_entry(g, &detail, &entry, &line);
	if (is_forgotten && !is_stored(g, &entry))
		g->forgotten++;
	g->lacking_path += !is_forgotten && entry.lacks_path;
	if (entry.line.len > 0 && results_index_add_entry(&g->entries, &entry) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	return code;
}

/* --- The whole job --- */

static void reserve_names(struct gatherer *g)
{
	struct results_entry entry;

	(void)element_names_reserve(&g->names, RESULTS_TABLE);
	for (struct bytes rest = g->earlier; results_index_next(&rest, &entry);)
		(void)element_names_reserve(&g->names, entry.name);
}

/* Saves what it has, even after a failure. */
static int gather_elements(struct gatherer *g)
{
	int code = EXIT_OK;

	g->earlier = g->directory.entries;
	reserve_names(g);
	for (uint32_t i = g->range.first; code == EXIT_OK && i <= g->range.last;
	     i = job_array_next(&g->range, i))
		code = client_is_interrupted(g->c) ? EXIT_INTERRUPTED : gather_element(g, i);
	if (buffer_append(&g->entries, g->earlier) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	const int saved = results_directory_save(&g->directory, buffer_bytes(&g->entries));

	return code == EXIT_OK ? saved : code;
}

static int report_gaps(const struct gatherer *g)
{
	const uint32_t total = job_array_count(&g->range);
	int code = EXIT_OK;

	if (g->forgotten > 0)
		code = fail(EXIT_ERROR,
			    "%u of %u elements are missing or incomplete in %s: they have left the "
			    "job history",
			    g->forgotten, total, g->directory.path);
	if (g->incomplete > 0)
		code = fail(EXIT_ERROR,
			    "files or output of %u of %u elements are missing; if their worker is "
			    "down, run `witan job fetch %.8s --results %s` once it is back",
			    g->incomplete, total, id_text(g->job).s, g->directory.path);
	if (g->unsaved > 0)
		code = fail(EXIT_ERROR,
			    "%u of %u elements could not save their files; `witan job rerun %.8s "
			    "--results %s` runs them again",
			    g->unsaved, total, id_text(g->job).s, g->directory.path);
	/* As in a merged download, a path that no element has is an error. */
	if (g->lacking_path > 0 && g->lacking_path == g->succeeded)
		code = fail(EXIT_ERROR, "no element left a file for every --download path");
	else if (g->lacking_path > 0)
		fail(EXIT_OK, "warning: %u of %u elements left no file for a --download path",
		     g->lacking_path, total);
	return code;
}

static int gather(struct gatherer *g, const struct command_line *line)
{
	int code = results_directory_open(&g->directory, option_value(line, "--results"), g->job,
					  option_value(line, "--results-by"));

	if (code == EXIT_OK)
		code = gather_elements(g);
	if (code == EXIT_OK && g->forgotten == 0 && g->incomplete == 0)
		download_series_confirm(&g->downloads);
	if (code == EXIT_OK)
		code = report_gaps(g);
	if (code == EXIT_OK && isatty(STDERR_FILENO))
		fail(EXIT_OK, "the results are listed in %s/" RESULTS_TABLE, g->directory.path);
	results_directory_close(&g->directory);
	return code;
}

void gather_mention(const struct command_line *line, struct id job)
{
	const char *directory = option_value(line, "--results");
	const char *named_by = option_value(line, "--results-by");

	if (directory)
		fail(EXIT_OK,
		     "once the job has ended, `witan job fetch %.8s --results %s%s%s` gathers its "
		     "results",
		     id_text(job).s, directory, named_by ? " --results-by " : "",
		     named_by ? named_by : "");
}

int gather_results(const struct command_line *line, struct client *c, const char *job)
{
	struct gatherer g = {.c = c,
			     .entries = BUFFER_INIT(RESULTS_INDEX_MAX),
			     .header_line = BUFFER_INIT(SIZE_MAX)};

	element_names_init(&g.names);
	c->interrupted = prompt_catch_interrupts();
	int code = check_job(&g, line, job);

	if (code == EXIT_OK)
		code = download_series_begin(&g.downloads, c, g.job);
	if (code == EXIT_OK)
		code = gather(&g, line);
	c->interrupted = NULL;
	download_series_fini(&g.downloads);
	element_names_fini(&g.names);
	buffer_fini(&g.header_line);
	buffer_fini(&g.entries);
	buffer_fini(&g.range_storage);
	return code;
}
