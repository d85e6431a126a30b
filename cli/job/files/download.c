/* Joins the archives of a job's attempts into one stream, which witan-files unpacks. Inner
 * functions leave their message in the client's `error`, which is empty if it has been printed. */
#include "cli/job/files/download.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/job/files/files_child.h"
#include "cli/job/files/packing_plan.h"
#include "cli/job/files/stage_delivery.h"
#include "cli/job/files/transfer_meter.h"
#include "cli/job/job_detail.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/shared/api/results_reader.h"

#define PAGE_TIMEOUT_MS    60000
#define CONFIRM_TIMEOUT_MS 10000
#define RANGE_TEXT_MAX     64u
#define REPORTS_MAX        10u /* of missing archives; the rest are counted */
/* Of a file that is compared with another of its name. */
#define HELD_SIZE_MAX  (64u << 20)
#define RESULTS_ADVICE "; `--results DIRECTORY` gives each element its own directory"

struct downloader {
	struct client *c;
	const char *directory;
	struct buffer patterns;      /* NUL-terminated */
	struct files_child unpacker; /* unless there is a series */
	int archive_fd;              /* to either unpacker, once has_archives is set */
	bool has_archives;
	struct transfer_meter meter;
	struct download_series *series; /* NULL for a merged download, like `element` */
	struct element_download *element;
	struct archive_fetcher *fetcher;
	struct stage_delivery staged;
	uint64_t submitted_us; /* on this machine's clock; 0 if it is unknown */
	uint32_t missing;
	uint32_t never_saved;  /* of those; they have nothing to confirm */
	bool has_lost_archive; /* its worker lacks one that was saved, or may have been */
	bool has_silent_worker;
	bool has_absent_worker; /* one that may never return */
	bool has_no_room;
	bool has_damage;
	bool is_complete;  /* everything that was saved has been stored */
	uint32_t released; /* archives that the owner has given up, and that are gone */
	bool is_single;    /* there is one archive, so its size is the total */
	bool is_array;
	struct result_losses *losses;
	struct result_merger *merger; /* NULL if there is one archive */
	struct result_origin origin;  /* of the current archive */
	bool is_failed;               /* its job or element has not succeeded */
	bool has_any_failure;         /* that was so for any archive */
	bool is_marked_failed;        /* what the unpacker has been told */
	bool lacks_files;             /* a loss has been found that fails the download */
	bool may_lack_versions;       /* of files that several archives have */
	struct results_release_request confirmation; /* its receipt is 0 if none is possible */
	bool has_missed_output;                      /* the job or an element has failed for that */
	const struct packed_paths *packed;           /* NULL unless the job is a packing job */
	bool stops_if_unpacked;
	enum job_directory
		kept_directory; /* with `kept_index`, as in the first page that has one */
	uint32_t kept_index;
};

static bool begin_in_series(struct downloader *d, const struct results_reader *reader)
{
	struct unpack_request request = {.unchanged_start = reader->changed_size,
					 .unchanged_end = reader->end - RESULTS_HEADER_SIZE};

	snprintf(request.directory, sizeof(request.directory), "%s", d->directory);
	(void)bytes_to_string(buffer_bytes(&d->patterns), request.patterns,
			      sizeof(request.patterns));
	d->has_archives = series_unpacker_begin(&d->series->unpacker, &request);
	d->archive_fd = d->series->unpacker.archive_fd;
	return d->has_archives;
}

/* Returns false if the unpacker has reported an error. */
static bool end_in_series(struct downloader *d, bool is_abandoned)
{
	const enum unpack_result result =
		series_unpacker_end(&d->series->unpacker, d->directory, is_abandoned);

	d->has_no_room = d->has_no_room || result == UNPACK_NO_ROOM;
	return result == UNPACK_DONE;
}

/* Only the first archive contributes unchanged files. */
static bool start_unpacker(struct downloader *d, const struct results_reader *reader)
{
	const uint64_t start = d->is_failed ? TAR_BLOCK_SIZE : 0; /* see mark_outcome() */
	char range[RANGE_TEXT_MAX];
	const int len = snprintf(range, sizeof(range), "%" PRIu64 "%c%" PRIu64 "%c%" PRIu64,
				 start + reader->changed_size, '\0',
				 start + reader->end - RESULTS_HEADER_SIZE, '\0', d->submitted_us);

	if (d->series)
		return begin_in_series(d, reader);
	d->has_archives = buffer_append(&d->patterns, bytes_of(range, (size_t)len + 1)) == OK &&
			  files_child_start(&d->unpacker, "unpack", d->directory,
					    buffer_bytes(&d->patterns), STDIN_FILENO);
	d->archive_fd = d->unpacker.fd;
	return d->has_archives;
}

static bool write_stream(struct downloader *d, struct bytes data)
{
	while (data.len > 0) {
		const ssize_t n = write(d->archive_fd, data.data, data.len);

		if (n < 0)
			return false;
		data = bytes_of(data.data + n, data.len - (size_t)n);
	}
	return true;
}

static bool write_mark(struct downloader *d, const char *mark)
{
	uint8_t header[TAR_BLOCK_SIZE];

	tar_header_encode(mark, "", 0, header);
	return write_stream(d, bytes_of(header, sizeof(header)));
}

/* An element's own directory is new, and has no files to protect. */
static bool mark_outcome(struct downloader *d)
{
	if (d->series || d->is_failed == d->is_marked_failed)
		return true;
	d->is_marked_failed = d->is_failed;
	return write_mark(d, d->is_failed ? RESULTS_FAILED_MARK : RESULTS_SUCCEEDED_MARK);
}

static bool deliver(void *context, const struct results_reader *reader, struct bytes entries)
{
	struct downloader *d = context;

	if (!d->has_archives && !start_unpacker(d, reader))
		return false;
	if (!mark_outcome(d) ||
	    !write_stream(d, results_reader_merge(reader, entries, d->origin, d->merger)))
		return false;
	if (result_merger_error(d->merger)) {
		transfer_meter_end(&d->meter, NULL);
		print_notice(MERGE_ERROR_PREFIX "%s%s", result_merger_error(d->merger),
			     d->is_array ? RESULTS_ADVICE : "");
		return false;
	}
	results_reader_scan(reader, entries, d->losses);
	d->meter.total = d->is_single ? reader->end : 0;
	if (!d->series) /* the status line shows the elements */
		transfer_meter_add(&d->meter, entries.len);
	return !client_is_interrupted(d->c);
}

static void count_released(struct downloader *d, uint32_t count)
{
	d->released += count;
	result_losses_add_cached(d->losses, count);
}

/* Whether the read has failed only because its node is down. */
static bool may_return(const struct results_reader *reader, int code)
{
	return client_is_retryable(code) && !results_reader_gives_up(reader);
}

/* Count an archive of which nothing has arrived. Returns false if it is released: confirmed, and gone
 * or on a worker that may never return. */
static bool count_absent(struct downloader *d, const struct results_reader *reader, int code)
{
	const bool is_down = may_return(reader, code);

	if (reader->source.was_confirmed && !is_down) {
		count_released(d, 1);
		return false;
	}
	d->missing++;
	d->has_damage = d->has_damage || reader->damaged_count > 0;
	d->has_silent_worker = d->has_silent_worker || is_down;
	d->has_absent_worker = d->has_absent_worker || (client_is_retryable(code) && !is_down);
	if (d->fetcher->was_not_found && results_reader_may_have_saved(reader))
		d->has_lost_archive = true;
	else if (d->fetcher->was_not_found)
		d->never_saved++;
	return true;
}

static void report_message(struct downloader *d, const char *message)
{
	transfer_meter_end(&d->meter, NULL);
	if (!d->element)
		print_notice("%s", message);
	else if (d->series->report_count++ < REPORTS_MAX)
		print_notice("%s: %s", d->directory, message);
}

static int report_failure(struct downloader *d, const struct results_reader *reader, int code)
{
	struct results_text text = results_reader_failure(reader, bytes_str(d->c->error));

	if (d->packed)
		snprintf(text.s, sizeof(text.s),
			 "cannot download the packed files of job %s from %.80s: %s",
			 d->packed->job, results_reader_node(reader).s,
			 reader->damaged_count > 0 ? "they are damaged; fetch them again"
						   : d->c->error);
	if (d->c->fd >= 0 && may_return(reader, code))
		text_append(text.s, sizeof(text.s), RESULTS_RETRY_ADVICE);
	report_message(d, text.s);
	return code;
}

/* It counts as missing, so the stage stays, and nothing is confirmed. */
static void count_staged_loss(struct downloader *d, uint32_t index, enum staged_use use)
{
	const struct download_stage *stage = d->staged.stage;
	char message[PATH_MAX + 256];

	if (use == STAGED_DAMAGED) {
		d->has_damage = true;
		snprintf(message, sizeof(message),
			 "the files of element %.8s.%u are damaged in %s/" STAGE_ARCHIVES_FILE
			 ", and no other copy is available",
			 id_text(stage->array).s, index, stage->path);
	} else {
		d->has_lost_archive = true;
		snprintf(message, sizeof(message),
			 "the uploaded files that element %.8s.%u did not change are missing: the "
			 "cluster no longer has its results, and %s has only the others. Copy them "
			 "from what you uploaded",
			 id_text(stage->array).s, index, stage->path);
	}
	if (++d->missing <= REPORTS_MAX)
		report_message(d, message);
}

/* An archive that is missing as a whole is counted, and the download continues. */
static int copy_archive(struct downloader *d, struct results_reader *reader)
{
	enum staged_use use;
	const int code = stage_delivery_fetch(&d->staged, d->fetcher, reader,
					      (struct archive_sink){deliver, d}, &use);

	if (code == EXIT_OK && (use == STAGED_DAMAGED || use == STAGED_WITHOUT_UNCHANGED))
		count_staged_loss(d, reader->source.index, use);
	if (use != STAGED_UNUSED)
		return code;
	if (d->fetcher->was_skipped) {
		if (count_absent(d, reader, code) && d->missing == 1)
			report_failure(d, reader, code);
		return EXIT_OK;
	}
	if (code == EXIT_OK || code == EXIT_INTERRUPTED || !d->c->error[0])
		return code;
	if (reader->offset > 0 || code == EXIT_DENIED || d->c->fd < 0)
		return report_failure(d, reader, code);
	/* An element's outcome tells more precisely why there is no archive. */
	const bool is_in_outcome =
		d->element && d->fetcher->was_not_found && reader->damaged_count == 0;

	if (count_absent(d, reader, code) && d->missing <= REPORTS_MAX && !is_in_outcome)
		report_failure(d, reader, code);
	return EXIT_OK;
}

static bool exists_locally(const struct downloader *d, const char *name)
{
	char path[2 * PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", d->directory, name);
	return access(path, F_OK) == 0 || errno == EACCES;
}

/* The job may have left the file in a directory that is gone. */
static void describe_unpacked_path(const struct packed_paths *packed, const char *path, char *text,
				   size_t size)
{
	if (path[0] == '\0')
		snprintf(text, size, "some of the files could not be packed whole");
	else if (packed->packed_count < packed->plan.count)
		snprintf(text, size, "%s is not in the directories that remain", path);
}

static void report_loss(void *context, const struct result_loss *loss)
{
	struct downloader *d = context;
	char message[2 * PATH_MAX];

	if (loss->kind == LOSS_LINK && exists_locally(d, loss->path))
		return;
	d->lacks_files = d->lacks_files || loss_kind_is_failure(loss->kind);
	if (loss->kind == LOSS_UNMATCHED && d->element && !d->element->has_succeeded)
		return;
	snprintf(message, sizeof(message), "%s%s%s",
		 loss_kind_is_failure(loss->kind) ? "" : "warning: ", loss->message,
		 loss->kind == LOSS_KEPT_APART && d->is_array && !d->element ? RESULTS_ADVICE : "");
	if (loss->kind == LOSS_UNMATCHED && d->packed)
		describe_unpacked_path(d->packed, loss->path, message, sizeof(message));
	text_sanitize(message, false);
	report_message(d, message);
	if (loss->kind == LOSS_UNCHECKED || loss->kind == LOSS_LOST)
		d->may_lack_versions = true;
}

static int request_page(struct downloader *d, const struct results_request *request,
			struct bytes *body)
{
	return client_call(d->c, RPC_JOB_RESULTS, id_none,
			   ARGUMENTS(results_request_encode, request), PAGE_TIMEOUT_MS, body);
}

static int fetch_page(struct downloader *d, const struct results_request *request,
		      struct results_page *page)
{
	struct results_request of_array = {.confirms = true};
	struct bytes body = {0};
	int code = request_page(d, request, &body);

	if (code != EXIT_OK && d->c->error_kind == RPC_ERROR_NOT_FOUND &&
	    stage_delivery_has_element(&d->staged)) {
		d->staged.is_only_staged = true;
		id_format(d->staged.stage->array, of_array.prefix);
		code = request_page(d, &of_array, &body);
	}
	if (code == EXIT_INTERRUPTED)
		return code;
	if (code != EXIT_OK) {
		d->has_lost_archive = d->element && d->c->error_kind == RPC_ERROR_NOT_FOUND;
		return d->has_lost_archive ? code : fail(code, "%s", d->c->error);
	}
	if (results_page_decode(body, page) != OK)
		return fail_bad_response();
	if (d->staged.is_only_staged)
		stage_delivery_list_element(&d->staged, page);
	return EXIT_OK;
}

static int read_page(struct downloader *d, const struct results_request *request,
		     struct results_page *page)
{
	const int code = fetch_page(d, request, page);

	if (code != EXIT_OK)
		return code;
	buffer_clear(&d->patterns);
	if (buffer_append(&d->patterns, page->download) != OK ||
	    buffer_append(&d->patterns, bytes_of("", 1)) != OK)
		return fail_bad_response();
	if (page->download.len == 0)
		return fail(EXIT_ERROR, "the job kept no files; submit it with --download PATH");
	if (page->age_us > 0 && d->submitted_us == 0)
		d->submitted_us = clock_wall_us() - page->age_us;
	if (request->cursor == 0) {
		id_format(page->job, d->confirmation.prefix);
		d->confirmation.receipt = page->receipt;
	}
	if (!d->staged.is_one_element && request->cursor == 0) {
		download_stage_init(d->staged.stage, page->job);
		if (download_stage_open(d->staged.stage, d->directory) != EXIT_OK)
			return EXIT_ERROR;
		d->is_array = d->staged.stage->index.count > 0;
	}
	d->is_single = results_page_is_single(page, request->cursor) && !d->is_array;
	if (!d->losses)
		d->losses = result_losses_open(
			&(struct result_losses_config){.patterns = results_page_required(page),
						       .names_max = FILE_NAMES_MAX,
						       .report = report_loss,
						       .context = d});
	if (!d->merger && !d->is_single)
		d->merger = result_merger_open(
			&(struct result_merger_config){.names_max = FILE_NAMES_MAX,
						       .held_size_max = HELD_SIZE_MAX,
						       .report = report_loss,
						       .context = d});
	if (d->kept_directory == DIRECTORY_NONE) {
		d->kept_directory = page->directory;
		d->kept_index = page->directory_index;
	}
	results_page_put_last_step_first(page);
	result_losses_add_not_run(d->losses, page->not_run);
	if (page->count > 0)
		d->is_array = !id_equal(page->sources[0].attempt.job, page->job);
	return EXIT_OK;
}

/* UPGRADE_FROM(0.6.0): delete this; its director does not set job_has_failed. */
static bool has_failed_source(const struct results_page *page, struct id job)
{
	for (uint32_t i = 0; i < page->count; i++)
		if (!page->sources[i].succeeded && id_equal(page->sources[i].attempt.job, job))
			return true;
	return false;
}

static int copy_source(struct downloader *d, const struct results_page *page, uint32_t i)
{
	const uint32_t step = page->sources[i].attempt.step;
	struct results_reader reader;

	if (d->packed && (step >= d->packed->plan.count || !d->packed->is_packed[step]))
		return EXIT_OK;
	results_reader_init(&reader, &page->sources[i], d->has_archives);
	d->origin = results_page_origin(page, i);
	if (d->packed && d->origin.step != ORIGIN_NONE)
		d->origin.step = d->packed->plan.directories[step].step;
	d->has_missed_output |= reader.source.job_end_reason == END_REASON_MISSING_OUTPUT;
	d->is_failed = d->packed || reader.source.job_has_failed ||
		       has_failed_source(page, reader.source.attempt.job);
	d->has_any_failure = d->has_any_failure || d->is_failed;
	const int code = copy_archive(d, &reader);

	/* The last entries were not scanned if their delivery failed. */
	if (code == EXIT_OK && results_reader_is_done(&reader))
		results_page_end_source(page, i, d->losses);
	results_reader_fini(&reader);
	return code;
}

/* Copies the elements before `index` that only the stage has. */
static int restore_elements_before(struct downloader *d, uint32_t index)
{
	struct results_page page;
	int code = EXIT_OK;

	while (code == EXIT_OK && stage_delivery_restore_before(&d->staged, index, &page)) {
		results_page_put_last_step_first(&page);
		for (uint32_t i = 0; i < page.count && code == EXIT_OK; i++)
			code = copy_source(d, &page, i);
	}
	return code;
}

static int copy_batch(struct downloader *d, const struct results_page *page, uint32_t start,
		      uint32_t end)
{
	int code = EXIT_OK;

	for (uint32_t i = start; i < end && code == EXIT_OK; i++) {
		if (i == 0 || page->sources[i].index != page->sources[i - 1].index)
			code = restore_elements_before(d, page->sources[i].index);
		if (code == EXIT_OK)
			code = copy_source(d, page, i);
	}
	return code;
}

/* The caller of download_element() prefetches for many elements. */
static int copy_page(struct downloader *d, const struct results_page *page)
{
	int code = EXIT_OK;

	if (d->element || d->is_single)
		return copy_batch(d, page, 0, page->count);
	for (uint32_t start = 0; start < page->count && code == EXIT_OK;
	     start += PREFETCH_BATCH_MAX) {
		const uint32_t end = (uint32_t)min_u64(page->count, start + PREFETCH_BATCH_MAX);
		struct prefetch *prefetch = prefetch_open(d->c);

		for (uint32_t i = start; i < end; i++)
			if (!staged_index_find(&d->staged.stage->index, &page->sources[i]))
				archive_prefetch(d->fetcher, prefetch, &page->sources[i]);
		prefetch_run(prefetch);
		code = copy_batch(d, page, start, end);
		prefetch_close(prefetch);
	}
	return code;
}

static bool must_pack_first(const struct downloader *d)
{
	return d->stops_if_unpacked && d->kept_directory == DIRECTORY_UNPACKED && !d->is_array;
}

static int copy_pages(struct downloader *d, const char *job, struct absent_elements *absent)
{
	struct results_request request = {.confirms = true};
	struct results_page page = {0};
	int code;

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	do {
		code = read_page(d, &request, &page);
		if (code == EXIT_OK && must_pack_first(d))
			return EXIT_ERROR;
		if (code == EXIT_OK)
			code = copy_page(d, &page);
		if (code != EXIT_OK)
			return code;
		absent->not_run += page.not_run;
		absent->released += page.released;
		absent->forgotten = page.forgotten;
		id_format(page.job, request.prefix);
		request.cursor = page.cursor;
	} while (request.cursor != 0);
	code = restore_elements_before(d, UINT32_MAX);
	return code == EXIT_OK ? stage_delivery_discount_restored(&d->staged, d->c, absent) : code;
}

/* Returns false if it has reported an error. */
static bool finish_unpacking(struct downloader *d)
{
	if (!d->has_archives)
		return true;
	if (d->released > 0)
		(void)write_mark(d, RESULTS_PARTIAL_MARK);
	(void)write_stream(d, results_trailer());
	if (d->series ? !end_in_series(d, false) : !files_child_finish(&d->unpacker))
		return false;
	if (d->merger)
		result_merger_finish(d->merger);
	result_losses_finish(d->losses);
	return true;
}

static int copy_all(struct downloader *d, const char *job)
{
	struct absent_elements absent = {0};
	const int code = copy_pages(d, job, &absent);

	if (code != EXIT_OK)
		return code;
	count_released(d, absent.released);
	transfer_meter_end(&d->meter, NULL);
	const bool is_unpacked = finish_unpacking(d);

	d->is_complete = is_unpacked && d->missing == d->never_saved && absent.forgotten == 0;
	if (d->element)
		return d->missing == 0 && is_unpacked ? EXIT_OK : EXIT_ERROR;
	if (absent.forgotten > 0)
		return fail(EXIT_ERROR,
			    "the files of %u elements are missing: they have left the job history",
			    absent.forgotten);
	if (d->missing > 1)
		return fail(EXIT_ERROR, "the files of %u elements, steps or attempts are missing",
			    d->missing);
	if (d->missing == 0 && !d->has_archives && d->released > 0)
		return fail(
			EXIT_ERROR,
			"there are no files to download: they were fetched earlier, or deleted");
	if (d->missing == 0 && !d->has_archives)
		return fail(EXIT_ERROR, "there are no files to download: the job did not run, or "
					"ended while it waited to run again");
	return d->missing == 0 && is_unpacked && !d->lacks_files ? EXIT_OK : EXIT_ERROR;
}

void download_warn_unconfirmed(const char *job, const char *advice)
{
	print_warning("this copy may lack some files, so the results are not confirmed, and the "
		      "cluster keeps them. %sOnce you have what you need, `witan job "
		      "delete-results %.8s` "
		      "deletes the rest",
		      advice, job);
}

void download_confirm(struct client *c, const struct results_release_request *confirmation)
{
	if (client_call(c, RPC_RESULTS_CONFIRM, id_none,
			ARGUMENTS(results_release_request_encode, confirmation), CONFIRM_TIMEOUT_MS,
			NULL) != EXIT_OK)
		print_warning("the cluster keeps the results, as if they were not downloaded: %s",
			      c->error);
}

static int download(struct downloader *d, const char *job)
{
	d->meter = transfer_meter_start("downloading", 0);
	buffer_init(&d->patterns, DOWNLOAD_TEXT_MAX + 1 + RANGE_TEXT_MAX);
	const int code = copy_all(d, job);

	files_child_abandon(&d->unpacker); /* it has finished, unless `code` is a failure */
	if (d->series)
		(void)end_in_series(d, true);
	transfer_meter_end(&d->meter, code == EXIT_OK && !d->element ? "downloaded" : NULL);
	result_merger_close(d->merger);
	result_losses_close(d->losses);
	buffer_fini(&d->patterns);
	return code;
}

static void mention_directory(const struct downloader *d)
{
	char job[JOB_REF_LEN + 1];
	struct packing_plan plan;

	if (d->kept_directory == DIRECTORY_NONE || d->packed || must_pack_first(d))
		return;
	if (!d->has_missed_output && !d->lacks_files && d->missing == 0)
		return;
	snprintf(job, sizeof(job), "%.8s", d->confirmation.prefix);
	if (d->is_array)
		text_append(job, sizeof(job), ".%u", d->kept_index);
	if (packing_plan_request(d->c, job, "", &plan) != EXIT_OK)
		print_notice("`witan job fetch %s PATH` would be refused: %s", job, d->c->error);
	else if (d->kept_directory == DIRECTORY_UNPACKED)
		print_notice(
			"the files stay on the worker; `witan job fetch %s` packs them again, and "
			"`witan job fetch %s PATH` gets a part",
			job, job);
	else
		print_notice("the job's directory stays on the worker for now; `witan job fetch %s "
			     "PATH` "
			     "gets any path from it, or all with `.`",
			     job);
}

/* The pages do not tell a cancelled element from one that has failed. */
static void mention_cancelled(const struct downloader *d)
{
	AUTO_JOB_DETAIL array = {0};

	if (!d->is_array || !d->has_any_failure ||
	    job_detail_read(d->c, d->confirmation.prefix, &array) != EXIT_OK)
		return;
	const uint64_t count = job_detail_cell(&array, JOB_COLUMN_ARRAY_FAILED).number -
			       job_detail_cell(&array, JOB_COLUMN_ARRAY_ERRORED).number;

	if (count > 0)
		print_warning("%" PRIu64
			      " of the array's elements were cancelled, so their files may be "
			      "missing or incomplete",
			      count);
}

/* `d` has only its client, its directory and its options. */
static int download_merged(struct downloader *d, const char *job)
{
	struct client *c = d->c;
	struct archive_fetcher fetcher;
	struct download_stage stage;
	char advice[128] = "";

	d->fetcher = &fetcher;
	d->staged.stage = &stage;
	archive_fetcher_init(&fetcher, c);
	download_stage_init(&stage, id_none);
	int code = download_stage_open_for_element(&stage, d->directory, job,
						   &d->staged.element_index);

	d->staged.is_one_element = download_stage_is_open(&stage);
	c->interrupted = prompt_catch_interrupts();
	if (code == EXIT_OK)
		code = download(d, job);
	c->interrupted = NULL;
	if (d->staged.is_one_element) /* it stays for the others */
		download_stage_close(&stage);
	const bool has_stage = download_stage_is_open(&stage);

	if (d->released > 0 && stage_delivery_report_unlisted(&d->staged)) {
		d->is_complete = false;
		code = code == EXIT_OK ? EXIT_ERROR : code;
	} else if (d->is_complete && !d->may_lack_versions) {
		download_stage_remove(&stage);
	} else if (has_stage) {
		download_stage_mention(stage.array);
	}
	download_stage_close(&stage);
	archive_fetcher_fini(&fetcher);
	d->fetcher = NULL;
	d->staged.stage = NULL;
	if (code != EXIT_INTERRUPTED && c->fd >= 0)
		mention_cancelled(d);
	if (code != EXIT_INTERRUPTED)
		mention_directory(d);
	if (!d->is_complete || d->confirmation.receipt == 0)
		return code;
	if (d->is_array)
		snprintf(advice, sizeof(advice),
			 "`witan job fetch %.8s --results DIRECTORY` gets them all. ",
			 d->confirmation.prefix);
	if (d->may_lack_versions && has_stage)
		print_warning("this copy may lack some files, so keep that archive; `tar -x "
			      "--backup=numbered` unpacks every version in it");
	else if (d->may_lack_versions)
		download_warn_unconfirmed(d->confirmation.prefix, advice);
	else
		download_confirm(c, &d->confirmation);
	return code;
}

int download_results(struct client *c, const char *job, const char *directory)
{
	return download_merged(&(struct downloader){.c = c, .directory = directory}, job);
}

int download_unless_unpacked(struct client *c, const char *job, const char *directory,
			     bool *is_unpacked)
{
	struct downloader d = {.c = c, .directory = directory, .stops_if_unpacked = true};
	const int code = download_merged(&d, job);

	*is_unpacked = must_pack_first(&d);
	return code;
}

int download_packed_paths(struct client *c, const struct packed_paths *packed,
			  const char *directory)
{
	struct downloader d = {.c = c, .directory = directory, .packed = packed};

	return download_merged(&d, id_text(packed->packing_job).s);
}

/* --- Element by element --- */

void download_series_init(struct download_series *series, struct client *c)
{
	*series = (struct download_series){.c = c};
	archive_fetcher_init(&series->fetcher, c);
	download_stage_init(&series->stage, id_none);
}

void download_series_fini(struct download_series *series)
{
	series_unpacker_fini(&series->unpacker);
	download_stage_close(&series->stage);
	archive_fetcher_fini(&series->fetcher);
}

static enum download_outcome outcome_of(const struct downloader *d, int code)
{
	if (d->has_no_room)
		return DOWNLOAD_NO_ROOM;
	if (d->is_complete)
		return d->never_saved > 0 ? DOWNLOAD_NEVER_SAVED : DOWNLOAD_STORED;
	if (d->has_silent_worker || client_is_retryable(code))
		return DOWNLOAD_UNREACHABLE;
	if (d->has_absent_worker)
		return DOWNLOAD_WORKER_GONE;
	return d->has_lost_archive && !d->has_damage ? DOWNLOAD_REMOVED : DOWNLOAD_FAILED;
}

int download_element(struct download_series *series, struct element_download *element)
{
	struct downloader d = {.c = series->c,
			       .directory = element->directory,
			       .series = series,
			       .element = element,
			       .fetcher = &series->fetcher,
			       .staged = {.stage = &series->stage,
					  .is_one_element = true,
					  .element_index = element->index}};
	const int code = download(&d, id_text(element->job).s);

	element->outcome = outcome_of(&d, code);
	element->lacks_path = d.lacks_files;
	element->may_lack_versions = d.may_lack_versions;
	element->receipt = d.confirmation.receipt;
	if (client_is_interrupted(d.c))
		return EXIT_INTERRUPTED;
	return code == EXIT_DENIED || d.c->fd < 0 ? code : EXIT_OK;
}
