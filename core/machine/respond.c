/* Encodes RPC responses and requests as frames. */
#include "core/machine/respond.h"

#include "core/base/must.h"

void outbox_respond(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		    uint64_t request_id, struct rpc_response response)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	if (rpc_response_encode(&response, &encoded) != OK) {
		response = (struct rpc_response){.code = EXIT_ERROR,
						 .error = BYTES("the response is too large")};
		buffer_clear(&encoded);
		must_ok(rpc_response_encode(&response, &encoded));
	}
	outbox_frame(outbox, to, purpose, FRAME_RESPONSE, request_id, buffer_bytes(&encoded));
}

void outbox_send_request(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
			 uint64_t request_id, const struct rpc_request *request)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	must_ok(rpc_request_encode(request, &encoded));
	outbox_frame(outbox, to, purpose, FRAME_REQUEST, request_id, buffer_bytes(&encoded));
}

void outbox_request(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		    uint64_t request_id, enum rpc_method method, struct bytes arguments)
{
	const struct rpc_request request = {.method = (uint8_t)method,
					    .node = to->id,
					    .uid = UINT32_MAX,
					    .arguments = arguments};

	outbox_send_request(outbox, to, purpose, request_id, &request);
}
