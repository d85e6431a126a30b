/* Codec for RPC_OUTPUT requests and responses. */
#include "sched/shared/proto/messages/output_protocol.h"

#include "core/base/codec.h"
#include "core/base/must.h"

CODEC_TABLE(request, output_request,
	    FIELD_ID(attempt.job),
	    FIELD_U32(attempt.step),
	    FIELD_U32(attempt.number),
	    /* The offsets are bounded so that adding a length cannot overflow. */
	    FIELD_U64_IN(offset[STREAM_OUT], 0, INT64_MAX),
	    FIELD_U64_IN(offset[STREAM_ERR], 0, INT64_MAX),
	    FIELD_U64(wait_ms),
	    FIELD_U64_IN(index_offset, 0, INT64_MAX),
	    FIELD_U32(len[STREAM_OUT]),
	    FIELD_U32(len[STREAM_ERR]),
	    FIELDS_IF_SET(FIELD_BOOL(results)),
	    FIELDS_IF_SET(FIELD_ENUM(use, RESULTS_USE_COUNT)),
	    FIELDS_IF_SET(FIELD_BOOL(was_damaged)),
	    FIELDS_IF_SET(FIELD_U8(is_no_confirmation)),
	    FIELDS_IF_SET(FIELD_BOOL(takes_compressed), FIELD_BOOL(is_remote)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_HOLD(hold)),
	    ALLOW_TRAILING_BYTES);

CODEC_TABLE(chunk, output_chunk,
	    FIELD_BOOL(eof),
	    FIELD_U64(total[STREAM_OUT]),
	    FIELD_U64(total[STREAM_ERR]),
	    FIELD_BIN(body[STREAM_OUT], OUTPUT_CHUNK_MAX),
	    FIELD_BIN(body[STREAM_ERR], OUTPUT_CHUNK_MAX),
	    FIELD_BIN(index, OUTPUT_INDEX_CHUNK_MAX),
	    FIELD_U64(offset[STREAM_OUT]),
	    FIELD_U64(offset[STREAM_ERR]),
	    FIELDS_IF_SET(FIELD_BOOL(serves_footer)),
	    FIELDS_IF_SET(FIELD_BOOL(is_compressed)),
	    ALLOW_TRAILING_BYTES);

enum err output_request_encode(const struct output_request *request, struct buffer *out)
{
	must(request->len[STREAM_OUT] <= OUTPUT_CHUNK_MAX - request->len[STREAM_ERR]);
	return codec_encode(request_table(), request, out);
}

enum err output_request_decode(struct bytes body, struct output_request *out)
{
	struct output_request request = {0};
	const enum err err = codec_decode(request_table(), body, &request);

	if (err != OK)
		return err;
	if ((uint64_t)request.len[STREAM_OUT] + request.len[STREAM_ERR] > OUTPUT_CHUNK_MAX ||
	    (request.index_offset != 0 && request.index_offset < OUTPUT_INDEX_HEADER_SIZE))
		return ERR_TOO_BIG;
	*out = request;
	return OK;
}

struct output_chunk output_chunk_of_results(struct bytes data, uint64_t offset,
					    block_coder *compress, struct buffer *storage)
{
	const bool is_compressed = compress && compress(data, storage);

	return (struct output_chunk){.body[STREAM_OUT] =
					     is_compressed ? buffer_bytes(storage) : data,
				     .offset[STREAM_OUT] = offset,
				     .serves_footer = true,
				     .is_compressed = is_compressed};
}

enum err output_chunk_encode(const struct output_chunk *chunk, struct buffer *out)
{
	must(chunk->index.len % OUTPUT_INDEX_ENTRY_SIZE == 0);
	return codec_encode(chunk_table(), chunk, out);
}

enum err output_chunk_decode(struct bytes body, const struct output_request *request,
			     struct output_chunk *out)
{
	struct output_chunk chunk = {0};
	const enum err err = codec_decode(chunk_table(), body, &chunk);

	if (err != OK)
		return err;
	if (chunk.index.len % OUTPUT_INDEX_ENTRY_SIZE != 0)
		return ERR_MALFORMED;
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (chunk.offset[i] < request->offset[i] || chunk.offset[i] > INT64_MAX)
			return ERR_MALFORMED;
	*out = chunk;
	return OK;
}
