/* Codec for RPC_OUTPUT requests and responses. */
#include "sched/proto/output_protocol.h"

#include "core/base/must.h"
#include "core/base/pack.h"

enum { REQUEST_LEGACY_FIELDS = 6, REQUEST_FIELDS = 9, CHUNK_LEGACY_FIELDS = 5, CHUNK_FIELDS = 8 };

enum err output_request_encode(const struct output_request *request, struct buffer *out)
{
	struct pack p;

	must(request->len[STREAM_OUT] <= OUTPUT_CHUNK_MAX - request->len[STREAM_ERR]);
	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS + (request->results ? 1u : 0u));
	pack_id(&p, request->attempt.job);
	pack_u64(&p, request->attempt.step);
	pack_u64(&p, request->attempt.number);
	pack_u64(&p, request->offset[STREAM_OUT]);
	pack_u64(&p, request->offset[STREAM_ERR]);
	pack_u64(&p, request->wait_ms);
	pack_u64(&p, request->index_offset);
	pack_u64(&p, request->len[STREAM_OUT]);
	pack_u64(&p, request->len[STREAM_ERR]);
	if (request->results)
		pack_bool(&p, true);
	return pack_end(&p);
}

enum err output_request_decode(struct bytes body, struct output_request *out)
{
	struct output_request request = {.len = {OUTPUT_CHUNK_DEFAULT, OUTPUT_CHUNK_DEFAULT}};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, REQUEST_LEGACY_FIELDS);
	request.attempt.job = unpack_id(&u);
	request.attempt.step = unpack_u32(&u);
	request.attempt.number = unpack_u32(&u);
	request.offset[STREAM_OUT] = unpack_u64(&u);
	request.offset[STREAM_ERR] = unpack_u64(&u);
	request.wait_ms = unpack_u64(&u);
	request.legacy = count < REQUEST_FIELDS;
	if (!request.legacy) {
		request.index_offset = unpack_u64(&u);
		request.len[STREAM_OUT] = unpack_u32(&u);
		request.len[STREAM_ERR] = unpack_u32(&u);
		if (request.len[STREAM_OUT] > OUTPUT_CHUNK_MAX ||
		    request.len[STREAM_ERR] > OUTPUT_CHUNK_MAX - request.len[STREAM_OUT] ||
		    (request.index_offset != 0 && request.index_offset < OUTPUT_INDEX_HEADER_SIZE))
			unpack_fail(&u, ERR_TOO_BIG);
	}
	if (count > REQUEST_FIELDS) {
		request.results = unpack_bool(&u);
		count--;
	}
	/* Bound the offsets so that adding a length cannot overflow. */
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (request.offset[i] > INT64_MAX || request.index_offset > INT64_MAX)
			unpack_fail(&u, ERR_TOO_BIG);
	if (unpack_err(&u) == OK)
		unpack_skip(&u, count - (request.legacy ? REQUEST_LEGACY_FIELDS : REQUEST_FIELDS));
	if (unpack_err(&u) == OK)
		*out = request;
	return unpack_err(&u);
}

enum err output_chunk_encode(const struct output_chunk *chunk, struct buffer *out)
{
	struct pack p;

	must(chunk->index.len % OUTPUT_INDEX_ENTRY_SIZE == 0);
	pack_init(&p, out);
	pack_array(&p, CHUNK_FIELDS);
	pack_bool(&p, chunk->eof);
	pack_u64(&p, chunk->total[STREAM_OUT]);
	pack_u64(&p, chunk->total[STREAM_ERR]);
	pack_bin(&p, chunk->body[STREAM_OUT]);
	pack_bin(&p, chunk->body[STREAM_ERR]);
	pack_bin(&p, chunk->index);
	pack_u64(&p, chunk->offset[STREAM_OUT]);
	pack_u64(&p, chunk->offset[STREAM_ERR]);
	return pack_end(&p);
}

enum err output_chunk_decode(struct bytes body, const struct output_request *request,
			     struct output_chunk *out)
{
	struct output_chunk chunk = {
		.offset = {request->offset[STREAM_OUT], request->offset[STREAM_ERR]}};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, CHUNK_LEGACY_FIELDS);
	chunk.eof = unpack_bool(&u);
	chunk.total[STREAM_OUT] = unpack_u64(&u);
	chunk.total[STREAM_ERR] = unpack_u64(&u);
	chunk.body[STREAM_OUT] = unpack_bin(&u, OUTPUT_CHUNK_MAX);
	chunk.body[STREAM_ERR] = unpack_bin(&u, OUTPUT_CHUNK_MAX);
	if (count >= CHUNK_FIELDS) {
		chunk.index = unpack_bin(&u, OUTPUT_INDEX_CHUNK_MAX);
		chunk.offset[STREAM_OUT] = unpack_u64(&u);
		chunk.offset[STREAM_ERR] = unpack_u64(&u);
	}
	if (chunk.index.len % OUTPUT_INDEX_ENTRY_SIZE != 0)
		unpack_fail(&u, ERR_MALFORMED);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (chunk.offset[i] < request->offset[i] || chunk.offset[i] > INT64_MAX)
			unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		unpack_skip(&u,
			    count - (count >= CHUNK_FIELDS ? CHUNK_FIELDS : CHUNK_LEGACY_FIELDS));
	if (unpack_err(&u) == OK)
		*out = chunk;
	return unpack_err(&u);
}
