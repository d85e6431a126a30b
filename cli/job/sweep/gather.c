/* Gathers each element when it ends.
 *
 * While the job runs, a round reads its counts, and then visits the elements that have started until
 * it has found as many ended ones. Once the job has ended, a last round visits them all, because any
 * may have run again or be unreachable no longer.
 *
 * An element is confirmed only after its files and its entry in the index are durable. The director
 * is told how far that has come, so that an array whose results fill the quota waits for it. */
#include "cli/job/sweep/gather.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/base/shell_word.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/client/pipeline.h"
#include "cli/job/follow/array_follow.h"
#include "cli/job/follow/live_progress.h"
#include "cli/job/sweep/element_store.h"
#include "cli/job/sweep/element_values.h"
#include "cli/job/sweep/results_table.h"
#include "cli/job/sweep/row_contents.h"
#include "cli/job/sweep/shared_files.h"
#include "core/base/backoff.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/api/jobs.h"

#define REQUEST_TIMEOUT_MS 10000
/* Between rounds. It doubles while no element ends. */
#define PAUSE_MIN_MS 50u
#define PAUSE_MAX_MS 1000u
/* A save syncs the new files and rewrites the table, so it waits this many times as long as the
 * last one took. */
#define SAVE_SPACING 4

struct element {
	struct results_entry entry; /* its line is empty until it has a row */
	struct result_lines lines;  /* unless the entry borrows them from the directory */
	struct buffer contents;     /* likewise */
	enum results_gap gap;
	bool has_ended, has_succeeded, is_cancelled;
	bool is_stale; /* it has been seen waiting or running since its entry was made */
	bool needs_confirmation;
};

struct gatherer {
	struct client *c;
	struct job_elements job;
	struct gather_output *output; /* may be NULL */
	bool is_catching_up;
	struct shared_files shared_files; /* of the job, with its reruns */
	struct results_directory *directory;
	struct buffer header_line;
	struct table_inputs input_names; /* read from the header, once there is one */
	bool has_input_names;
	struct element_names names;
	struct element_store store;

	/* By position in the array, as far as rounds have come. */
	struct element *elements;
	uint32_t count, capacity;
	struct bytes unvisited; /* the directory's entries beyond those */
	uint32_t ended_count;
	uint32_t first_open; /* all before it have ended */
	uint32_t printed_count;
	uint32_t awaited_end; /* as last announced, or 0 */
	bool is_last_round, is_cancelled;

	bool needs_save;
	int64_t next_save_ms;
};

/* The details of some elements, or of the job. */
struct batch {
	struct gatherer *g;
	uint32_t count;
	uint32_t positions[PREFETCH_MAX];
	struct job_detail details[PREFETCH_MAX]; /* empty if the director has forgotten one */
	int code;
};

/* Unlike client_call(), this waits for a director for as long as it takes. */
static int run_pipeline(struct gatherer *g, const struct pipeline *pipeline)
{
	const int code = pipeline_run(pipeline, g->c);

	failover_end(g->c);
	return code == EXIT_OK || code == EXIT_INTERRUPTED ? code : fail(code, "%s", g->c->error);
}

/* --- Saving and confirming --- */

struct confirmations {
	const struct gatherer *g;
	uint32_t *positions;
	uint32_t count, capacity;
};

static enum err encode_confirmation(void *context, uint32_t item, struct buffer *arguments)
{
	const struct confirmations *list = context;
	const struct results_entry *entry = &list->g->elements[list->positions[item]].entry;
	struct results_release_request request = {.receipt = entry->receipt};

	snprintf(request.prefix, sizeof(request.prefix), "%.*s", (int)JOB_REF_LEN,
		 job_elements_reference(&list->g->job, entry->index).s);
	return results_release_request_encode(&request, arguments);
}

/* An element that has run again or left the history needs none. */
static bool ignore_response(void *context, uint32_t item, const struct rpc_response *response)
{
	(void)context;
	(void)item;
	(void)response;
	return true;
}

static int confirm_elements(struct gatherer *g)
{
	struct confirmations list = {.g = g};

	for (uint32_t i = 0; i < g->count; i++) {
		if (!g->elements[i].needs_confirmation)
			continue;
		g->elements[i].needs_confirmation = false;
		GROW(list.positions, list.capacity, list.count + 1, 64);
		list.positions[list.count++] = i;
	}
	const int code = run_pipeline(g, &(struct pipeline){.method = RPC_RESULTS_CONFIRM,
							    .item_count = list.count,
							    .context = &list,
							    .encode = encode_confirmation,
							    .handle = ignore_response});

	free(list.positions);
	return code;
}

/* The directory may also have the entries of earlier jobs. */
static enum err merge_entries(const struct gatherer *g, struct buffer *out)
{
	struct bytes rest = g->directory->entries;
	struct results_entry earlier;
	bool has_earlier = results_index_next(&rest, &earlier);
	enum err err = OK;

	for (uint32_t i = 0; i < g->count && err == OK; i++) {
		const struct results_entry *entry = &g->elements[i].entry;

		while (err == OK && has_earlier && earlier.index <= entry->index) {
			if (earlier.index < entry->index)
				err = results_index_add_entry(out, &earlier);
			has_earlier = results_index_next(&rest, &earlier);
		}
		if (err == OK && entry->name[0])
			err = results_index_add_entry(out, entry);
	}
	if (err == OK && has_earlier)
		err = results_index_add_entry(out, &earlier);
	return err == OK ? buffer_append(out, rest) : err;
}

static int save(struct gatherer *g)
{
	AUTO_BUFFER entries = BUFFER_INIT(RESULTS_INDEX_MAX);
	const int64_t started_ms = monotonic_ms();

	if (merge_entries(g, &entries) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	const int code = results_directory_save(g->directory, buffer_bytes(&entries));

	g->needs_save = false;
	g->next_save_ms = monotonic_ms() + SAVE_SPACING * (monotonic_ms() - started_ms);
	return code;
}

/* The last round leaves its elements to one confirmation of the whole job. */
static int save_if_due(struct gatherer *g)
{
	if (!g->needs_save || g->is_last_round || monotonic_ms() < g->next_save_ms)
		return EXIT_OK;
	const int code = save(g);

	return code == EXIT_OK ? confirm_elements(g) : code;
}

/* --- One element --- */

static void add_element(struct gatherer *g)
{
	const uint32_t index =
		g->count == 0
			? g->job.range.first
			: job_array_next(&g->job.range, g->elements[g->count - 1].entry.index);
	struct element element = {.entry.index = index, .contents = BUFFER_INIT(RESULTS_INDEX_MAX)};
	struct results_entry entry;

	for (struct bytes rest = g->unvisited;
	     results_index_next(&rest, &entry) && entry.index <= index;) {
		g->unvisited = rest;
		if (entry.index == index)
			element.entry = entry;
	}
	result_lines_init(&element.lines);
	GROW(g->elements, g->capacity, g->count + 1, 64);
	g->elements[g->count++] = element;
}

/* Elements are first visited in index order, so names do not depend on the order of their ends. */
static void choose_name(struct gatherer *g, const struct job_detail *detail,
			struct results_entry *entry)
{
	const char *named_by = g->directory->header.named_by;
	struct columns inputs;

	element_values_read(&detail->table, 0, &inputs);
	const uint32_t column = columns_find(&inputs, bytes_str(named_by));
	const bool has_value = named_by[0] && column < inputs.count;

	element_names_choose_by(&g->names, has_value, has_value ? inputs.values[column] : BYTES(""),
				entry->index, entry->name);
}

static uint64_t attempt_of(const struct job_detail *detail)
{
	return job_detail_cell(detail, JOB_COLUMN_ATTEMPT).number;
}

/* Gives `inputs` the names that the tables have for them. */
static void name_inputs(struct gatherer *g, struct columns *inputs)
{
	struct results_header *header = &g->directory->header;

	if (header->line.len == 0) {
		results_table_header(inputs, &g->header_line);
		header->line = buffer_bytes(&g->header_line);
	}
	if (!g->has_input_names)
		g->has_input_names = results_table_read_header(header->line, &g->input_names);
	for (uint32_t i = 0; i < inputs->count && i < g->input_names.columns.count; i++)
		inputs->names[i] = g->input_names.columns.names[i];
}

static void record_origin(const struct gatherer *g, const struct job_detail *detail,
			  struct results_entry *entry)
{
	const struct result_origin *origin = &g->directory->header.origin;
	const uint64_t rerun_shared = shared_files_of_rerun(
		&g->shared_files, job_detail_cell(detail, JOB_COLUMN_ASSIGNED).number);

	entry->origin.command = origin->command;
	entry->origin.secrets = origin->secrets;
	entry->origin.shared = rerun_shared != 0 ? rerun_shared : origin->shared;
	if (entry->origin.file_times == 0) /* otherwise the row has files of its own */
		entry->origin.file_times = origin->file_times;
}

static void write_row(struct gatherer *g, const struct job_detail *detail, struct element *element)
{
	struct results_entry *entry = &element->entry;
	struct columns inputs;

	element_values_read(&detail->table, 0, &inputs);
	name_inputs(g, &inputs);
	entry->has_succeeded = element->has_succeeded =
		job_detail_cell(detail, JOB_COLUMN_SUCCEEDED).number;
	entry->values = results_values_hash(inputs.values, inputs.count);
	entry->is_forgotten = false;
	results_table_row(&detail->table, entry, &inputs, element->gap, &element->lines);
	entry->line = buffer_bytes(&element->lines.csv);
	entry->exact_line = buffer_bytes(&element->lines.json);
	element->is_cancelled = job_detail_state(&detail->table) == JOB_CANCELLED;
	g->needs_save = true;
}

static void mark_ended(struct gatherer *g, struct element *element)
{
	g->ended_count += !element->has_ended;
	element->has_ended = true;
}

static bool needs_no_repair(const struct gatherer *g, const struct results_entry *entry)
{
	return g->is_catching_up || row_contents_exist(g->directory, entry);
}

/* An element that never ran has a row, but no directory. */
static bool is_stored(const struct gatherer *g, const struct element *element)
{
	const struct results_entry *entry = &element->entry;

	if (entry->line.len == 0 || element->is_stale)
		return false;
	return entry->stored_attempt > 0 ? needs_no_repair(g, entry)
					 : !results_directory_has(g->directory, entry->name);
}

static void forget_element(struct gatherer *g, struct element *element)
{
	struct results_entry *entry = &element->entry;

	element->gap = is_stored(g, element) ? results_gap_of_stored(entry) : GAP_FORGOTTEN;
	mark_ended(g, element);
	if (entry->line.len > 0 || entry->is_forgotten)
		return;
	if (!entry->name[0])
		element_names_choose_by(&g->names, g->directory->header.named_by[0] != '\0',
					BYTES(""), entry->index, entry->name);
	entry->is_forgotten = true;
	g->needs_save = true;
}

/* Returns whether its files and output have to be copied. */
static bool visit_element(struct gatherer *g, const struct job_detail *detail,
			  struct element *element)
{
	struct results_entry *entry = &element->entry;

	if (detail->body.len == 0) {
		forget_element(g, element);
		return false;
	}
	if (!entry->name[0])
		choose_name(g, detail, entry);
	const bool has_ended = job_detail_has_ended(detail);
	const uint64_t attempt = attempt_of(detail);

	element->is_stale = !has_ended;
	if (!has_ended && !g->is_last_round)
		return false;
	const bool is_current =
		attempt == 0 || (attempt == entry->stored_attempt && needs_no_repair(g, entry));

	if (has_ended && !is_current)
		return true;
	if (attempt == 0)
		entry->lacks_path = job_detail_cell(detail, JOB_COLUMN_DOWNLOAD).text.len > 0;
	element->gap = is_current ? results_gap_of_stored(entry) : GAP_HELD_BACK;
	if (!element->has_ended) /* an earlier command may not have got that far */
		element->needs_confirmation = is_current && entry->receipt != 0;
	/* A save would bring back to the tables what an interrupted --resume has taken out. */
	const bool skips_save =
		g->is_catching_up && is_current && entry->line.len > 0 && !g->needs_save;

	if (entry->line.len == 0)
		record_origin(g, detail, entry);
	write_row(g, detail, element);
	g->needs_save = !skips_save;
	mark_ended(g, element);
	return false;
}

/* --- A batch --- */

static enum err encode_detail_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct batch *batch = context;
	const struct gatherer *g = batch->g;
	const uint32_t index = g->elements[batch->positions[item]].entry.index;

	return job_request_encode(job_elements_reference(&g->job, index).s, arguments);
}

static bool handle_detail(void *context, uint32_t item, const struct rpc_response *response)
{
	struct batch *batch = context;

	if (batch->code != EXIT_OK || response->kind == RPC_ERROR_NOT_FOUND)
		return true;
	if (response->code != EXIT_OK)
		batch->code = fail(response->code, "%.*s", BYTES_ARG(response->error));
	else if (job_detail_decode(response->body, &batch->details[item]) != OK)
		batch->code = fail_bad_response();
	return true;
}

static int read_details(struct batch *batch,
			enum err (*encode)(void *context, uint32_t item, struct buffer *arguments))
{
	const int code = run_pipeline(batch->g, &(struct pipeline){.method = RPC_JOB,
								   .item_count = batch->count,
								   .context = batch,
								   .encode = encode,
								   .handle = handle_detail});

	return code == EXIT_OK ? batch->code : code;
}

static void batch_fini(struct batch *batch)
{
	for (uint32_t i = 0; i < batch->count; i++)
		job_detail_fini(&batch->details[i]);
}

#define AUTO_BATCH __attribute__((cleanup(batch_fini))) struct batch

static int visit_batch(struct gatherer *g, struct batch *batch)
{
	struct element_copy copies[PREFETCH_MAX];
	struct element *copied[PREFETCH_MAX];
	uint32_t count = 0;
	int code = read_details(batch, encode_detail_request);

	for (uint32_t i = 0; code == EXIT_OK && i < batch->count; i++) {
		struct element *element = &g->elements[batch->positions[i]];

		if (!visit_element(g, &batch->details[i], element))
			continue;
		element->gap = GAP_COUNT; /* until the store has come to it */
		copied[count] = element;
		copies[count++] = (struct element_copy){.detail = &batch->details[i],
							.entry = &element->entry,
							.contents = &element->contents,
							.gap = &element->gap};
	}
	if (code == EXIT_OK)
		code = element_store_copy(&g->store, copies, count);
	for (uint32_t i = 0; i < count && copied[i]->gap != GAP_COUNT; i++) {
		copied[i]->needs_confirmation = copied[i]->entry.receipt != 0;
		record_origin(g, copies[i].detail, &copied[i]->entry);
		write_row(g, copies[i].detail, copied[i]);
		mark_ended(g, copied[i]);
	}
	return code;
}

static int print_entry(const struct element_store *store, const struct results_entry *entry,
		       struct gather_output *output)
{
	const struct client *c = store->downloads.c;

	if (client_is_interrupted(c))
		return EXIT_INTERRUPTED;
	if (element_store_print(store, entry, &output->is_incomplete))
		return EXIT_OK;
	output->is_closed = !client_is_interrupted(c);
	return EXIT_INTERRUPTED;
}

static int print_others_up_to(const struct element_store *store, uint32_t index,
			      struct gather_output *output)
{
	struct results_entry entry;
	int code = EXIT_OK;

	for (struct bytes rest = output->other_entries;
	     code == EXIT_OK && results_index_next(&rest, &entry) && entry.index <= index;) {
		output->other_entries = rest;
		entry.stderr_name = 0;
		code = print_entry(store, &entry, output);
	}
	return code;
}

void gather_print_entries(struct results_directory *directory, struct client *c,
			  struct gather_output *output)
{
	const struct element_store store = {.directory = directory, .downloads.c = c};

	(void)print_others_up_to(&store, UINT32_MAX, output);
}

/* Up to the position `end`. The last round may still get an unreachable element's output. */
static int print_output(struct gatherer *g, uint32_t end)
{
	int code = EXIT_OK;

	for (; g->output && code == EXIT_OK && g->printed_count < end; g->printed_count++) {
		const struct element *element = &g->elements[g->printed_count];

		if (!element->has_ended || (element->gap == GAP_UNREACHABLE && !g->is_last_round))
			break;
		code = print_others_up_to(&g->store, element->entry.index, g->output);
		if (code == EXIT_OK)
			code = print_entry(&g->store, &element->entry, g->output);
	}
	return code;
}

/* --- Rounds --- */

struct job_counts {
	bool has_ended, has_downloads;
	uint32_t started; /* the first so many elements have started, or never will */
	uint32_t ended;
};

static enum err encode_job_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct batch *batch = context;

	(void)item;
	return job_request_encode(id_text(batch->g->job.job).s, arguments);
}

/* In case no element is left to name them. */
static void read_column_names(struct gatherer *g, const struct job_detail *job)
{
	struct listing_cell list = job_detail_cell(job, JOB_COLUMN_COLUMNS), name;
	struct columns inputs = {0};

	while (inputs.count < COLUMNS_MAX && listing_list_next(&list, &name))
		inputs.names[inputs.count++] = name.text;
	if (inputs.count > 0)
		name_inputs(g, &inputs);
}

static int read_counts(struct gatherer *g, struct job_counts *out)
{
	AUTO_BATCH batch = {.g = g, .count = 1};
	const struct job_detail *job = &batch.details[0];
	const struct job_array *range = &g->job.range;
	const int code = read_details(&batch, encode_job_request);

	if (code != EXIT_OK)
		return code;
	if (job->body.len == 0)
		return fail(EXIT_ERROR, "job %.8s has left the job history", id_text(g->job.job).s);
	const struct listing_cell next = job_detail_cell(job, JOB_COLUMN_ARRAY_NEXT);

	g->is_cancelled = job_detail_state(&job->table) == JOB_CANCELLED;
	if (g->directory->header.line.len == 0)
		read_column_names(g, job);
	*out = (struct job_counts){
		.has_ended = job_detail_has_ended(job),
		.has_downloads = job_detail_cell(job, JOB_COLUMN_DOWNLOAD).text.len > 0,
		.started = job_array_count(range),
		.ended = (uint32_t)(job_detail_cell(job, JOB_COLUMN_ARRAY_SUCCEEDED).number +
				    job_detail_cell(job, JOB_COLUMN_ARRAY_FAILED).number)};
	if (next.number <= range->last)
		out->started = job_array_position(range, (uint32_t)next.number);
	return EXIT_OK;
}

/* After a retry, any element that has ended may be running. */
static void forget_ends(struct gatherer *g)
{
	for (uint32_t i = 0; i < g->count; i++)
		g->elements[i].has_ended = false;
	g->ended_count = g->first_open = 0;
}

/* Every round and batch repeats this, because it expires and a new director does not know it. An old
 * director refuses it. */
static void announce(struct gatherer *g, uint32_t awaited_end)
{
	struct results_request request = {.confirms = true, .awaited_end = awaited_end};

	g->awaited_end = awaited_end;
	id_format(g->job.job, request.prefix);
	(void)!client_try(g->c, RPC_JOB_RESULTS, id_none,
			  ARGUMENTS(results_request_encode, &request), REQUEST_TIMEOUT_MS, NULL);
}

/* Stops once it knows of `counts.ended` ended elements, or has visited those that have started. */
static int run_round(struct gatherer *g, struct job_counts counts)
{
	int code = EXIT_OK;

	id_map_fini(&g->store.downloads.unreachable);
	id_map_init(&g->store.downloads.unreachable, WORKER_TABLE_MAX);
	while (g->first_open < g->count && g->elements[g->first_open].has_ended)
		g->first_open++;
	uint32_t position = g->is_last_round ? 0 : g->first_open;

	while (code == EXIT_OK && position < counts.started && g->ended_count < counts.ended) {
		AUTO_BATCH batch = {.g = g};

		for (; position < counts.started && batch.count < PREFETCH_MAX; position++) {
			if (position == g->count)
				add_element(g);
			if (g->is_last_round || !g->elements[position].has_ended)
				batch.positions[batch.count++] = position;
		}
		code = visit_batch(g, &batch);
		if (code == EXIT_OK)
			code = save_if_due(g);
		if (code == EXIT_OK)
			code = print_output(g, g->is_last_round ? position : g->count);
		if (code == EXIT_OK && g->awaited_end != 0 && !g->is_last_round)
			announce(g, g->awaited_end);
	}
	return code;
}

/* Returns early if the job ends. Any failure shows again in the next round. */
static void pause_for(struct gatherer *g, uint32_t pause_ms)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_UNTIL_ENDED, .wait_ms = pause_ms};

	id_format(g->job.job, request.prefix);
	if (client_try(g->c, RPC_JOB_WAIT, id_none, ARGUMENTS(job_wait_request_encode, &request),
		       REQUEST_TIMEOUT_MS, NULL) != EXIT_OK)
		retry_pause(RETRY_REQUEST);
}

static int follow_to_end(struct gatherer *g)
{
	struct job_counts counts = {0};
	uint32_t pause_ms = 0;
	uint32_t handled = 0; /* so many ended elements have been confirmed, or cannot be */
	int code = read_counts(g, &counts);
	const bool announces = g->job.is_array && counts.has_downloads && !counts.has_ended;

	while (code == EXIT_OK && !counts.has_ended) {
		if (counts.ended < g->ended_count) {
			forget_ends(g);
			handled = 0;
		}
		const uint32_t ended_before = g->ended_count;

		if (announces)
			announce(g, handled + 1);
		code = run_round(g, counts);
		if (code == EXIT_OK)
			code = save_if_due(g);
		if (code != EXIT_OK)
			break;
		if (!g->needs_save)
			handled = counts.ended;
		pause_ms = backoff_next(g->ended_count > ended_before ? 0 : pause_ms, PAUSE_MIN_MS,
					PAUSE_MAX_MS);
		pause_for(g, pause_ms);
		code = read_counts(g, &counts);
	}
	/* After an interrupt, the array waits for the command that continues. */
	if (announces && code != EXIT_INTERRUPTED)
		announce(g, AWAITED_END_NONE);
	return code;
}

/* --- The whole job --- */

/* Its receipt is 0 if the job has no results that this user can confirm. */
static struct results_release_request read_confirmation(struct gatherer *g)
{
	struct results_request request = {.confirms = true};
	struct results_release_request confirmation = {0};
	struct results_page page;
	struct bytes body;

	id_format(g->job.job, request.prefix);
	id_format(g->job.job, confirmation.prefix);
	if (client_call(g->c, RPC_JOB_RESULTS, id_none, ARGUMENTS(results_request_encode, &request),
			REQUEST_TIMEOUT_MS, &body) == EXIT_OK &&
	    results_page_decode(body, &page) == OK && page.download.len > 0)
		confirmation.receipt = page.receipt;
	return confirmation;
}

/* The receipt is read first, so that it does not cover a retry during the last round. */
static int gather_elements(struct gatherer *g, struct results_release_request *confirmation)
{
	const struct id_text id = id_text(g->job.job);
	const char *const jobs[] = {id.s};
	const bool shows_progress = g->output ? g->output->shows_progress : !g->is_catching_up;
	struct live_progress *progress = shows_progress ? live_progress_open(g->c, jobs, 1) : NULL;
	int code = follow_to_end(g);

	if (code == EXIT_OK) {
		*confirmation = read_confirmation(g);
		g->is_last_round = true;
		code = run_round(g, (struct job_counts){.started = job_array_count(&g->job.range),
							.ended = UINT32_MAX});
	}
	if (code == EXIT_OK && g->output)
		code = print_others_up_to(&g->store, UINT32_MAX, g->output);
	live_progress_close(progress);
	return code;
}

static int finish(struct gatherer *g, const struct results_release_request *confirmation)
{
	struct results_gaps gaps = {.is_cancelled = g->is_cancelled};
	int code = EXIT_OK;

	for (const struct element *e = g->elements; e < g->elements + g->count; e++) {
		const bool needs_own_retry =
			e->gap == GAP_NEVER_SAVED && e->is_cancelled && !g->is_cancelled;

		results_gaps_add(&gaps, &e->entry, needs_own_retry ? GAP_CANCELLED : e->gap);
	}
	/* For these, the cluster keeps nothing that the directory lacks. */
	const uint32_t settled = gaps.counts[GAP_NONE] + gaps.counts[GAP_NEVER_SAVED] +
				 gaps.counts[GAP_CUT] + gaps.counts[GAP_CANCELLED] +
				 gaps.counts[GAP_FORGOTTEN];

	if (settled == gaps.total && !gaps.may_lack_versions && confirmation->receipt != 0)
		download_confirm(g->c, confirmation);
	else
		code = confirm_elements(g);
	if (g->output)
		g->output->is_finished = settled == gaps.total;
	else if (settled == gaps.total && g->input_names.columns.count > 0)
		array_reading_finish(g->c, g->job.job);
	if (g->is_catching_up)
		return code;
	if (gaps.may_lack_versions)
		download_warn_unconfirmed(confirmation->prefix, "");
	if (code == EXIT_OK)
		code = results_gaps_report(&gaps, g->job.job, g->directory->path);
	if (code == EXIT_OK && isatty(STDERR_FILENO))
		fail(EXIT_OK, "the results are listed in %s/" RESULTS_TABLE, g->directory->path);
	return code;
}

static void reserve_names(struct gatherer *g)
{
	struct results_entry entry;

	element_names_reserve_tables(&g->names);
	for (struct bytes rest = g->directory->entries; results_index_next(&rest, &entry);)
		(void)element_names_reserve(&g->names, entry.name);
}

static void report_stop(const struct gatherer *g)
{
	fail(EXIT_OK,
	     "gathering has stopped; once the cause is fixed, `witan job fetch %.8s --results %s` "
	     "continues",
	     id_text(g->job.job).s, shell_word(g->directory->path).s);
}

/* Saves what it has, even after a failure or an interrupt. */
static int gather(struct gatherer *g)
{
	struct results_release_request confirmation = {0};

	g->unvisited = g->directory->entries;
	reserve_names(g);
	int code = gather_elements(g, &confirmation);
	const int saved = g->needs_save ? save(g) : EXIT_OK;

	if (code == EXIT_OK)
		code = saved;
	if (code == EXIT_OK)
		return finish(g, &confirmation);
	if (code != EXIT_INTERRUPTED && code != EXIT_DENIED)
		report_stop(g);
	return code;
}

void gather_mention(const struct command_line *line, struct id job)
{
	const char *directory = option_value(line, "--results");
	const char *named_by = option_value(line, "--results-by");

	if (directory)
		fail(EXIT_OK,
		     "`witan job fetch %.8s --results %s%s%s` gathers the remaining results",
		     id_text(job).s, shell_word(directory).s, named_by ? " --results-by " : "",
		     named_by ? shell_word(named_by).s : "");
	if (directory && option_is_known(line, "--resume"))
		fail(EXIT_OK, "to finish the sweep, repeat this command%s",
		     option_is_set(line, "--resume") ? "" : " with --resume");
}

static void gatherer_fini(struct gatherer *g)
{
	for (uint32_t i = 0; i < g->count; i++) {
		result_lines_fini(&g->elements[i].lines);
		buffer_fini(&g->elements[i].contents);
	}
	free(g->elements);
	download_series_fini(&g->store.downloads);
	table_inputs_fini(&g->input_names);
	element_names_fini(&g->names);
	buffer_fini(&g->header_line);
	buffer_fini(&g->job.range_storage);
}

int gather_results(const struct command_line *line, struct client *c, const char *job,
		   struct gather_options options)
{
	volatile sig_atomic_t *const callers_flag = c->interrupted;
	struct results_directory opened = {.fd = -1};
	AUTO_BUFFER shared_storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX);
	struct gatherer g = {.c = c,
			     .output = options.output,
			     .is_catching_up = options.is_catching_up,
			     .directory = options.directory ? options.directory : &opened,
			     .header_line = BUFFER_INIT(SIZE_MAX)};

	g.store = (struct element_store){.directory = g.directory,
					 .label_ranks = g.output && g.output->label_ranks,
					 .skips_stdout = g.output && g.output->skips_stdout};
	element_names_init(&g.names);
	download_series_init(&g.store.downloads, c);
	c->interrupted = prompt_catch_interrupts();
	int code = options.directory ? EXIT_OK : gather_check_job(line, c, job);

	if (code == EXIT_OK)
		code = job_elements_read(c, job, &g.job);
	if (code == EXIT_OK && !options.directory)
		code = results_directory_open(&opened, option_value(line, "--results"), g.job.job,
					      option_value(line, "--results-by"));
	if (code == EXIT_OK)
		g.shared_files = shared_files_load(g.job.job, &shared_storage);
	if (code == EXIT_OK)
		code = gather(&g);
	if (g.output)
		g.output->is_cut = g.store.has_cut_output;
	c->interrupted = callers_flag;
	if (g.header_line.len > 0)
		g.directory->header.line = BYTES("");
	gatherer_fini(&g);
	results_directory_close(&opened);
	return code;
}
