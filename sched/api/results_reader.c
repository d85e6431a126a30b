/* The client's side of reading result archives. */
#include "sched/api/results_reader.h"

#include "core/base/must.h"
#include "core/machine/respond.h"
#include "sched/proto/output_protocol.h"

static const uint8_t trailer[1024] = {0};

void results_reader_encode(const struct result_source *source, uint64_t offset, struct buffer *out)
{
	const struct output_request request = {
		.attempt = source->attempt, .offset[STREAM_OUT] = offset, .results = true};
	enum err err = output_request_encode(&request, out);

	must(err == OK);
}

enum err results_reader_take(struct results_reader *reader, struct bytes response,
			     struct bytes *entries)
{
	const struct output_request request = {.offset[STREAM_OUT] = reader->offset};
	const size_t skipped = reader->offset == 0 ? RESULTS_HEADER_SIZE : 0;
	struct output_chunk chunk;
	uint64_t end = reader->end;
	enum err err = output_chunk_decode(response, &request, &chunk);

	if (err != OK)
		return err;
	const struct bytes data = chunk.body[STREAM_OUT];

	if (reader->offset == 0) {
		if (results_archive_size(data) < sizeof(trailer))
			return ERR_NOT_FOUND;
		const uint64_t all = results_archive_size(data) - sizeof(trailer);
		const uint64_t changed = get_u64(data.data + RESULTS_CHANGED_OFFSET);

		if (changed > all)
			return ERR_MALFORMED;
		end = RESULTS_HEADER_SIZE + (reader->changed_only ? changed : all);
	}
	const size_t len = end - reader->offset < OUTPUT_CHUNK_MAX ? (size_t)(end - reader->offset)
								   : OUTPUT_CHUNK_MAX;

	if (data.len < len)
		return ERR_TRUNCATED;
	*entries = bytes_of(data.data + skipped, len - skipped);
	reader->offset += len;
	reader->end = end;
	return OK;
}

struct bytes results_trailer(void)
{
	return bytes_of(trailer, sizeof(trailer));
}

void results_request_chunk(const struct peer *worker, enum link_purpose purpose,
			   uint64_t request_id, struct results_chunk chunk, struct outbox *outbox)
{
	const struct output_request request = {.attempt = chunk.attempt,
					       .offset[STREAM_OUT] = chunk.offset,
					       .results = true,
					       .use = chunk.use};
	struct buffer arguments;

	buffer_init(&arguments, FILE_MESSAGE_MAX);
	enum err err = output_request_encode(&request, &arguments);
	must(err == OK);
	outbox_request(outbox, worker, purpose, request_id, RPC_OUTPUT, buffer_bytes(&arguments));
	buffer_fini(&arguments);
}
