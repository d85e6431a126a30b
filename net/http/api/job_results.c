/* The operations on the result files of a job or array: download, confirm and delete. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "net/http/api/jobs.h"
#include "net/http/api/value.h"
#include "sched/shared/api/results_reader.h"

/* The last entry, if there are losses. The entries of jobs have no owner. */
#define REPORT_NAME         "witan-warnings.json"
#define REPORT_OWNER        "witan"
#define ORIGIN_NAME         "witan-archive.json"
#define RECEIPT_HEADER      "Witan-Receipt"
#define WILL_CONFIRM_HEADER "Witan-Will-Confirm"
#define WARNINGS_ADVICE     "; add warnings=true to get the files that exist"
/* Names that a download compares. Few downloads at a time get the large limit, at about 30 MiB. */
#define NAMES_LARGE         200000u
#define NAMES_SMALL         4000u
#define LARGE_DOWNLOADS_MAX 16u
#define NAMES_PER_WARNING   200u
/* The job chooses its names and patterns, and matching them holds up all other requests. */
#define MATCH_COST_MAX 60000u
/* Of a file that is compared with another of its name. */
#define HELD_SIZE_MAX (256u << 10)
/* The Python package takes each task's file of this name from the archive, in the order of the ranks. */
#define PYTHON_OUTCOMES ".witan-outcomes"

static uint32_t large_download_count;

struct results_call {
	struct results_request request;
	struct results_page page;
	uint32_t source; /* in the page */
	struct results_reader reader;
	bool has_archives;              /* one has been read */
	struct results_text first_lost; /* why an archive that was saved has been skipped */
	unsigned first_lost_status;
	bool must_not_confirm; /* the client may lack something that was saved */
	bool is_dry_run;
	bool is_unmerged; /* each archive follows an entry ORIGIN_NAME */
	bool omits_unchanged;
	bool waits_for_no_worker;
	uint64_t receipt; /* of the first page */
	struct result_losses *losses;
	struct results_text failure;  /* the first loss that fails a download without warnings */
	struct result_merger *merger; /* NULL if there is one archive */
	uint32_t names_max;
	json_t *warnings; /* NULL unless the client wants them */
	uint32_t warnings_max;
	bool has_reported[LOSS_KIND_COUNT];
	uint64_t omitted_count; /* of warnings */
};

static void results_call_fini(void *state)
{
	struct results_call *r = state;

	results_reader_fini(&r->reader);
	result_merger_close(r->merger);
	result_losses_close(r->losses);
	json_decref(r->warnings);
	large_download_count -= r->names_max == NAMES_LARGE;
}

static void append_warning(struct results_call *r, const struct result_loss *loss)
{
	json_array_append_new(r->warnings,
			      json_pack("{s:s,s:o,s:o,s:b}", "kind", loss_kind_name(loss->kind),
					"path", json_from_string(loss->path), "message",
					json_from_string(loss->message), "incomplete",
					loss_kind_is_failure(loss->kind)));
}

static void add_warning(void *context, const struct result_loss *loss)
{
	struct results_call *r = context;

	r->must_not_confirm = r->must_not_confirm || loss->kind == LOSS_UNCHECKED;
	if (!r->warnings) {
		if (loss_kind_is_failure(loss->kind) && !r->failure.s[0])
			snprintf(r->failure.s, sizeof(r->failure.s), "%s", loss->message);
		return;
	}
	/* Clients take any warning to mean that something is missing. The entries have a mark. */
	if (loss->kind == LOSS_EARLIER)
		return;
	/* These few take no room, because an omitted warning keeps a client from confirming. */
	if (loss->kind == LOSS_OVERWRITTEN || loss->kind == LOSS_KEPT_APART ||
	    loss->kind == LOSS_UNMATCHED)
		r->warnings_max++;
	/* Clients fail for some kinds, so the first of each is never left out. */
	if (json_array_size(r->warnings) < r->warnings_max || !r->has_reported[loss->kind])
		append_warning(r, loss);
	else
		r->omitted_count++;
	r->has_reported[loss->kind] = true;
}

static void choose_names_max(struct results_call *r)
{
	if (r->names_max > 0)
		return;
	r->names_max = large_download_count < LARGE_DOWNLOADS_MAX ? NAMES_LARGE : NAMES_SMALL;
	large_download_count += r->names_max == NAMES_LARGE;
}

static void on_merge_loss(void *context, const struct result_loss *loss)
{
	struct results_call *r = context;

	r->must_not_confirm = r->must_not_confirm || loss->kind == LOSS_LOST;
	add_warning(r, loss);
}

static void begin_merging(struct results_call *r)
{
	choose_names_max(r);
	r->merger =
		result_merger_open(&(struct result_merger_config){.names_max = r->names_max,
								  .held_size_max = HELD_SIZE_MAX,
								  .repeated_name = PYTHON_OUTCOMES,
								  .report = on_merge_loss,
								  .context = r});
}

static bool has_python_outcomes(const struct results_page *page)
{
	for (struct bytes rest = page->download; rest.len > 0;)
		if (bytes_equal(bytes_split(rest, '\n', &rest), BYTES(PYTHON_OUTCOMES)))
			return true;
	return false;
}

static void begin_losses(struct results_call *r, bool wants_warnings)
{
	if (wants_warnings) {
		choose_names_max(r);
		r->warnings = json_array();
		r->warnings_max = r->names_max / NAMES_PER_WARNING;
	}
	r->losses = result_losses_open(
		&(struct result_losses_config){.patterns = results_page_required(&r->page),
					       .names_max = r->names_max,
					       .match_cost_max = MATCH_COST_MAX,
					       .report = add_warning,
					       .context = r});
}

static void write_json_entry(struct exchange *x, const char *name, const json_t *value)
{
	uint8_t header[TAR_BLOCK_SIZE];
	char *text = json_dumps(value, JSON_INDENT(1));

	must(text);
	const size_t len = strlen(text);

	tar_header_encode(name, REPORT_OWNER, (uint32_t)len, header);
	exchange_stream_write(x, bytes_of(header, sizeof(header)), NULL);
	exchange_stream_write(x, bytes_of(text, len), NULL);
	exchange_stream_write(x, bytes_of(results_trailer().data, -len % TAR_BLOCK_SIZE), NULL);
	free(text);
}

static json_t *origin_number(uint32_t number, uint32_t first)
{
	return number == ORIGIN_NONE ? json_null() : value_from_u64((uint64_t)number + first);
}

static void write_origin(struct exchange *x, const struct results_call *r)
{
	const struct result_origin origin = results_page_origin(&r->page, r->source);
	json_auto_t *value = json_pack("{s:o,s:o,s:o}", "element", origin_number(origin.element, 0),
				       "step", origin_number(origin.step, 1), "changed_bytes",
				       value_from_u64(r->reader.changed_size));

	write_json_entry(x, ORIGIN_NAME, value);
}

static void write_report(struct exchange *x, struct results_call *r)
{
	char message[64];

	if (json_array_size(r->warnings) == 0)
		return;
	snprintf(message, sizeof(message), "%" PRIu64 " more warnings are left out",
		 r->omitted_count);
	if (r->omitted_count > 0)
		append_warning(r, &(struct result_loss){LOSS_UNCHECKED, "", message});
	write_json_entry(x, REPORT_NAME, r->warnings);
}

static void continue_stream(struct exchange *x);

static bool begin_stream(struct api_call *call)
{
	const struct results_call *r = call->state;
	char disposition[64], receipt[24];

	if (call->streaming)
		return true;
	snprintf(disposition, sizeof(disposition), "attachment; filename=\"%.8s.tar\"",
		 id_text(r->page.job).s);
	exchange_add_header(call->x, "Content-Disposition", disposition);
	snprintf(receipt, sizeof(receipt), "%" PRIu64, r->receipt);
	if (r->receipt != 0 && !r->is_dry_run)
		exchange_add_header(call->x, RECEIPT_HEADER, receipt);
	return api_stream_begin(call);
}

static void begin_source(struct api_call *call, uint32_t source)
{
	struct results_call *r = call->state;

	r->source = source;
	results_reader_fini(&r->reader);
	if (source < r->page.count)
		results_reader_init(&r->reader, &r->page.sources[source],
				    r->has_archives || r->omits_unchanged);
	r->reader.is_dry_run = r->is_dry_run;
}

static void record_loss(struct results_call *r, enum loss_kind kind,
			const struct results_text *text, unsigned status)
{
	/* A client must not conclude that all is lost, so this loss is always reported. */
	const bool is_first_temporary = status == 503 && r->first_lost_status != 503;

	if (is_first_temporary)
		r->has_reported[kind] = false;
	add_warning(r, &(struct result_loss){kind, "", text->s});
	if (kind == LOSS_LOST && (!r->first_lost.s[0] || is_first_temporary)) {
		r->first_lost = *text;
		r->first_lost_status = status;
	}
}

/* Does nothing if the warning was left out. */
static void flag_warning(struct results_call *r, size_t position, const char *flag)
{
	if (position < json_array_size(r->warnings))
		json_object_set_new(json_array_get(r->warnings, position), flag, json_true());
}

/* The header tells a client that another scheduler would answer the same. */
static void fail_for_loss(struct api_call *call, unsigned status, const char *text,
			  const char *advice)
{
	if (status == 503 && !call->streaming)
		exchange_add_header(call->x, "Preference-Applied", "wait=0");
	api_fail(call, status, NULL, "%s%s", text, advice);
}

/* An element's own ID would not tell which one it is. */
static struct results_text describe_failure(const struct results_call *r, struct bytes why)
{
	const struct results_text failure = results_reader_failure(&r->reader, why);
	struct results_text text = {0};

	if (!id_equal(r->reader.source.attempt.job, r->page.job))
		text_append(text.s, sizeof(text.s), "element %u: ", r->reader.source.index);
	text_append(text.s, sizeof(text.s), "%s" RESULTS_RETRY_ADVICE, failure.s);
	return text;
}

/* Skip an archive that cannot be read, or end the download.
 *
 * It is skipped only if the client can be told, and then withholds the confirmation unless it saved nothing.
 * `is_out_of_reach` means that its worker is down, removed or lost, and may yet return with the archive. */
static void fail_source(struct api_call *call, struct bytes why, bool is_out_of_reach)
{
	struct results_call *r = call->state;
	const struct result_source *source = &r->reader.source;
	const bool is_down = is_out_of_reach && !results_reader_gives_up(&r->reader);
	const struct results_text text =
		is_down ? describe_failure(r, why) : results_reader_failure(&r->reader, why);
	const bool is_damaged = r->reader.damaged_count > 0;
	const bool was_saved = is_damaged || source->succeeded;
	const bool is_released = source->was_confirmed && r->warnings && !is_down;
	const unsigned status = is_down ? 503 : is_damaged ? 409 : 404;
	const bool is_single = results_page_is_single(&r->page, r->request.cursor);

	if (r->reader.offset > 0 || (was_saved && is_single && !is_released)) {
		fail_for_loss(call, status, text.s, "");
		return;
	}
	if (!r->warnings && !is_single) {
		fail_for_loss(call, status, text.s, WARNINGS_ADVICE);
		return;
	}
	if (!is_released) {
		const bool is_lost =
			was_saved || source->has_saved || (is_out_of_reach && !source->was_lost);
		const bool never_saved =
			!is_out_of_reach && !results_reader_may_have_saved(&r->reader);
		const size_t position = json_array_size(r->warnings);

		record_loss(r, is_lost ? LOSS_LOST : LOSS_MISSING, &text, status);
		if (never_saved)
			flag_warning(r, position, "never_saved");
		else
			r->must_not_confirm = true;
		if (is_down)
			flag_warning(r, position, "temporary");
	} else {
		result_losses_add_cached(r->losses, 1);
	}
	begin_source(call, r->source + 1);
	continue_stream(call->x);
}

static void on_copy_located(struct api_call *call, struct bytes body)
{
	struct results_call *r = call->state;

	results_reader_take_copy(&r->reader, body);
	continue_stream(call->x);
}

/* The repeated read reports the cause. */
static bool on_locate_failure(struct api_call *call, const struct rpc_response *response)
{
	(void)response;
	continue_stream(call->x);
	return true;
}

static void locate_copy(struct api_call *call)
{
	call->node = id_none;
	call->failed = on_locate_failure;
	api_rpc(call, RPC_JOB_RESULTS, OK, on_copy_located);
}

static bool on_read_failure(struct api_call *call, const struct rpc_response *response)
{
	struct results_call *r = call->state;
	const bool is_not_found = response->kind == RPC_ERROR_NOT_FOUND;
	const bool is_worker_lost =
		api_is_transient(response) &&
		(r->reader.source.was_lost || r->reader.source.worker_is_removed);

	if ((is_not_found || api_is_transient(response)) &&
	    results_reader_switch_to_copy(&r->reader)) {
		continue_stream(call->x);
		return true;
	}
	if (r->waits_for_no_worker && api_is_transient(response) && r->reader.offset == 0) {
		fail_source(call, response->error, true);
		return true;
	}
	if (!is_not_found && !is_worker_lost)
		return false;
	if (is_not_found && results_reader_ask_for_copy(&r->reader, api_arguments(call)))
		locate_copy(call);
	else if (is_not_found || results_reader_gives_up(&r->reader))
		fail_source(call, response->error, !is_not_found);
	else
		return false;
	return true;
}

static void fail_to_merge(struct api_call *call)
{
	const struct results_call *r = call->state;
	const bool is_busy = r->names_max == NAMES_SMALL;

	api_fail(call, is_busy ? 503 : 409, NULL, MERGE_ERROR_PREFIX "%s; %s",
		 result_merger_error(r->merger),
		 is_busy ? "try again when fewer downloads are running"
			 : "request each element as ID.INDEX, or use `witan job fetch`");
}

static void on_chunk(struct api_call *call, struct bytes body)
{
	struct results_call *r = call->state;
	const uint64_t offset = r->reader.offset;
	struct bytes entries;

	if (results_reader_take(&r->reader, body, &entries) != OK) {
		fail_source(call, bytes_str(results_reader_absence(&r->reader)), false);
		return;
	}
	const bool has_entries = r->reader.offset > offset;

	r->has_archives = r->has_archives || has_entries;
	if (has_entries && offset == 0 && r->is_unmerged && !r->is_dry_run) {
		if (!begin_stream(call))
			return;
		write_origin(call->x, r);
	}
	if (has_entries)
		results_reader_scan(&r->reader, entries, r->losses);
	if (has_entries)
		entries = results_reader_merge(&r->reader, entries,
					       results_page_origin(&r->page, r->source), r->merger);
	if (result_merger_error(r->merger))
		fail_to_merge(call);
	else if (entries.len == 0 || r->is_dry_run)
		continue_stream(call->x);
	else if (begin_stream(call))
		exchange_stream_write(call->x, entries, continue_stream);
}

/* NULL, or what the page alone shows to be missing. The response can then still have its status. */
static const char *find_known_loss(const struct results_page *page)
{
	if (page->released > 0)
		return "some elements were fetched earlier, or deleted";
	if (page->not_run > 0)
		return "some elements did not run";
	for (uint32_t i = 0; i < page->count; i++)
		if (result_source_has_verdict(&page->sources[i]))
			return "the job or an element has failed for a missing output, which its "
			       "reason names";
	return NULL;
}

static void begin_page(struct api_call *call)
{
	struct results_call *r = call->state;

	if (r->request.cursor == 0)
		r->receipt = r->page.receipt;
	if (!r->losses)
		begin_losses(r, value_bool(call->input, "warnings"));
	if (!r->merger && !r->is_unmerged && !results_page_is_single(&r->page, r->request.cursor))
		begin_merging(r);
	if (!has_python_outcomes(&r->page))
		results_page_put_last_step_first(&r->page);
	const char *loss = r->warnings ? NULL : find_known_loss(&r->page);

	if (loss) {
		api_fail(call, 409, NULL, "%s" WARNINGS_ADVICE, loss);
		return;
	}
	result_losses_add_not_run(r->losses, r->page.not_run);
	result_losses_add_cached(r->losses, r->page.released);
	begin_source(call, 0);
	continue_stream(call->x);
}

static void on_page(struct api_call *call, struct bytes body)
{
	struct results_call *r = call->state;

	if (results_page_decode(body, &r->page) != OK)
		api_fail_bad_response(call);
	else if (r->page.download.len == 0)
		api_fail(call, 404, NULL, "the job kept no files; submit it with `download`");
	else if (r->page.forgotten > 0)
		api_fail(call, 409, NULL,
			 "%u elements have left the job history; request the others as ID.INDEX",
			 r->page.forgotten);
	else
		begin_page(call);
}

static void request_page(struct api_call *call)
{
	const struct results_call *r = call->state;

	call->node = id_none;
	call->failed = NULL;
	api_rpc(call, RPC_JOB_RESULTS, results_request_encode(&r->request, api_arguments(call)),
		on_page);
}

static void on_reported(struct api_call *call, struct bytes body)
{
	(void)body;
	exchange_stream_end(call->x, true);
}

/* The client has its files, and the cluster keeps them too. */
static bool on_report_failure(struct api_call *call, const struct rpc_response *response)
{
	(void)response;
	exchange_stream_end(call->x, true);
	return true;
}

static enum results_read kind_of_read(const struct api_call *call)
{
	if (value_has(call->input, "confirm") && !value_bool(call->input, "confirm"))
		return RESULTS_UNCONFIRMED;
	return RESULTS_SENT;
}

static void report_read(struct exchange *x)
{
	struct api_call *call = x->state;
	const struct results_call *r = call->state;
	struct results_release_request request = {.receipt = r->receipt,
						  .read = kind_of_read(call)};

	id_format(r->page.job, request.prefix);
	call->node = id_none;
	call->failed = on_report_failure;
	api_rpc(call, RPC_RESULTS_CONFIRM,
		results_release_request_encode(&request, api_arguments(call)), on_reported);
}

static bool reports_read(const struct api_call *call)
{
	const struct results_call *r = call->state;

	/* UPGRADE_FROM(0.6.0): at its level, the director would take this read for a confirmation. */
	if (kind_of_read(call) == RESULTS_UNCONFIRMED && !r->page.records_reads)
		return false;
	/* If such a client does not confirm, it has not stored everything. */
	if (exchange_header(call->x, WILL_CONFIRM_HEADER))
		return false;
	if (r->is_dry_run || r->omits_unchanged)
		return false;
	return r->receipt != 0 && !r->must_not_confirm && r->omitted_count == 0;
}

static void end_stream(struct api_call *call)
{
	struct results_call *r = call->state;

	if (r->merger)
		result_merger_finish(r->merger);
	result_losses_finish(r->losses);
	if (r->failure.s[0]) {
		api_fail(call, 409, NULL, "%s" WARNINGS_ADVICE, r->failure.s);
		return;
	}
	if (!begin_stream(call))
		return;
	if (r->warnings)
		write_report(call->x, r);
	if (reports_read(call)) {
		exchange_stream_write(call->x, results_trailer(), report_read);
		return;
	}
	exchange_stream_write(call->x, results_trailer(), NULL);
	exchange_stream_end(call->x, true);
}

static void continue_stream(struct exchange *x)
{
	struct api_call *call = x->state;
	struct results_call *r = call->state;

	if (r->source < r->page.count && results_reader_is_done(&r->reader)) {
		results_page_end_source(&r->page, r->source, r->losses);
		begin_source(call, r->source + 1);
	}
	if (r->source < r->page.count) {
		call->node = r->reader.source.worker;
		call->failed = on_read_failure;
		results_reader_encode(&r->reader, api_arguments(call));
		api_rpc(call, RPC_OUTPUT, OK, on_chunk);
	} else if (r->page.cursor > r->request.cursor) {
		id_format(r->page.job, r->request.prefix);
		r->request.cursor = r->page.cursor;
		request_page(call);
	} else if (r->has_archives || (r->is_unmerged && r->warnings)) {
		end_stream(call);
	} else if (r->first_lost.s[0]) {
		fail_for_loss(call, r->first_lost_status, r->first_lost.s, "");
	} else {
		api_fail(call, 404, NULL, RESULTS_NOT_FOUND);
	}
}

static void get_files(struct api_call *call)
{
	struct results_call *r = api_state_new(call, sizeof(*r), results_call_fini);
	const char *preference = exchange_header(call->x, "Prefer");

	r->request.confirms = true;
	r->waits_for_no_worker = preference && strcmp(preference, "wait=0") == 0;
	r->is_dry_run = value_bool(call->input, "dry_run");
	r->is_unmerged = value_bool(call->input, "unmerged");
	r->omits_unchanged = value_bool(call->input, "changed_only");
	if (jobs_read_reference(call, r->request.prefix))
		request_page(call);
}

static API_SCHEMA(
	query_schema, NULL, NULL,
	FIELD("warnings", BOOL,
	      "If the results lack something, do not fail, but end the archive with " REPORT_NAME
	      ", whose owner is `" REPORT_OWNER
	      "`: a list of {kind, path, message, incomplete}. `incomplete` is true for a loss "
	      "that would have failed the request. One of kind `missing` has never_saved if there "
	      "is nothing of it to confirm. One has temporary if its worker is only down"),
	FIELD("dry_run", BOOL,
	      "Read and check the results, but leave them out. Tells why a transfer broke off"),
	FIELD("unmerged", BOOL,
	      "For a client that merges by itself: give no file a suffix, and precede the entries "
	      "of each element, step or task with " ORIGIN_NAME ", of the same owner: {element, "
	      "step, changed_bytes}. The entries after that many bytes are unchanged uploads"),
	FIELD("changed_only", BOOL,
	      "Leave out the uploaded files that the job has not changed. The download then "
	      "begins no term"),
	FIELD("confirm", BOOL,
	      "By default, the results count as confirmed an hour after a complete download by "
	      "the job's owner. With false, that takes seven days. To confirm them at once, post "
	      "the " RECEIPT_HEADER " header"));

const struct api_operation api_job_files = {
	.id = "getJobFiles",
	.summary = "Download the result files of an ended job or array",
	.description = "One tar archive. If elements, steps or tasks wrote different files of one "
		       "name, all but one get a suffix such as `.element-2` or `.step-1`. "
		       "Its names come from the job, and may be unsafe. If a file is missing or "
		       "damaged, or a worker fails, the request fails, or the transfer breaks off.",
	.handler = get_files,
	.rpc = RPC_JOB_RESULTS,
	.query = &query_schema,
	.response_type = "application/x-tar",
};

static void release_files(struct api_call *call)
{
	struct results_release_request request = {.receipt = value_u64(call->input, "receipt", 0)};

	if (jobs_read_reference(call, request.prefix))
		api_forward(call, results_release_request_encode(&request, api_arguments(call)));
}

static API_SCHEMA(confirm_schema, NULL, NULL,
		  FIELD("receipt", INTEGER,
			"The download's " RECEIPT_HEADER
			" header. The request then fails if the job "
			"has run again since"));

const struct api_operation api_job_files_confirm = {
	.id = "confirmJobFiles",
	.summary = "Confirm that the job's owner has a complete copy of its result files",
	.description = "The cluster may then drop them, unless a dependent needs them. Fails with "
		       "409 for a wrong receipt, and for anyone but the owner.",
	.handler = release_files,
	.rpc = RPC_RESULTS_CONFIRM,
	.query = &confirm_schema,
	.repeatable = true,
};

const struct api_operation api_job_files_delete = {
	.id = "deleteJobFiles",
	.summary = "Delete the result files of an ended job or array",
	.handler = release_files,
	.rpc = RPC_RESULTS_DELETE,
	.repeatable = true,
};
