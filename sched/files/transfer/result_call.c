/* Requests for the chunks of result archives, and their responses. */
#include "sched/files/transfer/internal.h"
#include "sched/shared/api/results_reader.h"

void result_call_worker(const struct peer *to, const struct result_copy *copy, uint64_t offset,
			uint64_t request_id, struct outbox *outbox)
{
	const struct results_chunk chunk = {copy->worker, copy->attempt, offset, RESULTS_COPY};

	results_request_chunk(to, PURPOSE_BULK, request_id, chunk, outbox);
}

bool result_call_matches(const struct event *event, const struct peer *peer, uint64_t request_id,
			 struct rpc_response *out)
{
	return event->kind == EVENT_FRAME && request_id != 0 &&
	       event->frame.request_id == request_id && id_equal(event->frame.peer.id, peer->id) &&
	       rpc_response_decode(event->frame.body, out) == OK;
}

enum copy_state result_call_content(const struct rpc_response *response, struct bytes *out)
{
	struct output_chunk chunk;

	if (response->code != EXIT_OK)
		return response->kind == RPC_ERROR_NOT_FOUND ? COPY_LOST : COPY_UNREACHABLE;
	if (output_chunk_decode(response->body, &(struct output_request){0}, &chunk) != OK)
		return COPY_UNREACHABLE;
	*out = chunk.body[STREAM_OUT];
	return out->len > 0 ? COPY_PENDING : COPY_LOST;
}
