/* The messages that move a worker's results, and the list of those that it holds. */
#include "core/base/must.h"
#include "sched/proto/held_results.h"
#include "sched/proto/result_moves.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct result_moves moves;
	struct held_results held;
	struct buffer out;

	buffer_init(&out, FRAME_MAX);
	if (result_moves_decode(bytes_of(data, size), &moves) == OK)
		must(moves.count <= RESULT_MOVES_MAX && result_moves_encode(&moves, &out) == OK);
	if (held_results_decode(bytes_of(data, size), &held) == OK)
		for (size_t i = 0; i < held.move_states.len; i++)
			must(move_state_reason(held.move_states.data[i]) != NULL);
	buffer_fini(&out);
	return 0;
}
