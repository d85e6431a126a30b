/* The client's side of reading result archives. */
#include "sched/shared/api/results_reader.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "sched/shared/proto/exec/spool_path.h"

/* Reads of one block: as listed, after its node has checked its copy, and from the director. */
#define DAMAGED_READS_MAX 3u

#if RESULTS_BLOCK_SIZE != OUTPUT_CHUNK_MAX
#error "a response must hold one block"
#endif

static const uint8_t trailer[2 * TAR_BLOCK_SIZE] = {0};

void results_reader_init(struct results_reader *reader, const struct result_source *source,
			 bool changed_only)
{
	*reader = (struct results_reader){.source = *source, .changed_only = changed_only};
	buffer_init(&reader->held, RESULTS_BLOCK_SIZE);
	buffer_init(&reader->decompressed, RESULTS_BLOCK_SIZE);
}

void results_reader_fini(struct results_reader *reader)
{
	buffer_fini(&reader->held);
	buffer_fini(&reader->decompressed);
}

/* --- Requests --- */

static void encode_request(const struct results_reader *reader, uint64_t offset, bool was_damaged,
			   struct buffer *out)
{
	const bool asks_worker = !id_equal(reader->source.worker, reader->source.copy_node);
	const struct output_request request = {
		.attempt = reader->source.attempt,
		.use = reader->is_dry_run && asks_worker ? RESULTS_COPY : RESULTS_FETCH,
		.offset[STREAM_OUT] = offset,
		.results = true,
		.was_damaged = was_damaged,
		.takes_compressed = reader->decompress != NULL,
		.is_remote = reader->is_remote,
		.is_no_confirmation = reader->source.is_no_confirmation};

	must_ok(output_request_encode(&request, out));
}

/* The read begins RESULTS_TAIL_SIZE bytes before the next block's checksum. For the first block these
 * are the archive's last bytes, which show whether there is a footer. */
static uint64_t checksums_offset(const struct results_reader *reader)
{
	return reader->archive_end - RESULTS_TAIL_SIZE +
	       reader->offset / RESULTS_BLOCK_SIZE * CHECKSUM_SIZE;
}

void results_reader_encode(const struct results_reader *reader, struct buffer *out)
{
	if (reader->held.len > 0)
		encode_request(reader, checksums_offset(reader), false, out);
	else
		encode_request(reader, reader->offset, reader->damaged_count > 0, out);
}

bool results_reader_wants_block(const struct results_reader *reader)
{
	return reader->offset > 0 && reader->held.len == 0 && reader->damaged_count == 0;
}

void results_reader_encode_block(const struct results_reader *reader, uint64_t offset,
				 struct buffer *out)
{
	encode_request(reader, offset, false, out);
}

/* --- Responses --- */

static void ask_copy_node(struct result_source *source)
{
	if (!id_equal(source->worker, source->copy_node))
		source->worker_name[0] = '\0';
	source->worker = source->copy_node;
}

static enum err handle_damage(struct results_reader *reader)
{
	buffer_clear(&reader->held);
	reader->damaged_count++;
	if (reader->damaged_count == DAMAGED_READS_MAX)
		return ERR_CORRUPT;
	if (reader->damaged_count > 1 && !id_is_none(reader->source.copy_node))
		ask_copy_node(&reader->source);
	return OK;
}

/* The worker's archive may have expired, or been evicted while the copy counted as replicated. */
bool results_reader_switch_to_copy(struct results_reader *reader)
{
	struct result_source *source = &reader->source;

	if (id_is_none(source->copy_node) || id_equal(source->worker, source->copy_node))
		return false;
	ask_copy_node(source);
	buffer_clear(&reader->held);
	return true;
}

bool results_reader_ask_for_copy(struct results_reader *reader, struct buffer *out)
{
	struct results_request request = {.confirms = true};

	if (reader->has_asked_for_copy || !id_is_none(reader->source.copy_node))
		return false;
	reader->has_asked_for_copy = true;
	id_format(reader->source.attempt.job, request.prefix);
	buffer_clear(out);
	must_ok(results_request_encode(&request, out));
	return true;
}

void results_reader_take_copy(struct results_reader *reader, struct bytes response)
{
	struct results_page page;

	if (results_page_decode(response, &page) != OK)
		return;
	for (uint32_t i = 0; i < page.count; i++)
		if (attempt_equal(page.sources[i].attempt, reader->source.attempt))
			reader->source.copy_node = page.sources[i].copy_node;
}

/* Returns false if the header is invalid. */
static bool take_header(struct results_reader *reader, struct bytes block)
{
	const uint64_t size = results_archive_size(block);

	if (size < sizeof(trailer))
		return false;
	const uint64_t entries_size = size - sizeof(trailer);

	reader->archive_end = results_archive_end(block);
	reader->changed_size = get_u64(block.data + RESULTS_CHANGED_OFFSET);
	reader->end =
		RESULTS_HEADER_SIZE + (reader->changed_only ? reader->changed_size : entries_size);
	reader->checksum_count = 0;
	return reader->changed_size <= entries_size;
}

/* `data` is what the file has at checksums_offset(). */
static void take_checksums(struct results_reader *reader, struct bytes data)
{
	reader->lacks_footer = reader->offset == 0 && results_footer_is_absent(data);
	reader->first_block = reader->offset / RESULTS_BLOCK_SIZE;
	reader->checksum_count = 0;
	if (data.len <= RESULTS_TAIL_SIZE)
		return;
	reader->checksum_count = (uint32_t)min_u64((data.len - RESULTS_TAIL_SIZE) / CHECKSUM_SIZE,
						   READER_CHECKSUMS_MAX);
	memcpy(reader->checksums, data.data + RESULTS_TAIL_SIZE,
	       (size_t)reader->checksum_count * CHECKSUM_SIZE);
}

static bool is_intact(const struct results_reader *reader, struct bytes block)
{
	const uint64_t index = reader->offset / RESULTS_BLOCK_SIZE - reader->first_block;

	return reader->lacks_footer ||
	       (index < reader->checksum_count &&
		crc32c(0, block) == get_u32(reader->checksums + index * CHECKSUM_SIZE));
}

static enum err accept_block(struct results_reader *reader, struct bytes block,
			     struct bytes *entries)
{
	const size_t skipped = reader->offset == 0 ? RESULTS_HEADER_SIZE : 0;
	const size_t len = (size_t)min_u64(block.len, reader->end - reader->offset);

	*entries = bytes_of(block.data + skipped, len - skipped);
	reader->offset += len;
	reader->damaged_count = 0;
	buffer_clear(&reader->held);
	return OK;
}

static enum err check_block(struct results_reader *reader, struct bytes block,
			    struct bytes *entries)
{
	/* Nothing can check a worker's archive without a footer, but a scheduler hashes its copy. */
	if (reader->offset == 0 && reader->lacks_footer && results_reader_switch_to_copy(reader)) {
		reader->lacks_footer = false;
		reader->checksum_count = 0;
		return OK;
	}
	return is_intact(reader, block) ? accept_block(reader, block, entries)
					: handle_damage(reader);
}

static enum err take_block(struct results_reader *reader, const struct output_chunk *chunk,
			   struct bytes *entries)
{
	const struct bytes data = chunk->body[STREAM_OUT];
	const bool is_first = reader->offset == 0;

	reader->has_vanished = !is_first && data.len == 0;
	if (is_first && (reader->source.succeeded ? data.len == 0 : results_are_incomplete(data)))
		return results_reader_switch_to_copy(reader) ? OK : ERR_NOT_FOUND;
	if (is_first && !take_header(reader, data))
		return handle_damage(reader);
	const struct bytes block = bytes_of(
		data.data, min_u64(RESULTS_BLOCK_SIZE, reader->archive_end - reader->offset));

	if (data.len < block.len)
		return handle_damage(reader);
	if (is_first && data.len < RESULTS_BLOCK_SIZE) { /* the whole file */
		const size_t offset = (size_t)checksums_offset(reader);

		take_checksums(reader, bytes_of(data.data + offset, data.len - offset));
		return check_block(reader, block, entries);
	}
	if (is_intact(reader, block))
		return accept_block(reader, block, entries);
	/* Its checksum is not here, or is the one that is damaged. */
	buffer_must_append(&reader->held, block);
	return OK;
}

enum err results_reader_take(struct results_reader *reader, struct bytes response,
			     struct bytes *entries)
{
	const struct output_request request = {.offset[STREAM_OUT] = reader->offset};
	struct output_chunk chunk;
	enum err err = output_chunk_decode(response, &request, &chunk);

	*entries = (struct bytes){0};
	if (err != OK)
		return err;
	if (chunk.is_compressed) {
		if (!reader->decompress ||
		    !reader->decompress(chunk.body[STREAM_OUT], &reader->decompressed))
			return handle_damage(reader);
		chunk.body[STREAM_OUT] = buffer_bytes(&reader->decompressed);
	}
	if (reader->held.len == 0)
		return take_block(reader, &chunk, entries);
	take_checksums(reader, chunk.body[STREAM_OUT]);
	return check_block(reader, buffer_bytes(&reader->held), entries);
}

/* --- Reports --- */

struct results_text results_reader_node(const struct results_reader *reader)
{
	const struct result_source *source = &reader->source;
	const char *role = id_equal(source->worker, source->copy_node) ? "scheduler" : "worker";
	struct results_text text;

	if (source->worker_name[0])
		snprintf(text.s, sizeof(text.s), "%s %s", role, source->worker_name);
	else
		snprintf(text.s, sizeof(text.s), "%s %.8s", role, id_text(source->worker).s);
	return text;
}

struct results_text results_reader_failure(const struct results_reader *reader, struct bytes why)
{
	const struct result_source *source = &reader->source;
	struct results_text text;

	if (reader->damaged_count == DAMAGED_READS_MAX)
		why = BYTES("no intact copy was found; run the job again");
	if (reader->has_vanished)
		snprintf(text.s, sizeof(text.s),
			 "cannot download the files of job %.8s: they were removed during the "
			 "download; see `witan job show %.8s`",
			 id_text(source->attempt.job).s, id_text(source->attempt.job).s);
	else if (reader->damaged_count > 0)
		snprintf(text.s, sizeof(text.s),
			 "cannot download the files of job %.8s: %s is damaged after byte %" PRIu64
			 ": %.*s",
			 id_text(source->attempt.job).s,
			 spool_path(source->attempt, RESULTS_FILE).s, reader->offset, (int)why.len,
			 why.len > 0 ? (const char *)why.data : "");
	else if (source->was_lost && reader->offset == 0)
		snprintf(text.s, sizeof(text.s),
			 "cannot download the files of job %.8s, step %u: its attempt was lost",
			 id_text(source->attempt.job).s, source->attempt.step + 1);
	else if (source->worker_is_removed)
		snprintf(
			text.s, sizeof(text.s),
			"cannot download the files of job %.8s: they are on the removed node %.8s; "
			"start that node, or run the job again",
			id_text(source->attempt.job).s, id_text(source->worker).s);
	else
		snprintf(text.s, sizeof(text.s),
			 "cannot download the files of job %.8s from %.80s: %.*s",
			 id_text(source->attempt.job).s, results_reader_node(reader).s,
			 (int)why.len, why.len > 0 ? (const char *)why.data : "");
	return text;
}

void results_reader_scan(const struct results_reader *reader, struct bytes entries,
			 struct result_losses *losses)
{
	if (reader->offset == RESULTS_HEADER_SIZE + entries.len)
		result_losses_begin_archive(losses, reader->changed_size);
	result_losses_scan(losses, entries);
}

struct bytes results_reader_merge(const struct results_reader *reader, struct bytes entries,
				  struct result_origin origin, struct result_merger *merger)
{
	if (!merger)
		return entries;
	if (reader->offset == RESULTS_HEADER_SIZE + entries.len)
		result_merger_begin_archive(merger, origin, reader->changed_size);
	return result_merger_pass(merger, entries);
}

static bool are_of_one_job(const struct results_page *page, uint32_t a, uint32_t b)
{
	return b < page->count &&
	       id_equal(page->sources[a].attempt.job, page->sources[b].attempt.job);
}

void results_page_put_last_step_first(struct results_page *page)
{
	for (uint32_t start = 0, end = 0; start < page->count; start = end) {
		while (are_of_one_job(page, start, end))
			end++;
		for (uint32_t low = start, high = end - 1; low < high; low++, high--) {
			const struct result_source source = page->sources[low];

			page->sources[low] = page->sources[high];
			page->sources[high] = source;
		}
	}
}

struct result_origin results_page_origin(const struct results_page *page, uint32_t source)
{
	const struct result_source *s = &page->sources[source];
	const bool is_element = !id_equal(s->attempt.job, page->job);
	const bool has_steps = are_of_one_job(page, source, source + 1) ||
			       (source > 0 && are_of_one_job(page, source, source - 1));

	return (struct result_origin){.element = is_element ? s->index : ORIGIN_NONE,
				      .step = has_steps ? s->attempt.step : ORIGIN_NONE};
}

void results_page_end_source(const struct results_page *page, uint32_t source,
			     struct result_losses *losses)
{
	const struct result_source *ended = &page->sources[source];
	const struct id job = ended->attempt.job;
	char element[32];

	if (result_source_has_verdict(ended))
		result_losses_add_verdict(losses);
	if (ended->job_has_failed)
		result_losses_add_failure(losses);
	if (id_equal(job, page->job) ||
	    (source + 1 < page->count && id_equal(job, ended[1].attempt.job)))
		return;
	if (id_equal(job_array_element_id(page->job, ended->index), job))
		snprintf(element, sizeof(element), "%.8s.%" PRIu32, id_text(page->job).s,
			 ended->index);
	else /* not an element of an array */
		snprintf(element, sizeof(element), "%.8s", id_text(job).s);
	result_losses_end_element(losses, element);
}

bool result_source_has_verdict(const struct result_source *source)
{
	return source->job_end_reason == END_REASON_MISSING_OUTPUT;
}

struct bytes results_page_required(const struct results_page *page)
{
	return job_files_required(page->download, page->optional_count);
}

bool results_page_is_single(const struct results_page *page, uint32_t cursor)
{
	return page->count == 1 && page->cursor == 0 && cursor == 0;
}

struct bytes results_trailer(void)
{
	return bytes_of(trailer, sizeof(trailer));
}

void results_request_chunk(const struct peer *to, enum link_purpose purpose, uint64_t request_id,
			   struct results_chunk chunk, struct outbox *outbox)
{
	const struct output_request args = {.attempt = chunk.attempt,
					    .offset[STREAM_OUT] = chunk.offset,
					    .results = true,
					    .use = chunk.use};
	const struct bytes encoded = OUTBOX_ENCODE(outbox, output_request_encode, &args);
	const struct rpc_request request = {.method = RPC_OUTPUT,
					    .node = chunk.worker,
					    .uid = UINT32_MAX,
					    .arguments = encoded};

	outbox_send_request(outbox, to, purpose, request_id, &request);
}
