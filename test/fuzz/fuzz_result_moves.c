/* The messages that move a worker's results. */
#include "core/base/must.h"
#include "sched/shared/proto/results/result_moves.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct result_moves moves;
	struct buffer out;

	buffer_init(&out, FRAME_MAX);
	if (result_moves_decode(bytes_of(data, size), &moves) == OK)
		must(moves.count <= RESULT_MOVES_MAX && result_moves_encode(&moves, &out) == OK);
	buffer_fini(&out);
	return 0;
}
