/* What is asked about output, and answered; the head of an index as it may stand on a damaged disk. */
#include <stdint.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/messages/output_protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct output_request question = {.offset = {7, 9}};
	struct output_request ask;
	struct output_chunk piece;
	struct output_index_header head;
	struct buffer out;

	buffer_init(&out, FRAME_MAX);
	if (output_request_decode(bytes_of(data, size), &ask) == OK) {
		must(ask.len[STREAM_OUT] + ask.len[STREAM_ERR] <= OUTPUT_CHUNK_MAX);
		must(ask.index_offset == 0 || ask.index_offset >= OUTPUT_INDEX_HEADER_SIZE);
		must(output_request_encode(&ask, &out) == OK);
		buffer_clear(&out);
	}
	if (output_chunk_decode(bytes_of(data, size), &question, &piece) == OK) {
		must(piece.offset[STREAM_OUT] >= question.offset[STREAM_OUT]);
		must(piece.index.len % OUTPUT_INDEX_ENTRY_SIZE == 0);
		must(output_chunk_encode(&piece, &out) == OK);
	}
	if (output_index_header_decode(bytes_of(data, size), &head) == OK)
		must(head.gaps[STREAM_OUT].from <= head.gaps[STREAM_OUT].to);
	buffer_fini(&out);
	return 0;
}
