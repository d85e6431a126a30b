/* Responses of the transfer core. */
#include <stdio.h>

#include "core/base/must.h"
#include "sched/files/transfer/internal.h"

struct caller caller_of(const struct event *frame)
{
	return (struct caller){frame->frame.peer, frame->frame.purpose, frame->frame.request_id};
}

void caller_respond(const struct caller *caller, struct rpc_response response,
		    struct outbox *outbox)
{
	struct buffer frame = BUFFER_INIT(response.body.len + RPC_ERROR_MAX + FILE_MESSAGE_MAX);

	must_ok(rpc_response_encode(&response, &frame));
	outbox_frame(outbox, &caller->peer, caller->purpose, FRAME_RESPONSE, caller->request_id,
		     outbox_adopt(outbox, &frame));
}

void caller_refuse(const struct caller *caller, uint8_t code, const char *error,
		   struct outbox *outbox)
{
	caller_respond(caller, (struct rpc_response){.code = code, .error = bytes_str(error)},
		       outbox);
}

void caller_send_failure(const struct caller *caller, enum blob_state state, const char *node,
			 struct outbox *outbox)
{
	struct rpc_response response = blob_state_error(state);
	char error[RPC_ERROR_MAX];

	if (blob_state_is_storage_failure(state)) {
		snprintf(error, sizeof(error), "%s (node %s)", blob_state_text(state), node);
		response.error = bytes_str(error);
	}
	caller_respond(caller, response, outbox);
}

void caller_send_status(const struct caller *caller, const struct blob_status *status,
			struct outbox *outbox)
{
	const struct bytes body = OUTBOX_ENCODE(outbox, blob_status_encode, status);

	caller_respond(caller, (struct rpc_response){.body = body}, outbox);
}
