/* POST /v1/rpc, which carries the requests of the remote CLI. */
#include "core/base/limits.h"
#include "net/http/builtin/builtin.h"

static const char content_type[] = "application/octet-stream";

/* The responses to a query are concatenated in a stream. */
static void on_response(struct exchange *x, uint32_t method, const struct rpc_response *response)
{
	AUTO_BUFFER encoded = BUFFER_INIT(2 * (size_t)FRAME_MAX);

	enum err err = rpc_response_encode(response, &encoded);

	if (method == RPC_USER_EVENT) {
		exchange_stream_write(x, buffer_bytes(&encoded), NULL);
		if (err != OK || exchange_rpc_is_last(RPC_USER_EVENT, response))
			exchange_stream_end(x, err == OK);
	} else if (err == OK) {
		exchange_respond(x, 200, content_type, buffer_bytes(&encoded));
	} else {
		exchange_fail(x, 500, "internal", "cannot encode the response");
	}
}

/* Only the client knows whether it reads typed cells. Its claims about the caller are dropped. */
static void forward(struct exchange *x, const struct rpc_request *received)
{
	struct rpc_request request = {.method = received->method,
				      .node = received->node,
				      .arguments = received->arguments,
				      .typed_cells = received->typed_cells};

	memcpy(request.key, received->key, sizeof(request.key));
	x->ops->rpc(x, &request, request.method, on_response);
}

void builtin_rpc(struct exchange *x)
{
	struct rpc_request request;
	enum err err = rpc_request_decode(x->body, &request);

	if (err == ERR_VERSION)
		exchange_fail(x, 400, "invalid_request",
			      "unknown request; the client may be newer than this scheduler");
	else if (err != OK)
		exchange_fail(x, 400, "invalid_request", "cannot decode the RPC request: %s",
			      err_text(err));
	else if (request.method != RPC_USER_EVENT || exchange_stream_begin(x, content_type))
		forward(x, &request);
}
