/* What is asked about output, and answered; the head of an index as it may stand on a damaged disk. */
#include <stdint.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/proto/output_protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct output_ask question = {.from = {7, 9}};
	struct output_ask ask;
	struct output_piece piece;
	struct index_head head;
	struct buffer out;

	buffer_init(&out, FRAME_MAX);
	if (output_ask_get(bytes_of(data, size), &ask) == OK) {
		must(ask.len[STREAM_OUT] + ask.len[STREAM_ERR] <= PIECE_MAX);
		must(ask.index_at == 0 || ask.index_at >= INDEX_HEAD);
		must(output_ask_put(&ask, &out) == OK);
		buffer_clear(&out);
	}
	if (output_piece_get(bytes_of(data, size), &question, &piece) == OK) {
		must(piece.at[STREAM_OUT] >= question.from[STREAM_OUT]);
		must(piece.index.len % INDEX_ENTRY == 0);
		must(output_piece_put(&piece, &out) == OK);
	}
	if (index_head_get(bytes_of(data, size), &head) == OK)
		must(head.cut[STREAM_OUT].from <= head.cut[STREAM_OUT].to);
	buffer_fini(&out);
	return 0;
}
