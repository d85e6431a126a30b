/* Gaps, missing ends and the index in a response with output. */
#include "sched/shared/proto/exec/output_reply.h"

#include "core/base/minmax.h"
#include "core/base/must.h"

const char *output_part_file(enum output_part part)
{
	static const char *const names[OUTPUT_PART_COUNT] = {"out.index", "out", "err"};

	return names[part];
}

struct output_reply output_reply_begin(const struct output_request *request)
{
	return (struct output_reply){
		.request = *request,
		.offset = {request->offset[STREAM_OUT], request->offset[STREAM_ERR]}};
}

void output_reply_fini(struct output_reply *reply)
{
	for (uint32_t i = 0; i < OUTPUT_PART_COUNT; i++)
		buffer_fini(&reply->parts[i]);
}

uint64_t output_reply_prepare(struct output_reply *reply, enum output_part part)
{
	const struct output_request *request = &reply->request;

	buffer_clear(&reply->parts[part]);
	if (part == PART_INDEX) {
		reply->parts[part].limit = request->index_offset > 0 ? OUTPUT_INDEX_CHUNK_MAX : 0;
		return request->index_offset;
	}
	reply->parts[part].limit = request->len[part - PART_OUT];
	return reply->offset[part - PART_OUT];
}

static bool skip_gap(struct output_reply *reply, uint32_t stream, const struct output_gap *gap)
{
	struct buffer *data = &reply->parts[PART_OUT + stream];

	if (reply->offset[stream] >= gap->to || reply->request.len[stream] == 0)
		return false;
	if (reply->offset[stream] >= gap->from) {
		reply->offset[stream] = gap->to;
		return true;
	}
	if (reply->offset[stream] + data->len > gap->from)
		data->len = (size_t)(gap->from - reply->offset[stream]);
	return false;
}

bool output_reply_skip_gaps(struct output_reply *reply, const struct output_index_header *header)
{
	const bool out_in_gap = skip_gap(reply, STREAM_OUT, &header->gaps[STREAM_OUT]);
	const bool err_in_gap = skip_gap(reply, STREAM_ERR, &header->gaps[STREAM_ERR]);

	return out_in_gap || err_in_gap;
}

/* A file can be shorter than its recorded size, after truncation (`> /dev/stdout`) or a power
 * failure. Skip the missing range like a gap. */
static void skip_missing_tail(struct output_reply *reply, uint32_t stream)
{
	if (reply->ended && !reply->file_missing && reply->request.len[stream] > 0 &&
	    reply->parts[PART_OUT + stream].len == 0 &&
	    reply->offset[stream] < reply->final_entry.size[stream])
		reply->offset[stream] = reply->final_entry.size[stream];
}

/* A job that wrote only just before exiting has no index. Date all its output at the exit. */
static void append_final_entry(struct buffer *index, const struct output_index_entry *final_entry)
{
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE];

	output_index_entry_encode(final_entry, entry);
	must_ok(buffer_append(index, bytes_of(entry, sizeof(entry))));
}

/* Hold back data beyond the last index entry until a later response: its order is not known yet. */
static void trim_to_index(struct output_reply *reply)
{
	struct buffer *index = &reply->parts[PART_INDEX];

	index->len -= index->len % OUTPUT_INDEX_ENTRY_SIZE;
	if (reply->ended && index->len == 0 &&
	    reply->request.index_offset == OUTPUT_INDEX_HEADER_SIZE)
		append_final_entry(index, &reply->final_entry);
	if (index->len == 0 || (reply->ended && index->len < OUTPUT_INDEX_CHUNK_MAX))
		return;
	const struct output_index_entry last =
		output_index_entry_decode(index->data + index->len - OUTPUT_INDEX_ENTRY_SIZE);

	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		struct buffer *data = &reply->parts[PART_OUT + i];
		const uint64_t indexed_len = last.size[i] - min_u64(last.size[i], reply->offset[i]);

		data->len = (size_t)min_u64(data->len, indexed_len);
	}
}

/* Whether the read reached the recorded size or, if that is unknown (0), the end of the file. */
static bool is_at_eof(const struct output_reply *reply, uint32_t stream)
{
	const struct buffer *data = &reply->parts[PART_OUT + stream];
	const uint64_t size = reply->final_entry.size[stream];

	if (reply->request.len[stream] == 0)
		return true;
	return size > 0 ? reply->offset[stream] + data->len >= size : data->len < data->limit;
}

struct output_chunk output_reply_finish(struct output_reply *reply)
{
	struct output_chunk chunk = {.eof = reply->ended};

	skip_missing_tail(reply, STREAM_OUT);
	skip_missing_tail(reply, STREAM_ERR);
	trim_to_index(reply);
	chunk.index = buffer_bytes(&reply->parts[PART_INDEX]);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		chunk.offset[i] = reply->offset[i];
		chunk.body[i] = buffer_bytes(&reply->parts[PART_OUT + i]);
		chunk.total[i] =
			max_u64(reply->final_entry.size[i], chunk.offset[i] + chunk.body[i].len);
		chunk.eof = chunk.eof && is_at_eof(reply, i);
	}
	return chunk;
}
