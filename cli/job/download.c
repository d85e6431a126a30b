/* Joins the archives of a job's attempts into one stream, which witan-files unpacks. */
#include "cli/job/download.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/job/files_child.h"
#include "cli/job/transfer_meter.h"
#include "core/base/id_map.h"
#include "core/os/clock.h"
#include "sched/api/results_reader.h"

#define WINDOW          8u
#define READ_TIMEOUT_MS 60000
#define RANGE_TEXT_MAX  64u
#define RETRY_MS        200
#define REPORTS_MAX     10u /* of missing archives; the rest are counted */

struct downloader {
	struct client *c;
	const char *directory;
	struct buffer patterns; /* NUL-terminated */
	struct files_child unpacker;
	struct transfer_meter meter;
	struct id_map unreachable; /* workers not to wait for again */
	int64_t failing_since_ms;  /* 0 after progress */
	uint64_t submitted_us;     /* on this machine's clock; 0 if it is unknown */
	uint32_t missing;
	bool is_single; /* there is one archive, so its size is the total */
	struct buffer arguments;
	/* Outstanding reads, by chunk number. A response waits here for those before it. */
	struct {
		uint64_t request_id;
		struct buffer response;
	} reads[WINDOW];
};

/* An empty text means that the error has been printed. */
static int set_error(struct downloader *d, int code, struct bytes text)
{
	snprintf(d->c->error, sizeof(d->c->error), "%.*s", (int)text.len, (const char *)text.data);
	return code;
}

static bool should_retry(struct downloader *d, int code)
{
	if (!client_is_retryable(code) || *d->c->interrupted)
		return false;
	if (d->failing_since_ms == 0)
		d->failing_since_ms = monotonic_ms();
	poll(NULL, 0, RETRY_MS);
	return monotonic_ms() - d->failing_since_ms < AGENT_RESTART_TIMEOUT_MS &&
	       (d->c->fd >= 0 || client_reconnect(d->c, AGENT_RESTART_TIMEOUT_MS));
}

/* Only the first archive contributes unchanged files. `entries` are its first, which follow its header in the same chunk. */
static bool start_unpacker(struct downloader *d, const struct results_reader *reader,
			   struct bytes entries)
{
	const uint8_t *header = entries.data - RESULTS_HEADER_SIZE;
	char range[RANGE_TEXT_MAX];
	const int len = snprintf(range, sizeof(range), "%" PRIu64 "%c%" PRIu64 "%c%" PRIu64,
				 get_u64(header + RESULTS_CHANGED_OFFSET), '\0',
				 reader->end - RESULTS_HEADER_SIZE, '\0', d->submitted_us);

	return buffer_append(&d->patterns, bytes_of(range, (size_t)len + 1)) == OK &&
	       files_child_start(&d->unpacker, "unpack", d->directory, buffer_bytes(&d->patterns),
				 STDIN_FILENO);
}

static bool write_stream(struct downloader *d, struct bytes data)
{
	while (data.len > 0) {
		const ssize_t n = write(d->unpacker.fd, data.data, data.len);

		if (n < 0)
			return false;
		data = bytes_of(data.data + n, data.len - (size_t)n);
	}
	return true;
}

static size_t slot_of(uint64_t offset)
{
	return offset / OUTPUT_CHUNK_MAX % WINDOW;
}

static bool request_chunk(struct downloader *d, const struct result_source *source, uint64_t offset)
{
	buffer_clear(&d->arguments);
	buffer_clear(&d->reads[slot_of(offset)].response);
	results_reader_encode(source, offset, &d->arguments);
	d->reads[slot_of(offset)].request_id =
		client_send(d->c, RPC_OUTPUT, source->worker, buffer_bytes(&d->arguments));
	return d->reads[slot_of(offset)].request_id != 0;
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
					    : set_error(d, EXIT_TIMEOUT,
							BYTES("the worker does not answer"));
		while (i < WINDOW && d->reads[i].request_id != id)
			i++;
		if (i == WINDOW)
			continue;
		d->reads[i].request_id = 0;
		if (response.code != EXIT_OK)
			return set_error(d, response.code, response.error);
		if (i == slot)
			*body = response.body;
		else if (buffer_append(&d->reads[i].response, response.body) != OK)
			return set_error(d, EXIT_ERROR, BYTES("out of memory"));
	}
	return EXIT_OK;
}

/* Continues at the reader's offset. */
static int read_archive(struct downloader *d, const struct result_source *source,
			struct results_reader *reader)
{
	for (size_t i = 0; i < WINDOW; i++)
		d->reads[i].request_id = 0;
	for (uint64_t requested = reader->offset; reader->offset < reader->end;) {
		struct bytes body, entries;

		for (; requested < reader->end &&
		       requested - reader->offset < (uint64_t)WINDOW * OUTPUT_CHUNK_MAX;
		     requested += OUTPUT_CHUNK_MAX)
			if (!request_chunk(d, source, requested))
				return d->c->error_code;
		const int code = await_chunk(d, slot_of(reader->offset), &body);

		if (code != EXIT_OK)
			return code;
		if (results_reader_take(reader, body, &entries) != OK)
			return set_error(d, EXIT_ERROR, BYTES(RESULTS_NOT_SAVED));
		if ((!d->unpacker.pid && !start_unpacker(d, reader, entries)) ||
		    !write_stream(d, entries))
			return set_error(d, EXIT_ERROR, BYTES(""));
		d->failing_since_ms = 0;
		d->meter.total = d->is_single ? reader->end : 0;
		transfer_meter_add(&d->meter, entries.len);
	}
	return EXIT_OK;
}

/* Ask again where the archive is, because its node may have failed since. */
static void locate_again(struct downloader *d, struct result_source *source)
{
	struct results_request request = {0};
	struct results_page page;
	char error[sizeof(d->c->error)];
	struct bytes body;

	id_format(source->attempt.job, request.prefix);
	memcpy(error, d->c->error, sizeof(error));
	buffer_clear(&d->arguments);
	if (results_request_encode(&request, &d->arguments) == OK &&
	    client_call(d->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&d->arguments),
			READ_TIMEOUT_MS, &body) == EXIT_OK &&
	    results_page_decode(body, &page) == OK)
		for (uint32_t i = 0; i < page.count; i++)
			if (attempt_equal(page.sources[i].attempt, source->attempt))
				source->worker = page.sources[i].worker;
	memcpy(d->c->error, error, sizeof(error));
}

/* An archive that is missing as a whole is counted, and the download continues. */
static int copy_archive(struct downloader *d, const struct result_source *listed)
{
	struct result_source located = *listed, *source = &located;
	struct results_reader reader = RESULTS_READER_START;
	int code;

	if (id_map_find(&d->unreachable, source->worker) != ID_MAP_NONE)
		locate_again(d, source);
	if (id_map_find(&d->unreachable, source->worker) != ID_MAP_NONE) {
		d->missing++;
		return EXIT_OK;
	}
	reader.changed_only = d->unpacker.pid != 0;
	d->failing_since_ms = 0;
	while (should_retry(d, code = read_archive(d, source, &reader)))
		locate_again(d, source);
	if (*d->c->interrupted)
		return EXIT_INTERRUPTED;
	if (code == EXIT_OK || !d->c->error[0])
		return code;
	if (client_is_retryable(code))
		(void)!id_map_add(&d->unreachable, source->worker, 0);
	const bool fatal = reader.offset > 0 || code == EXIT_DENIED || d->c->fd < 0;

	transfer_meter_end(&d->meter, NULL);
	if (d->missing++ < REPORTS_MAX || fatal)
		fail(code, "cannot download the files of job %.8s from worker %.8s: %s",
		     id_text(source->attempt.job).s, id_text(source->worker).s, d->c->error);
	return fatal ? code : EXIT_OK;
}

static int read_page(struct downloader *d, const struct results_request *request,
		     struct results_page *page)
{
	struct bytes body;
	int code;

	buffer_clear(&d->arguments);
	if (results_request_encode(request, &d->arguments) != OK)
		return fail(EXIT_USAGE, "`%s` is not a job id", request->prefix);
	d->failing_since_ms = 0;
	do
		code = client_call(d->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&d->arguments),
				   READ_TIMEOUT_MS, &body);
	while (should_retry(d, code));
	if (code != EXIT_OK)
		return fail(code, "%s", d->c->error);
	buffer_clear(&d->patterns);
	if (results_page_decode(body, page) != OK ||
	    buffer_append(&d->patterns, page->download) != OK ||
	    buffer_append(&d->patterns, bytes_of("", 1)) != OK)
		return fail_bad_response();
	if (page->download.len == 0)
		return fail(EXIT_ERROR, "the job kept no files; submit it with --download PATH");
	if (page->age_us > 0 && d->submitted_us == 0)
		d->submitted_us = clock_wall_us() - page->age_us;
	return EXIT_OK;
}

/* Writes the tar header of ELEMENT_END_PREFIX. An older director sends no index. */
static void end_element(struct downloader *d, struct id array, const struct result_source *source)
{
	struct {
		char name[100], numbers[48], checksum[8], type, rest[355];
	} header = {.type = '0'};
	const struct bytes block = bytes_of(&header, sizeof(header));
	unsigned sum = 0;

	if (id_equal(job_array_element_id(array, source->index), source->attempt.job))
		snprintf(header.name, sizeof(header.name), ELEMENT_END_PREFIX "%.8s.%" PRIu32,
			 id_text(array).s, source->index);
	else
		snprintf(header.name, sizeof(header.name), ELEMENT_END_PREFIX "%.8s",
			 id_text(source->attempt.job).s);
	memset(header.checksum, ' ', sizeof(header.checksum));
	for (size_t i = 0; i < block.len; i++)
		sum += block.data[i];
	snprintf(header.checksum, sizeof(header.checksum), "%06o", sum & 0777777);
	(void)write_stream(d, block);
}

static int copy_page(struct downloader *d, const struct results_page *page)
{
	for (uint32_t i = 0; i < page->count; i++) {
		const struct result_source *source = &page->sources[i];
		const uint32_t missing = d->missing;
		const int code = copy_archive(d, source);

		if (code != EXIT_OK)
			return code;
		if (d->missing == missing && !id_equal(source->attempt.job, page->job) &&
		    (i + 1 == page->count || !id_equal(source->attempt.job, source[1].attempt.job)))
			end_element(d, page->job, source);
	}
	return EXIT_OK;
}

static int copy_all(struct downloader *d, const char *job)
{
	struct results_request request = {0};
	struct results_page page = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	do {
		int code = read_page(d, &request, &page);

		d->is_single = page.count == 1 && !page.cursor && !request.cursor;
		if (code == EXIT_OK)
			code = copy_page(d, &page);
		if (code != EXIT_OK)
			return code;
		id_format(page.job, request.prefix);
		request.cursor = page.cursor;
	} while (request.cursor != 0);
	transfer_meter_end(&d->meter, NULL);
	if (d->unpacker.pid)
		(void)write_stream(d, results_trailer());
	if (page.forgotten > 0)
		return fail(EXIT_ERROR,
			    "the files of %u elements are missing: they have left the job history",
			    page.forgotten);
	if (d->missing > 1)
		return fail(EXIT_ERROR, "the files of %u elements or steps are missing",
			    d->missing);
	if (d->missing == 0 && !d->unpacker.pid)
		return fail(EXIT_ERROR, "there are no files to download: the job did not run");
	return d->missing ? EXIT_ERROR : EXIT_OK;
}

int download_results(struct client *c, const char *job, const char *directory)
{
	struct downloader d = {
		.c = c, .directory = directory, .meter = transfer_meter_start("downloading", 0)};

	buffer_init(&d.patterns, DOWNLOAD_TEXT_MAX + 1 + RANGE_TEXT_MAX);
	buffer_init(&d.arguments, FILE_MESSAGE_MAX);
	id_map_init(&d.unreachable, WORKER_TABLE_MAX);
	for (size_t i = 0; i < WINDOW; i++)
		buffer_init(&d.reads[i].response, FRAME_MAX);
	c->interrupted = prompt_catch_interrupts();
	int code = copy_all(&d, job);

	c->interrupted = NULL;
	if (!files_child_finish(&d.unpacker) && code == EXIT_OK)
		code = EXIT_ERROR;
	transfer_meter_end(&d.meter, code == EXIT_OK ? "downloaded" : NULL);
	for (size_t i = 0; i < WINDOW; i++)
		buffer_fini(&d.reads[i].response);
	id_map_fini(&d.unreachable);
	buffer_fini(&d.arguments);
	buffer_fini(&d.patterns);
	return code;
}
