/* Pipelined reading and interleaving of an attempt's stdout and stderr. */
#include "sched/shared/api/output_merge.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

static bool is_resuming(const struct merge_start *start)
{
	return start->offset[STREAM_OUT] > 0 || start->offset[STREAM_ERR] > 0;
}

void merge_init(struct output_merge *m, struct attempt attempt, const struct merge_start *start,
		bool with_stdout, bool with_stderr)
{
	*m = (struct output_merge){.attempt = attempt,
				   .start = *start,
				   .seeking = start->since_us > 0 ||
					      start->tail_bytes < UINT64_MAX || is_resuming(start),
				   .selected = {with_stdout, with_stderr},
				   .window = MERGE_WINDOW,
				   .index_offset = OUTPUT_INDEX_HEADER_SIZE};
}

void merge_fini(struct output_merge *m)
{
	free(m->entries);
	*m = (struct output_merge){0};
}

/* --- requests --- */

/* Request up to one chunk of the data that the index describes, in index order. */
static void request_indexed(struct output_merge *m, struct output_request *request)
{
	uint64_t budget = OUTPUT_CHUNK_MAX;

	for (uint32_t i = 0; i < m->entry_count && budget > 0; i++)
		for (uint32_t stream = 0; stream < STREAM_COUNT && budget > 0; stream++) {
			uint64_t size = m->entries[i].size[stream];
			uint64_t len = m->selected[stream] && size > m->requested[stream]
					       ? size - m->requested[stream]
					       : 0;

			len = len < budget ? len : budget;
			request->len[stream] += (uint32_t)len;
			m->requested[stream] += len;
			budget -= len;
		}
}

static bool has_unrequested_data(const struct output_merge *m)
{
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
		if (m->selected[stream] && m->indexed[stream] > m->requested[stream])
			return true;
	return false;
}

bool merge_next_request(struct output_merge *m, uint64_t timeout_ms, struct output_request *out)
{
	struct output_request request = {.attempt = m->attempt};

	if (m->eof || (m->needs_resync && m->in_flight > m->polling))
		return false;
	if (m->needs_resync)
		memcpy(m->requested, m->printed, sizeof(m->requested));
	m->needs_resync = false;
	memcpy(request.offset, m->requested, sizeof(request.offset));
	if (m->seeking) {
		if (m->polling)
			return false;
		m->polling = true;
		request.index_offset = m->index_offset;
	} else if (has_unrequested_data(m)) {
		if (m->in_flight - m->polling >= (m->serialize ? 1 : m->window))
			return false;
		request_indexed(m, &request);
	} else {
		if (m->polling || (m->serialize && m->in_flight > 0))
			return false;
		m->polling = true;
		request.index_offset = m->index_offset;
		request.wait_ms = timeout_ms;
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
			request.len[stream] = m->selected[stream] ? OUTPUT_CHUNK_MAX / 2 : 0;
	}
	m->in_flight++;
	*out = request;
	return true;
}

/* --- responses --- */

static void add_entry(struct output_merge *m, const struct output_index_entry *entry)
{
	GROW(m->entries, m->entry_capacity, m->entry_count + 1, 64);
	m->entries[m->entry_count++] = *entry;
}

/* Each index read starts with the last known entry, because that entry may have grown. */
static void append_index(struct output_merge *m, uint64_t offset, struct bytes index)
{
	if (offset != m->index_offset || index.len == 0)
		return;
	if (m->entry_count > 0)
		m->entry_count--;
	for (size_t i = 0; i < index.len; i += OUTPUT_INDEX_ENTRY_SIZE) {
		struct output_index_entry entry = output_index_entry_decode(index.data + i);

		/* Sizes never decrease; a torn entry must not move them back. */
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
			entry.size[stream] = max_u64(entry.size[stream], m->indexed[stream]);
			m->indexed[stream] = entry.size[stream];
		}
		add_entry(m, &entry);
	}
	m->index_offset = offset + index.len - OUTPUT_INDEX_ENTRY_SIZE;
}

/* Emit a stream up to offset `end`. Returns false if the chunk ends before that. */
static bool emit_up_to(struct output_merge *m, uint32_t stream, uint64_t end, uint64_t wall_us,
		       const struct output_chunk *chunk, const struct merge_sink *sink)
{
	uint64_t available_end = chunk->offset[stream] + chunk->body[stream].len;

	if (!m->selected[stream] || m->printed[stream] >= end)
		return true;
	if (m->printed[stream] < chunk->offset[stream]) {
		sink->on_gap(sink->context, stream, chunk->offset[stream] - m->printed[stream]);
		m->printed[stream] = chunk->offset[stream];
		m->has_gap = true;
	}
	available_end = MIN(available_end, end);
	if (available_end > m->printed[stream]) {
		sink->on_data(sink->context, stream, wall_us,
			      bytes_of(chunk->body[stream].data +
					       (m->printed[stream] - chunk->offset[stream]),
				       (size_t)(available_end - m->printed[stream])));
		m->printed[stream] = available_end;
	}
	return m->printed[stream] >= end;
}

static void emit_chunk(struct output_merge *m, const struct output_chunk *chunk,
		       const struct merge_sink *sink)
{
	uint32_t done = 0;
	bool complete = true;

	for (; done < m->entry_count; done++) {
		const struct output_index_entry *entry = &m->entries[done];

		for (uint32_t stream = 0; stream < STREAM_COUNT && complete; stream++)
			complete = emit_up_to(m, stream, entry->size[stream], entry->wall_us, chunk,
					      sink);
		if (!complete)
			break;
	}
	/* Keep the last entry, which may still grow. */
	if (done > 0 && done == m->entry_count)
		done--;
	m->entry_count -= done;
	if (done > 0)
		memmove(m->entries, m->entries + done, m->entry_count * sizeof(*m->entries));
	/* Emit any data beyond the end of the index. */
	for (uint32_t stream = 0; stream < STREAM_COUNT && complete; stream++)
		(void)emit_up_to(m, stream, chunk->offset[stream] + chunk->body[stream].len, 0,
				 chunk, sink);
}

/* --- seeking --- */

static void seek_to(struct output_merge *m, const uint64_t offsets[STREAM_COUNT],
		    uint32_t first_entry)
{
	memcpy(m->start_offset, offsets, sizeof(m->start_offset));
	memcpy(m->printed, offsets, sizeof(m->printed));
	memcpy(m->requested, offsets, sizeof(m->requested));
	m->entry_count -= first_entry;
	if (first_entry > 0)
		memmove(m->entries, m->entries + first_entry, m->entry_count * sizeof(*m->entries));
}

/* Skip the entries written before start.since_us. */
static void seek_to_time(struct output_merge *m)
{
	uint64_t offsets[STREAM_COUNT] = {0};
	uint32_t i = 0;

	for (; i < m->entry_count && m->entries[i].wall_us < m->start.since_us; i++)
		memcpy(offsets, m->entries[i].size, sizeof(offsets));
	seek_to(m, offsets, i == m->entry_count && i > 0 ? i - 1 : i);
}

static uint64_t selected_size(const struct output_merge *m, const uint64_t size[STREAM_COUNT])
{
	return (m->selected[STREAM_OUT] ? size[STREAM_OUT] : 0) +
	       (m->selected[STREAM_ERR] ? size[STREAM_ERR] : 0);
}

/* Skip all but the last start.tail_bytes of the selected streams, in index order. */
static void seek_to_tail(struct output_merge *m)
{
	uint64_t offsets[STREAM_COUNT] = {0}, total = selected_size(m, m->size_at_seek);
	uint64_t skip = total > m->start.tail_bytes ? total - m->start.tail_bytes : 0;
	uint32_t i = 0;

	for (; i < m->entry_count && selected_size(m, m->entries[i].size) <= skip; i++)
		memcpy(offsets, m->entries[i].size, sizeof(offsets));
	skip -= min_u64(selected_size(m, offsets), skip);
	for (uint32_t stream = 0; stream < STREAM_COUNT && i < m->entry_count; stream++) {
		uint64_t len =
			m->selected[stream] ? m->entries[i].size[stream] - offsets[stream] : 0;

		len = len < skip ? len : skip;
		offsets[stream] += len;
		skip -= len;
	}
	seek_to(m, offsets, i == m->entry_count && i > 0 ? i - 1 : i);
}

bool merge_is_caught_up(const struct output_merge *m)
{
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
		if (m->selected[stream] && m->printed[stream] < m->size_at_seek[stream])
			return false;
	return !m->seeking;
}

static void complete_request(struct output_merge *m, const struct output_request *request)
{
	must(m->in_flight > 0);
	m->in_flight--;
	if (request->index_offset > 0)
		m->polling = false;
}

/* A stream is shorter than the index claims, for example after a power failure. Treat the current
 * position as its end, so that the other stream does not wait for it, and go back to polling. */
static void handle_truncation(struct output_merge *m, const struct output_request *request,
			      const struct output_chunk *chunk)
{
	const bool is_poll = request->index_offset > 0;

	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		const uint64_t end = m->printed[stream];

		if (request->len[stream] == 0 || chunk->body[stream].len > 0 ||
		    chunk->offset[stream] != end || (is_poll && m->indexed[stream] <= end))
			continue;
		for (uint32_t i = 0; i < m->entry_count; i++)
			m->entries[i].size[stream] = min_u64(m->entries[i].size[stream], end);
		m->truncated_from[stream] = max_u64(m->truncated_from[stream], m->indexed[stream]);
		m->indexed[stream] = end;
		m->size_at_seek[stream] = min_u64(m->size_at_seek[stream], end);
		m->needs_resync |= !is_poll;
		m->serialize =
			true; /* or each poll could start behind another read that fails so */
	}
}

/* The worker does not know the sizes of a lost attempt's output, so only the index shows this gap. */
static void report_truncation(struct output_merge *m, const struct merge_sink *sink)
{
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		const uint64_t size = max_u64(m->truncated_from[stream], m->indexed[stream]);

		if (!m->selected[stream] || m->printed[stream] >= size)
			continue;
		sink->on_gap(sink->context, stream, size - m->printed[stream]);
		m->printed[stream] = size;
		m->has_gap = true;
	}
}

void merge_handle_response(struct output_merge *m, const struct output_request *request,
			   const struct output_chunk *response, const struct merge_sink *sink)
{
	struct output_chunk chunk = *response;
	bool finished = chunk.eof && request->index_offset > 0;

	complete_request(m, request);
	if (request->index_offset > 0)
		append_index(m, request->index_offset, chunk.index);
	if (m->seeking) {
		m->seeking = chunk.index.len == OUTPUT_INDEX_CHUNK_MAX;
		memcpy(m->size_at_seek, m->indexed, sizeof(m->size_at_seek));
		if (!m->seeking && is_resuming(&m->start))
			seek_to(m, m->start.offset, 0);
		else if (!m->seeking && m->start.since_us > 0)
			seek_to_time(m);
		else if (!m->seeking)
			seek_to_tail(m);
		return;
	}
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		if (request->len[stream] == 0)
			chunk.offset[stream] = m->printed[stream]; /* not requested */
		else if (request->offset[stream] > m->printed[stream])
			m->needs_resync = true;
	}
	/* A read that falls into a gap is always answered after the reads behind it. Repeating it
	 * in a pipeline would be overtaken again, so send it alone. */
	m->serialize = m->needs_resync;
	if (m->needs_resync)
		return;
	handle_truncation(m, request, &chunk);
	emit_chunk(m, &chunk, sink);
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		if (m->selected[stream] &&
		    m->printed[stream] < chunk.offset[stream] + chunk.body[stream].len)
			finished = false;
		m->requested[stream] = MAX(m->requested[stream], m->printed[stream]);
	}
	m->eof = finished;
	if (finished)
		report_truncation(m, sink);
}

void merge_handle_failure(struct output_merge *m, const struct output_request *request)
{
	complete_request(m, request);
	m->window = m->window > 1 ? m->window / 2 : 1;
	m->needs_resync = true;
}

void merge_reset_requests(struct output_merge *m)
{
	m->in_flight = 0;
	m->polling = false;
	m->needs_resync = true;
}
