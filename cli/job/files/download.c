/* Joins the archives of a job's attempts into one stream, which witan-files unpacks. Inner
 * functions leave their message in the client's `error`, which is empty if it has been printed. */
#include "cli/job/files/download.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/job/files/files_child.h"
#include "cli/job/files/transfer_meter.h"
#include "core/base/bytes_ops.h"
#include "core/base/id_map.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/api/results_reader.h"
#include "sched/os/block_compression.h"

#define WINDOW             8u
#define READ_TIMEOUT_MS    60000
#define CONFIRM_TIMEOUT_MS 10000
#define RANGE_TEXT_MAX     64u
#define REPORTS_MAX        10u /* of missing archives; the rest are counted */
/* For a request that is not part of the window, such as that for checksums. */
#define SINGLE_SLOT WINDOW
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
	struct id_map *unreachable; /* workers not to wait for again */
	struct retry retry;         /* starts anew after progress */
	uint64_t submitted_us;      /* on this machine's clock; 0 if it is unknown */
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
	bool is_marked_failed;        /* what the unpacker has been told */
	bool lacks_files;             /* a loss has been found that fails the download */
	bool may_lack_versions;       /* of files that several archives have */
	struct results_release_request confirmation; /* its receipt is 0 if none is possible */
	bool was_not_found;                          /* why the last read has failed */
	struct buffer arguments;
	/* Outstanding reads, by chunk number. A response waits here for those before it. */
	struct {
		uint64_t request_id;
		struct buffer response;
	} reads[WINDOW + 1];
};

static bool should_retry(struct downloader *d, int code)
{
	if (!client_is_retryable(code))
		return false;
	retry_ensure_deadline(&d->retry, monotonic_ms() + AGENT_RESTART_TIMEOUT_MS);
	d->retry.interrupted = d->c->interrupted;
	return retry_wait(&d->retry) &&
	       (d->c->fd >= 0 || client_reconnect(d->c, AGENT_RESTART_TIMEOUT_MS));
}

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

static size_t slot_of(uint64_t offset)
{
	return offset / OUTPUT_CHUNK_MAX % WINDOW;
}

static void accept_compression(struct results_reader *reader, const struct client *c)
{
	reader->decompress = block_compression_is_available() ? block_decompress : NULL;
	reader->is_remote = c->remote != NULL;
}

/* Sends `arguments`. */
static bool send_read(struct downloader *d, const struct results_reader *reader, size_t slot)
{
	buffer_clear(&d->reads[slot].response);
	d->reads[slot].request_id =
		client_send(d->c, RPC_OUTPUT, reader->source.worker, buffer_bytes(&d->arguments));
	return d->reads[slot].request_id != 0;
}

static int await_chunk(struct downloader *d, size_t slot, struct bytes *body)
{
	struct rpc_response response;
	uint64_t id;

	*body = buffer_bytes(&d->reads[slot].response);
	while (d->reads[slot].request_id != 0) {
		size_t i = 0;

		if (*d->c->interrupted || !client_receive(d->c, READ_TIMEOUT_MS, &id, &response))
			return d->c->fd < 0 ? EXIT_UNAVAILABLE
					    : client_fail(d->c, EXIT_TIMEOUT,
							  "the worker does not answer");
		while (i <= SINGLE_SLOT && d->reads[i].request_id != id)
			i++;
		if (i > SINGLE_SLOT)
			continue;
		d->reads[i].request_id = 0;
		d->was_not_found = response.kind == RPC_ERROR_NOT_FOUND;
		if (response.code != EXIT_OK)
			return client_fail_response(d->c, &response);
		if (i == slot)
			*body = response.body;
		else if (buffer_append(&d->reads[i].response, response.body) != OK)
			return client_fail(d->c, EXIT_ERROR, "out of memory");
	}
	return EXIT_OK;
}

/* Returns the response that the reader expects. `requested` is the end of the window. */
static int read_next(struct downloader *d, const struct results_reader *reader, uint64_t *requested,
		     struct bytes *body)
{
	if (d->element && d->element->first_block.len > 0) {
		*body = buffer_bytes(&d->element->first_block);
		d->element->first_block.len = 0;
		return EXIT_OK;
	}
	if (!results_reader_wants_block(reader)) {
		buffer_clear(&d->arguments);
		results_reader_encode(reader, &d->arguments);
		if (!send_read(d, reader, SINGLE_SLOT))
			return d->c->error_code;
		return await_chunk(d, SINGLE_SLOT, body);
	}
	const uint64_t limit =
		min_u64(reader->end, reader->offset + (uint64_t)WINDOW * OUTPUT_CHUNK_MAX);

	*requested = max_u64(*requested, reader->offset);
	for (; *requested < limit; *requested += OUTPUT_CHUNK_MAX) {
		buffer_clear(&d->arguments);
		results_reader_encode_block(reader, *requested, &d->arguments);
		if (!send_read(d, reader, slot_of(*requested)))
			return d->c->error_code;
	}
	return await_chunk(d, slot_of(reader->offset), body);
}

static int deliver(struct downloader *d, const struct results_reader *reader, struct bytes entries)
{
	if (!d->has_archives && !start_unpacker(d, reader))
		return client_fail(d->c, EXIT_ERROR, "");
	if (!mark_outcome(d) ||
	    !write_stream(d, results_reader_merge(reader, entries, d->origin, d->merger)))
		return client_fail(d->c, EXIT_ERROR, "");
	if (result_merger_error(d->merger)) {
		transfer_meter_end(&d->meter, NULL);
		fail(EXIT_OK, MERGE_ERROR_PREFIX "%s%s", result_merger_error(d->merger),
		     d->is_array ? RESULTS_ADVICE : "");
		return client_fail(d->c, EXIT_ERROR, "");
	}
	results_reader_scan(reader, entries, d->losses);
	d->retry = retry_forever(RETRY_PROGRESS);
	d->meter.total = d->is_single ? reader->end : 0;
	if (!d->series) /* the status line shows the elements */
		transfer_meter_add(&d->meter, entries.len);
	return EXIT_OK;
}

static void forget_reads(struct downloader *d)
{
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		d->reads[i].request_id = 0;
}

/* After a read that found nothing. Returns whether another is worthwhile. */
static bool find_copy(struct downloader *d, struct results_reader *reader)
{
	struct bytes body;

	if (results_reader_switch_to_copy(reader))
		return true;
	if (!results_reader_ask_for_copy(reader, &d->arguments))
		return false;
	if (client_try(d->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&d->arguments), READ_TIMEOUT_MS,
		       &body) == EXIT_OK)
		results_reader_take_copy(reader, body);
	return true;
}

/* Continues at the reader's offset. */
static int read_archive(struct downloader *d, struct results_reader *reader)
{
	uint64_t requested = 0;

	forget_reads(d);
	while (!results_reader_is_done(reader)) {
		const uint64_t offset = reader->offset;
		struct bytes body = {0}, entries;

		d->was_not_found = false;
		int code = read_next(d, reader, &requested, &body);

		if (d->was_not_found && find_copy(d, reader)) {
			forget_reads(d);
			requested = 0;
			continue;
		}
		if (code != EXIT_OK)
			return code;
		if (results_reader_take(reader, body, &entries) != OK) {
			d->was_not_found = true;
			return client_fail(d->c, EXIT_ERROR, results_reader_absence(reader));
		}
		if (reader->damaged_count > 0) { /* the window came from the same copy */
			forget_reads(d);
			requested = 0;
		}
		if (reader->offset > offset)
			code = deliver(d, reader, entries);
		if (code != EXIT_OK)
			return code;
	}
	return EXIT_OK;
}

/* Ask again where the archive is, because its node may have failed since. */
static void locate_again(struct downloader *d, struct result_source *source)
{
	const bool was_confirmed = source->was_confirmed; /* only the array's page tells */
	struct results_request request = {.confirms = true};
	struct results_page page;
	char error[sizeof(d->c->error)];
	struct bytes body;

	id_format(source->attempt.job, request.prefix);
	memcpy(error, d->c->error, sizeof(error));
	buffer_clear(&d->arguments);
	if (results_request_encode(&request, &d->arguments) == OK &&
	    client_try(d->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&d->arguments), READ_TIMEOUT_MS,
		       &body) == EXIT_OK &&
	    results_page_decode(body, &page) == OK)
		for (uint32_t i = 0; i < page.count; i++)
			if (attempt_equal(page.sources[i].attempt, source->attempt))
				*source = page.sources[i];
	source->was_confirmed = was_confirmed;
	memcpy(d->c->error, error, sizeof(error));
}

static void count_released(struct downloader *d, uint32_t count)
{
	d->released += count;
	result_losses_add_released(d->losses, count);
}

/* Count an archive of which nothing has arrived. Returns false if it is released: confirmed, and gone
 * or on a worker that may never return. */
static bool count_absent(struct downloader *d, const struct results_reader *reader, int code)
{
	const bool may_return = client_is_retryable(code) && !results_reader_gives_up(reader);

	if (reader->source.was_confirmed && !may_return) {
		count_released(d, 1);
		return false;
	}
	d->missing++;
	d->has_damage = d->has_damage || reader->damaged_count > 0;
	d->has_silent_worker = d->has_silent_worker || may_return;
	d->has_absent_worker = d->has_absent_worker || (client_is_retryable(code) && !may_return);
	if (d->was_not_found && results_reader_may_have_saved(reader))
		d->has_lost_archive = true;
	else if (d->was_not_found)
		d->never_saved++;
	return true;
}

static void report_message(struct downloader *d, const char *message)
{
	transfer_meter_end(&d->meter, NULL);
	if (!d->element)
		fail(EXIT_OK, "%s", message);
	else if (d->series->report_count++ < REPORTS_MAX)
		fail(EXIT_OK, "%s: %s", d->directory, message);
}

static int report_failure(struct downloader *d, const struct results_reader *reader, int code)
{
	report_message(d, results_reader_failure(reader, bytes_str(d->c->error)).s);
	return code;
}

/* An archive that is missing as a whole is counted, and the download continues. */
static int copy_archive(struct downloader *d, struct results_reader *reader)
{
	struct result_source *source = &reader->source;

	d->was_not_found = false;
	if (id_map_find(d->unreachable, source->worker) != ID_MAP_NONE)
		locate_again(d, source);
	if (id_map_find(d->unreachable, source->worker) != ID_MAP_NONE) {
		const int code = client_fail(d->c, EXIT_UNAVAILABLE, "it does not answer");

		if (count_absent(d, reader, code) && d->missing == 1)
			report_failure(d, reader, code);
		return EXIT_OK;
	}
	d->retry = retry_forever(RETRY_PROGRESS);
	int code = read_archive(d, reader);
	const bool gives_up = d->c->fd >= 0 && results_reader_gives_up(reader);

	while (!gives_up && should_retry(d, code)) {
		locate_again(d, source);
		code = read_archive(d, reader);
	}
	if (*d->c->interrupted)
		return EXIT_INTERRUPTED;
	if (code == EXIT_OK || !d->c->error[0])
		return code;
	if (client_is_retryable(code) && (!gives_up || code == EXIT_TIMEOUT))
		(void)!id_map_add(d->unreachable, source->worker, 0);
	if (reader->offset > 0 || code == EXIT_DENIED || d->c->fd < 0)
		return report_failure(d, reader, code);
	/* An element's outcome tells more precisely why there is no archive. */
	const bool is_in_outcome = d->element && d->was_not_found && reader->damaged_count == 0;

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
	text_sanitize(message, false);
	report_message(d, message);
	if (loss->kind == LOSS_UNCHECKED || loss->kind == LOSS_LOST)
		d->may_lack_versions = true;
}

static int request_page(struct downloader *d, const struct results_request *request,
			struct bytes *body)
{
	if (d->element && d->element->page.len > 0) {
		*body = buffer_bytes(&d->element->page);
		d->element->page.len = 0;
		return EXIT_OK;
	}
	buffer_clear(&d->arguments);
	if (results_request_encode(request, &d->arguments) != OK)
		return fail(EXIT_USAGE, "`%s` is not a job id", request->prefix);
	const int code = client_call(d->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&d->arguments),
				     READ_TIMEOUT_MS, body);

	if (code == EXIT_OK || code == EXIT_INTERRUPTED)
		return code;
	d->has_lost_archive = d->element && d->c->error_kind == RPC_ERROR_NOT_FOUND;
	return d->has_lost_archive ? code : fail(code, "%s", d->c->error);
}

static int read_page(struct downloader *d, const struct results_request *request,
		     struct results_page *page)
{
	struct bytes body = {0};
	const int code = request_page(d, request, &body);

	if (code != EXIT_OK)
		return code;
	buffer_clear(&d->patterns);
	if (results_page_decode(body, page) != OK ||
	    buffer_append(&d->patterns, page->download) != OK ||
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
	d->is_single = results_page_is_single(page, request->cursor);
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
	results_page_put_last_step_first(page);
	result_losses_add_not_run(d->losses, page->not_run);
	count_released(d, page->released);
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

static int copy_page(struct downloader *d, const struct results_page *page)
{
	for (uint32_t i = 0; i < page->count; i++) {
		struct results_reader reader;

		results_reader_init(&reader, &page->sources[i], d->has_archives);
		accept_compression(&reader, d->c);
		d->origin = results_page_origin(page, i);
		d->is_failed = reader.source.job_has_failed ||
			       has_failed_source(page, reader.source.attempt.job);
		const int code = copy_archive(d, &reader);

		if (results_reader_is_done(&reader))
			results_page_end_source(page, i, d->losses);
		results_reader_fini(&reader);
		if (code != EXIT_OK)
			return code;
	}
	return EXIT_OK;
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
	struct results_request request = {.confirms = true};
	struct results_page page = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	do {
		int code = read_page(d, &request, &page);

		if (code == EXIT_OK)
			code = copy_page(d, &page);
		if (code != EXIT_OK)
			return code;
		id_format(page.job, request.prefix);
		request.cursor = page.cursor;
	} while (request.cursor != 0);
	transfer_meter_end(&d->meter, NULL);
	const bool is_unpacked = finish_unpacking(d);

	d->is_complete = is_unpacked && d->missing == d->never_saved && page.forgotten == 0;
	if (d->element)
		return d->missing == 0 && is_unpacked ? EXIT_OK : EXIT_ERROR;
	if (page.forgotten > 0)
		return fail(EXIT_ERROR,
			    "the files of %u elements are missing: they have left the job history",
			    page.forgotten);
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
	fail(EXIT_OK,
	     "warning: this copy may lack some files, so the results are not confirmed, and the "
	     "cluster keeps them. %sOnce you have what you need, `witan job delete-results %.8s` "
	     "deletes the rest",
	     advice, job);
}

void download_confirm(struct client *c, const struct results_release_request *confirmation)
{
	if (client_call(c, RPC_RESULTS_CONFIRM, id_none,
			ARGUMENTS(results_release_request_encode, confirmation), CONFIRM_TIMEOUT_MS,
			NULL) != EXIT_OK)
		fail(EXIT_OK,
		     "warning: the cluster keeps the results, as if they were not downloaded: %s",
		     c->error);
}

static int download(struct downloader *d, const char *job)
{
	d->meter = transfer_meter_start("downloading", 0);
	buffer_init(&d->patterns, DOWNLOAD_TEXT_MAX + 1 + RANGE_TEXT_MAX);
	buffer_init(&d->arguments, FILE_MESSAGE_MAX);
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		buffer_init(&d->reads[i].response, FRAME_MAX);
	const int code = copy_all(d, job);

	files_child_abandon(&d->unpacker); /* it has finished, unless `code` is a failure */
	if (d->series)
		(void)end_in_series(d, true);
	transfer_meter_end(&d->meter, code == EXIT_OK && !d->element ? "downloaded" : NULL);
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		buffer_fini(&d->reads[i].response);
	result_merger_close(d->merger);
	result_losses_close(d->losses);
	buffer_fini(&d->arguments);
	buffer_fini(&d->patterns);
	return code;
}

int download_results(struct client *c, const char *job, const char *directory)
{
	struct id_map unreachable;
	struct downloader d = {.c = c, .directory = directory, .unreachable = &unreachable};
	char advice[128] = "";

	id_map_init(&unreachable, WORKER_TABLE_MAX);
	c->interrupted = prompt_catch_interrupts();
	const int code = download(&d, job);

	c->interrupted = NULL;
	id_map_fini(&unreachable);
	if (!d.is_complete || d.confirmation.receipt == 0)
		return code;
	if (d.is_array)
		snprintf(advice, sizeof(advice),
			 "`witan job fetch %.8s --results DIRECTORY` gets them all. ",
			 d.confirmation.prefix);
	if (d.may_lack_versions)
		download_warn_unconfirmed(d.confirmation.prefix, advice);
	else
		download_confirm(c, &d.confirmation);
	return code;
}

/* --- Element by element --- */

void download_series_init(struct download_series *series, struct client *c)
{
	*series = (struct download_series){.c = c};
	id_map_init(&series->unreachable, WORKER_TABLE_MAX);
}

void download_series_fini(struct download_series *series)
{
	series_unpacker_fini(&series->unpacker);
	id_map_fini(&series->unreachable);
}

void download_prefetch_page(struct download_series *series, struct prefetch *prefetch,
			    struct element_download *element)
{
	struct results_request request = {.confirms = true};

	id_format(element->job, request.prefix);
	prefetch_send(prefetch, series->c, RPC_JOB_RESULTS, id_none,
		      ARGUMENTS(results_request_encode, &request), &element->page);
}

/* Not from a node that takes a read for a confirmation, because the block may never be stored. */
void download_prefetch_block(struct download_series *series, struct prefetch *prefetch,
			     struct element_download *element)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FILE_MESSAGE_MAX);
	struct results_page page;
	struct results_reader reader;

	if (results_page_decode(buffer_bytes(&element->page), &page) != OK || page.count != 1 ||
	    !page.sources[0].keeps_promise ||
	    id_map_find(&series->unreachable, page.sources[0].worker) != ID_MAP_NONE)
		return;
	results_reader_init(&reader, &page.sources[0], false);
	accept_compression(&reader, series->c);
	results_reader_encode(&reader, &arguments);
	prefetch_send(prefetch, series->c, RPC_OUTPUT, reader.source.worker,
		      buffer_bytes(&arguments), &element->first_block);
	results_reader_fini(&reader);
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
			       .unreachable = &series->unreachable};
	const int code = download(&d, id_text(element->job).s);

	element->outcome = outcome_of(&d, code);
	element->lacks_path = d.lacks_files;
	element->may_lack_versions = d.may_lack_versions;
	element->receipt = d.confirmation.receipt;
	if (client_is_interrupted(d.c))
		return EXIT_INTERRUPTED;
	return code == EXIT_DENIED || d.c->fd < 0 ? code : EXIT_OK;
}

void element_download_fini(struct element_download *element)
{
	buffer_fini(&element->page);
	buffer_fini(&element->first_block);
}
