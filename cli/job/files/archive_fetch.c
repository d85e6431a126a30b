/* Drives a results_reader with a window of requests. */
#include "cli/job/files/archive_fetch.h"

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "core/base/minmax.h"
#include "sched/shared/api/results_reader.h"
#include "sched/worker/os/block_compression.h"

#define READ_TIMEOUT_MS 60000
#define SINGLE_SLOT     ARCHIVE_WINDOW

void archive_fetcher_init(struct archive_fetcher *f, struct client *c)
{
	*f = (struct archive_fetcher){.c = c, .arguments = BUFFER_INIT(FILE_MESSAGE_MAX)};
	id_map_init(&f->unreachable, WORKER_TABLE_MAX);
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		buffer_init(&f->reads[i].response, FRAME_MAX);
}

void archive_fetcher_fini(struct archive_fetcher *f)
{
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		buffer_fini(&f->reads[i].response);
	buffer_fini(&f->arguments);
	id_map_fini(&f->unreachable);
}

bool archive_fetcher_is_unreachable(const struct archive_fetcher *f, struct id worker)
{
	return id_map_find(&f->unreachable, worker) != ID_MAP_NONE;
}

void archive_fetcher_forget_unreachable(struct archive_fetcher *f)
{
	id_map_fini(&f->unreachable);
	id_map_init(&f->unreachable, WORKER_TABLE_MAX);
}

static bool should_retry(struct archive_fetcher *f, int code)
{
	if (!client_is_retryable(code))
		return false;
	retry_ensure_deadline(&f->retry, monotonic_ms() + AGENT_RESTART_TIMEOUT_MS);
	f->retry.interrupted = f->c->interrupted;
	return retry_wait(&f->retry) &&
	       (f->c->fd >= 0 || client_reconnect(f->c, AGENT_RESTART_TIMEOUT_MS));
}

static size_t slot_of(uint64_t offset)
{
	return offset / OUTPUT_CHUNK_MAX % ARCHIVE_WINDOW;
}

static void accept_compression(struct results_reader *reader, const struct client *c)
{
	reader->decompress = block_compression_is_available() ? block_decompress : NULL;
	reader->is_remote = c->remote != NULL;
}

/* Sends `arguments`. */
static bool send_read(struct archive_fetcher *f, const struct results_reader *reader, size_t slot)
{
	buffer_clear(&f->reads[slot].response);
	f->reads[slot].request_id =
		client_send(f->c, RPC_OUTPUT, reader->source.worker, buffer_bytes(&f->arguments));
	return f->reads[slot].request_id != 0;
}

static int await_chunk(struct archive_fetcher *f, size_t slot, struct bytes *body)
{
	struct rpc_response response;
	uint64_t id;

	*body = buffer_bytes(&f->reads[slot].response);
	while (f->reads[slot].request_id != 0) {
		size_t i = 0;

		if (*f->c->interrupted || !client_receive(f->c, READ_TIMEOUT_MS, &id, &response))
			return f->c->fd < 0 ? EXIT_UNAVAILABLE
					    : client_fail(f->c, EXIT_TIMEOUT,
							  "the worker does not answer");
		while (i <= SINGLE_SLOT && f->reads[i].request_id != id)
			i++;
		if (i > SINGLE_SLOT)
			continue;
		f->reads[i].request_id = 0;
		f->was_not_found = response.kind == RPC_ERROR_NOT_FOUND;
		if (response.code != EXIT_OK)
			return client_fail_response(f->c, &response);
		if (i == slot)
			*body = response.body;
		else if (buffer_append(&f->reads[i].response, response.body) != OK)
			return client_fail(f->c, EXIT_ERROR, "out of memory");
	}
	return EXIT_OK;
}

/* Returns the response that the reader expects. `requested` is the end of the window. */
static int read_next(struct archive_fetcher *f, const struct results_reader *reader,
		     uint64_t *requested, struct bytes *body)
{
	if (!results_reader_wants_block(reader)) {
		buffer_clear(&f->arguments);
		results_reader_encode(reader, &f->arguments);
		if (!send_read(f, reader, SINGLE_SLOT))
			return f->c->error_code;
		return await_chunk(f, SINGLE_SLOT, body);
	}
	const uint64_t limit =
		min_u64(reader->end, reader->offset + (uint64_t)ARCHIVE_WINDOW * OUTPUT_CHUNK_MAX);

	*requested = max_u64(*requested, reader->offset);
	for (; *requested < limit; *requested += OUTPUT_CHUNK_MAX) {
		buffer_clear(&f->arguments);
		results_reader_encode_block(reader, *requested, &f->arguments);
		if (!send_read(f, reader, slot_of(*requested)))
			return f->c->error_code;
	}
	return await_chunk(f, slot_of(reader->offset), body);
}

static void forget_reads(struct archive_fetcher *f)
{
	for (size_t i = 0; i <= SINGLE_SLOT; i++)
		f->reads[i].request_id = 0;
}

/* After a read that found nothing. Returns whether another is worthwhile. */
static bool find_copy(struct archive_fetcher *f, struct results_reader *reader)
{
	struct bytes body;

	if (results_reader_switch_to_copy(reader))
		return true;
	if (!results_reader_ask_for_copy(reader, &f->arguments))
		return false;
	if (client_try(f->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&f->arguments), READ_TIMEOUT_MS,
		       &body) == EXIT_OK)
		results_reader_take_copy(reader, body);
	return true;
}

/* Continues at the reader's offset. */
static int read_archive(struct archive_fetcher *f, struct results_reader *reader)
{
	uint64_t requested = 0;

	forget_reads(f);
	while (!results_reader_is_done(reader)) {
		const uint64_t offset = reader->offset;
		struct bytes body = {0}, entries;

		f->was_not_found = false;
		const int code = read_next(f, reader, &requested, &body);

		if (f->was_not_found && find_copy(f, reader)) {
			forget_reads(f);
			requested = 0;
			continue;
		}
		if (code != EXIT_OK)
			return code;
		if (results_reader_take(reader, body, &entries) != OK) {
			f->was_not_found = true;
			return client_fail(f->c, EXIT_ERROR, results_reader_absence(reader));
		}
		if (reader->damaged_count > 0) { /* the window came from the same copy */
			forget_reads(f);
			requested = 0;
		}
		if (reader->offset == offset)
			continue;
		if (!f->sink.deliver(f->sink.context, reader, entries))
			return client_fail(f->c, EXIT_ERROR, "");
		f->retry = retry_forever(RETRY_PROGRESS);
	}
	return EXIT_OK;
}

/* Ask again where the archive is, because its node may have failed since. */
static void locate_again(struct archive_fetcher *f, struct result_source *source)
{
	const bool was_confirmed = source->was_confirmed; /* only the array's page tells */
	struct results_request request = {.confirms = true};
	struct results_page page;
	char error[sizeof(f->c->error)];
	struct bytes body;

	id_format(source->attempt.job, request.prefix);
	memcpy(error, f->c->error, sizeof(error));
	buffer_clear(&f->arguments);
	if (results_request_encode(&request, &f->arguments) == OK &&
	    client_try(f->c, RPC_JOB_RESULTS, id_none, buffer_bytes(&f->arguments), READ_TIMEOUT_MS,
		       &body) == EXIT_OK &&
	    results_page_decode(body, &page) == OK)
		for (uint32_t i = 0; i < page.count; i++)
			if (attempt_equal(page.sources[i].attempt, source->attempt))
				*source = page.sources[i];
	source->was_confirmed = was_confirmed;
	memcpy(f->c->error, error, sizeof(error));
}

int archive_fetch(struct archive_fetcher *f, struct results_reader *reader,
		  struct archive_sink sink)
{
	struct result_source *source = &reader->source;

	accept_compression(reader, f->c);
	f->sink = sink;
	f->was_not_found = false;
	if (archive_fetcher_is_unreachable(f, source->worker))
		locate_again(f, source);
	f->was_skipped = archive_fetcher_is_unreachable(f, source->worker);
	if (f->was_skipped)
		return client_fail(f->c, EXIT_UNAVAILABLE, "it does not answer");
	f->retry = retry_forever(RETRY_PROGRESS);
	int code = read_archive(f, reader);
	const bool gives_up = f->c->fd >= 0 && results_reader_gives_up(reader);

	while (!gives_up && should_retry(f, code)) {
		locate_again(f, source);
		code = read_archive(f, reader);
	}
	if (*f->c->interrupted)
		return EXIT_INTERRUPTED;
	if (client_is_retryable(code) && (!gives_up || code == EXIT_TIMEOUT))
		(void)!id_map_add(&f->unreachable, source->worker, 0);
	return code;
}

/* --- Prefetching --- */

/* Not from a node that takes a read for a confirmation, because the block may never be stored. */
void archive_prefetch(const struct archive_fetcher *f, struct prefetch *prefetch,
		      const struct result_source *source)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FILE_MESSAGE_MAX);
	struct results_reader reader;

	if (!source->is_no_confirmation || archive_fetcher_is_unreachable(f, source->worker))
		return;
	results_reader_init(&reader, source, false);
	accept_compression(&reader, f->c);
	results_reader_encode(&reader, &arguments);
	prefetch_add(prefetch, (struct prefetch_request){.method = RPC_OUTPUT,
							 .node = source->worker,
							 .arguments = buffer_bytes(&arguments),
							 .data_size_max = RESULTS_BLOCK_SIZE});
	results_reader_fini(&reader);
}

static void prefetch_sources(struct prefetch *prefetch, void *context,
			     const struct rpc_response *response)
{
	struct results_page page;

	if (results_page_decode(response->body, &page) != OK)
		return;
	for (uint32_t i = 0; i < page.count; i++)
		archive_prefetch(context, prefetch, &page.sources[i]);
}

void archive_prefetch_job(struct archive_fetcher *f, struct prefetch *prefetch, struct id job)
{
	struct results_request request = {.confirms = true};

	id_format(job, request.prefix);
	prefetch_add(prefetch, (struct prefetch_request){
				       .method = RPC_JOB_RESULTS,
				       .arguments = ARGUMENTS(results_request_encode, &request),
				       .handle = prefetch_sources,
				       .context = f});
}
