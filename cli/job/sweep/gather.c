/* Gathers each element when it ends.
 *
 * While the job runs, rounds (cli/job/follow/element_rounds.h) find the elements to visit. Once it has
 * ended, a last round visits them all, because any may have run again or be unreachable no longer.
 *
 * An element is confirmed only after its files and its entry in the index are durable. */
#include "cli/job/sweep/gather.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/shell_word.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/array_follow.h"
#include "cli/job/follow/early_output.h"
#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/live_progress.h"
#include "cli/job/sweep/gathered_rows.h"
#include "cli/job/sweep/results_tree.h"
#include "cli/job/sweep/row_contents.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/api/jobs.h"

#define REQUEST_TIMEOUT_MS 10000
/* A save syncs the new files and rewrites the table, so it waits this many times as long as the
 * last one took. */
#define SAVE_SPACING 4

struct gatherer {
	struct client *c;
	struct job_elements job;
	struct element_rounds rounds;
	struct early_output early_output;
	struct gather_output *output; /* may be NULL */
	bool is_catching_up;
	struct results_directory *directory;
	struct gathered_rows rows;
	struct element_store store;

	uint32_t printed_count;
	bool is_last_round, is_cancelled;
	bool has_all_files; /* that the elements have saved */

	bool has_saved_unconfirmed; /* and no element has been copied since */
	int64_t next_save_ms;
};

/* The details of some elements. */
struct batch {
	struct gatherer *g;
	uint32_t count;
	uint32_t positions[PREFETCH_BATCH_MAX];
	struct job_detail details[PREFETCH_BATCH_MAX]; /* empty if the director has forgotten one */
	int code;
};

/* For a function that leaves its message in the client's `error`. */
static int report(const struct gatherer *g, int code)
{
	return code == EXIT_OK || code == EXIT_INTERRUPTED ? code : fail(code, "%s", g->c->error);
}

/* --- Saving and confirming --- */

static int confirm_elements(struct gatherer *g)
{
	struct element_receipt *receipts = NULL;
	uint32_t count = 0, capacity = 0;

	for (struct gathered_row *e = g->rows.items; e < g->rows.items + g->rows.count; e++) {
		if (!e->needs_confirmation)
			continue;
		e->needs_confirmation = false;
		GROW(receipts, capacity, count + 1, 64);
		receipts[count++] = (struct element_receipt){e->entry.index, e->entry.receipt};
	}
	const int code = element_rounds_confirm(&g->rounds, receipts, count);

	free(receipts);
	return report(g, code);
}

static int save(struct gatherer *g)
{
	AUTO_BUFFER entries = BUFFER_INIT(RESULTS_INDEX_MAX);
	const int64_t started_ms = monotonic_ms();

	if (gathered_rows_merge(&g->rows, &entries) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	const int code = results_directory_save(g->directory, buffer_bytes(&entries));

	g->rows.needs_save = false;
	g->next_save_ms = monotonic_ms() + SAVE_SPACING * (monotonic_ms() - started_ms);
	return code;
}

static int save_if_due(struct gatherer *g)
{
	if (!g->rows.needs_save || g->is_last_round || monotonic_ms() < g->next_save_ms)
		return EXIT_OK;
	const int code = save(g);

	g->has_saved_unconfirmed = code == EXIT_OK;
	return code;
}

static int confirm_saved(struct gatherer *g)
{
	if (!g->has_saved_unconfirmed)
		return EXIT_OK;
	g->has_saved_unconfirmed = false;
	return confirm_elements(g);
}

/* --- One element --- */

static void mark_ended(struct gatherer *g, const struct gathered_row *element)
{
	element_rounds_mark_ended(&g->rounds, (uint32_t)(element - g->rows.items));
}

static bool was_found_ended(const struct gatherer *g, const struct gathered_row *element)
{
	return element_rounds_has_ended(&g->rounds, (uint32_t)(element - g->rows.items));
}

static bool needs_no_repair(const struct gatherer *g, const struct results_entry *entry)
{
	return g->is_catching_up || row_contents_exist(g->directory, entry);
}

/* An element that never ran has a row, but no directory. */
static bool is_stored(const struct gatherer *g, const struct gathered_row *element)
{
	const struct results_entry *entry = &element->entry;

	if (entry->line.len == 0 || element->is_stale)
		return false;
	return entry->stored_attempt > 0 ? needs_no_repair(g, entry)
					 : !results_directory_has(g->directory, entry->name);
}

static void forget_element(struct gatherer *g, struct gathered_row *element)
{
	struct results_entry *entry = &element->entry;

	element->gap = is_stored(g, element) ? results_gap_of_stored(entry) : GAP_FORGOTTEN;
	mark_ended(g, element);
	gathered_rows_forget(&g->rows, entry);
}

/* Returns whether its files and output have to be copied. */
static bool visit_element(struct gatherer *g, const struct job_detail *detail,
			  struct gathered_row *element)
{
	struct results_entry *entry = &element->entry;

	if (detail->body.len == 0) {
		forget_element(g, element);
		return false;
	}
	if (!entry->name[0])
		gathered_rows_choose_name(&g->rows, detail, entry);
	const bool has_ended = job_detail_has_ended(detail);
	const uint64_t attempt = job_detail_cell(detail, JOB_COLUMN_ATTEMPT).number;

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
	if (!was_found_ended(g, element)) /* an earlier command may not have got that far */
		element->needs_confirmation = is_current && entry->receipt != 0;
	/* A save would bring back to the tables what an interrupted --resume has taken out. */
	const bool skips_save =
		g->is_catching_up && is_current && entry->line.len > 0 && !g->rows.needs_save;

	if (entry->line.len == 0)
		gathered_rows_record_origin(&g->rows, detail, entry);
	gathered_rows_write(&g->rows, detail, element);
	g->rows.needs_save = !skips_save;
	mark_ended(g, element);
	return false;
}

/* --- A batch --- */

static enum err encode_detail_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct batch *batch = context;
	const struct gatherer *g = batch->g;
	const uint32_t index = g->rows.items[batch->positions[item]].entry.index;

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

static int read_details(struct batch *batch)
{
	const int code = element_rounds_run_pipeline(
		&batch->g->rounds, (struct pipeline){.method = RPC_JOB,
						     .item_count = batch->count,
						     .context = batch,
						     .encode = encode_detail_request,
						     .handle = handle_detail});

	return code == EXIT_OK ? batch->code : report(batch->g, code);
}

static void batch_fini(struct batch *batch)
{
	for (uint32_t i = 0; i < batch->count; i++)
		job_detail_fini(&batch->details[i]);
}

#define AUTO_BATCH __attribute__((cleanup(batch_fini))) struct batch

static int visit_batch(struct gatherer *g, struct batch *batch)
{
	struct element_copy copies[PREFETCH_BATCH_MAX];
	struct gathered_row *copied[PREFETCH_BATCH_MAX];
	uint32_t count = 0;
	int code = read_details(batch);

	for (uint32_t i = 0; code == EXIT_OK && i < batch->count; i++) {
		struct gathered_row *element = &g->rows.items[batch->positions[i]];

		if (!visit_element(g, &batch->details[i], element))
			continue;
		element->gap = GAP_COUNT; /* until the store has come to it */
		copied[count] = element;
		copies[count++] = (struct element_copy){.detail = &batch->details[i],
							.entry = &element->entry,
							.storage = &element->storage,
							.gap = &element->gap};
	}
	if (code == EXIT_OK)
		code = element_store_copy(&g->store, copies, count);
	for (uint32_t i = 0; i < count && copied[i]->gap != GAP_COUNT; i++) {
		copied[i]->needs_confirmation = copied[i]->entry.receipt != 0;
		gathered_rows_record_origin(&g->rows, copies[i].detail, &copied[i]->entry);
		gathered_rows_write(&g->rows, copies[i].detail, copied[i]);
		mark_ended(g, copied[i]);
		if (copied[i]->gap != GAP_UNREACHABLE)
			early_output_drop(&g->early_output, copies[i].download.job);
		if (copied[i]->gap == GAP_UNREACHABLE || copied[i]->gap == GAP_OTHER)
			g->rounds.has_missed_output = true;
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
		struct gathered_row *element = &g->rows.items[g->printed_count];

		if (!was_found_ended(g, element) ||
		    (element->gap == GAP_UNREACHABLE && !g->is_last_round))
			break;
		code = print_others_up_to(&g->store, element->entry.index, g->output);
		if (code == EXIT_OK)
			code = print_entry(&g->store, &element->entry, g->output);
		element->printed_attempt = element->attempt;
	}
	return code;
}

static int print_retried(struct gatherer *g)
{
	int code = EXIT_OK;

	for (uint32_t i = 0; i < g->printed_count && code == EXIT_OK; i++) {
		const struct gathered_row *element = &g->rows.items[i];

		if (element->attempt <= element->printed_attempt ||
		    element->entry.stored_attempt != element->attempt)
			continue;
		print_notice("element %u was retried; its new output follows",
			     element->entry.index);
		code = print_entry(&g->store, &element->entry, g->output);
	}
	return code;
}

/* --- Rounds --- */

static int begin_round(struct gatherer *g)
{
	const int code = element_rounds_begin(&g->rounds);

	if (code != EXIT_OK)
		return report(g, code);
	g->is_cancelled = job_detail_state(&g->rounds.detail.table) == JOB_CANCELLED;
	g->store.download_paths = job_detail_cell(&g->rounds.detail, JOB_COLUMN_DOWNLOAD).text;
	if (g->directory->header.line.len == 0)
		gathered_rows_name_inputs(&g->rows, &g->rounds.detail);
	archive_fetcher_forget_unreachable(&g->store.downloads.fetcher);
	return EXIT_OK;
}

/* The batch must not be empty. */
static int gather_batch(struct gatherer *g, struct batch *batch)
{
	const uint32_t end = batch->positions[batch->count - 1] + 1;

	while (g->rows.count < end)
		gathered_rows_add(&g->rows, &g->job.range);
	int code = visit_batch(g, batch);

	if (code == EXIT_OK)
		code = save_if_due(g);
	return code == EXIT_OK ? print_output(g, g->is_last_round ? end : g->rows.count) : code;
}

/* What a round saves last waits for the next round. If the job has ended by then, one request confirms
 * all of it. */
static int run_round(struct gatherer *g)
{
	for (;;) {
		AUTO_BATCH batch = {.g = g};

		batch.count = element_rounds_next_batch(&g->rounds, batch.positions);
		if (batch.count == 0)
			return save_if_due(g);
		int code = confirm_saved(g);

		if (code == EXIT_OK)
			code = gather_batch(g, &batch);
		if (code != EXIT_OK)
			return code;
	}
}

static int run_last_round(struct gatherer *g)
{
	const uint32_t count = job_array_count(&g->job.range);
	int code = EXIT_OK;

	g->is_last_round = true;
	for (uint32_t position = 0; code == EXIT_OK && position < count;) {
		AUTO_BATCH batch = {.g = g};

		while (position < count && batch.count < PREFETCH_BATCH_MAX)
			batch.positions[batch.count++] = position++;
		code = gather_batch(g, &batch);
	}
	return code;
}

static int follow_to_end(struct gatherer *g)
{
	struct element_rounds *rounds = &g->rounds;
	int code = begin_round(g);

	if (code == EXIT_OK && g->job.is_array && !rounds->counts.has_ended) {
		if (job_detail_cell(&rounds->detail, JOB_COLUMN_DOWNLOAD).text.len > 0)
			element_rounds_start_confirming(rounds);
		early_output_begin(&g->early_output, NULL);
	}
	while (code == EXIT_OK && !rounds->counts.has_ended) {
		code = confirm_saved(g);
		if (code == EXIT_OK)
			code = run_round(g);
		if (code != EXIT_OK)
			break;
		early_output_run(&g->early_output);
		element_rounds_mark_output_taken(rounds);
		if (!g->rows.needs_save && !g->has_saved_unconfirmed)
			element_rounds_mark_handled(rounds);
		element_rounds_wait(rounds, element_rounds_next_pause_ms(rounds));
		code = begin_round(g);
	}
	element_rounds_leave(rounds, client_is_interrupted(g->c));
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

	early_output_init(&g->early_output, &g->rounds, NULL);
	int code = follow_to_end(g);

	if (code == EXIT_OK) {
		*confirmation = read_confirmation(g);
		code = run_last_round(g);
	}
	if (code == EXIT_OK && g->output)
		code = print_others_up_to(&g->store, UINT32_MAX, g->output);
	if (code == EXIT_OK)
		code = print_retried(g);
	early_output_fini(&g->early_output);
	live_progress_close(progress);
	return code;
}

static void mention_failed_files(const struct gatherer *g)
{
	for (const struct gathered_row *e = g->rows.items; e < g->rows.items + g->rows.count; e++) {
		if (e->has_succeeded || e->entry.stored_attempt == 0)
			continue;
		print_notice(
			"a failed row's output and files are in a folder such as %s/%s; the files' "
			"names end with ~",
			g->directory->path, e->entry.name);
		return;
	}
}

/* Those with a gap are reported with it. The others are no error of the fetch, which has stored all that they
 * left, as it has for those that failed. */
static void mention_cancelled(const struct gatherer *g)
{
	const struct gathered_row *first = NULL;
	uint32_t count = 0;

	for (const struct gathered_row *e = g->rows.items; e < g->rows.items + g->rows.count; e++)
		if (e->is_cancelled && e->gap == GAP_NONE && count++ == 0)
			first = e;
	if (first)
		print_notice(
			"%u of %u elements (first index %u) were cancelled, as the tables show; to "
			"run them, repeat `witan run` with --results and --resume",
			count, g->rows.count, first->entry.index);
}

static int finish(struct gatherer *g, const struct results_release_request *confirmation)
{
	struct results_gaps gaps = {.is_cancelled = g->is_cancelled};
	int code = EXIT_OK;

	for (const struct gathered_row *e = g->rows.items; e < g->rows.items + g->rows.count; e++) {
		const bool needs_own_retry =
			e->gap == GAP_NEVER_SAVED && e->is_cancelled && !g->is_cancelled;
		struct results_entry entry = e->entry;

		/* The summary of an array's failures follows, and has the real cause. */
		if (g->output && g->job.is_array && !e->has_succeeded && e->attempt > 0 &&
		    !e->is_cancelled)
			entry.lacks_path = false;
		results_gaps_add(&gaps, &entry, needs_own_retry ? GAP_CANCELLED : e->gap);
	}
	/* For these, the cluster keeps nothing that the directory lacks. */
	const uint32_t settled = gaps.counts[GAP_NONE] + gaps.counts[GAP_NEVER_SAVED] +
				 gaps.counts[GAP_CUT] + gaps.counts[GAP_CANCELLED] +
				 gaps.counts[GAP_FORGOTTEN];

	g->has_all_files = settled + gaps.counts[GAP_OUTPUT_REMOVED] == gaps.total;
	if (settled == gaps.total && !gaps.may_lack_versions && confirmation->receipt != 0)
		download_confirm(g->c, confirmation);
	else
		code = confirm_elements(g);
	if (g->output)
		g->output->is_finished = settled == gaps.total;
	else if (settled == gaps.total && g->job.is_array)
		array_reading_finish(&g->rounds);
	if (g->is_catching_up)
		return code;
	if (!g->output) /* otherwise the job's outcome follows */
		mention_cancelled(g);
	if (gaps.may_lack_versions)
		download_warn_unconfirmed(confirmation->prefix, "");
	if (code == EXIT_OK)
		code = results_gaps_report(&gaps, g->job.job, g->directory->path);
	if (g->directory->is_tree)
		mention_failed_files(g);
	if (results_tree_report(g->directory) != EXIT_OK && code == EXIT_OK)
		code = EXIT_ERROR;
	if (code == EXIT_OK && isatty(STDERR_FILENO))
		print_notice("the results are listed in %s/" RESULTS_TABLE, g->directory->path);
	return code;
}

static void report_stop(const struct gatherer *g)
{
	print_notice("gathering has stopped; once the cause is fixed, `witan job fetch %.8s "
		     "--results %s` "
		     "continues",
		     id_text(g->job.job).s, shell_word(g->directory->path).s);
}

/* A plain `job fetch` would lack the elements that the results directory has confirmed. */
static void mention_stage(const struct gatherer *g)
{
	print_notice("%s keeps files that the cluster may no longer have, so repeat this command "
		     "only in "
		     "this directory",
		     g->store.downloads.stage.path);
}

/* Saves what it has, even after a failure or an interrupt. */
static int gather(struct gatherer *g)
{
	struct results_release_request confirmation = {0};

	g->directory->header.element_count = job_array_count(&g->job.range);
	int code = gather_elements(g, &confirmation);
	const int saved = g->rows.needs_save ? save(g) : EXIT_OK;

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
		print_notice(
			"`witan job fetch %.8s --results %s%s%s` gathers the remaining results",
			id_text(job).s, shell_word(directory).s, named_by ? " --results-by " : "",
			named_by ? shell_word(named_by).s : "");
	if (directory && option_is_known(line, "--resume"))
		print_notice("to finish the sweep, repeat this command%s",
			     option_is_set(line, "--resume") ? "" : " with --resume");
}

int gather_results(const struct command_line *line, struct client *c, const char *job,
		   struct gather_options options)
{
	volatile sig_atomic_t *const callers_flag = c->interrupted;
	struct results_directory opened = {.fd = -1};
	struct gatherer g = {.c = c,
			     .output = options.output,
			     .is_catching_up = options.is_catching_up,
			     .directory = options.directory ? options.directory : &opened};

	g.store = (struct element_store){.directory = g.directory,
					 .early_output = &g.early_output,
					 .label_ranks = g.output && g.output->label_ranks,
					 .skips_stdout = g.output && g.output->skips_stdout};
	download_series_init(&g.store.downloads, c);
	c->interrupted = prompt_catch_interrupts();
	int code = options.directory ? EXIT_OK : gather_check_job(line, c, job);

	if (code == EXIT_OK)
		code = job_elements_read(c, job, &g.job);
	if (code == EXIT_OK && !options.directory)
		code = results_directory_open(&opened, option_value(line, "--results"), g.job.job,
					      option_value(line, "--results-by"));
	element_rounds_init(&g.rounds, c, g.job.job);
	download_stage_init(&g.store.downloads.stage, g.job.job);
	if (code == EXIT_OK)
		code = download_stage_open(&g.store.downloads.stage, ".");
	if (code == EXIT_OK) {
		gathered_rows_init(&g.rows, g.directory, g.job.job);
		code = gather(&g);
		gathered_rows_fini(&g.rows);
	}
	if (code != EXIT_OK && download_stage_is_open(&g.store.downloads.stage) && !g.has_all_files)
		mention_stage(&g);
	if (g.output)
		g.output->is_cut = g.store.has_cut_output;
	c->interrupted = callers_flag;
	download_series_fini(&g.store.downloads);
	buffer_fini(&g.job.range_storage);
	element_rounds_fini(&g.rounds);
	results_directory_close(&opened);
	return code;
}
