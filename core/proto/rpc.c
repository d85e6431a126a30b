/* Codecs for the RPC request and response envelopes. */
#include "core/proto/rpc.h"

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define REQUEST_FIELDS  5u
#define RESPONSE_FIELDS 3u

/* Returns -1 for an unknown method. */
static int find_route(uint8_t method)
{
	switch (method) {
#define X(name, number, route)                                                                     \
	case name:                                                                                 \
		return route;
		RPC_METHODS(X)
#undef X
	default:
		return -1;
	}
}

enum rpc_route rpc_method_route(uint8_t method)
{
	int route = find_route(method);

	must(route >= 0);
	return (enum rpc_route)route;
}

/* True if `encoded` is exactly one msgpack array. */
static bool is_array(struct bytes encoded)
{
	struct unpack u;

	unpack_init(&u, encoded);
	unpack_skip(&u, unpack_array(&u, 0));
	return unpack_done(&u);
}

enum err rpc_request_encode(const struct rpc_request *request, struct buffer *out)
{
	struct bytes arguments =
		request->arguments.len == 0 ? RPC_NO_ARGUMENTS : request->arguments;
	struct pack p;

	must(find_route(request->method) >= 0);
	must(find_route(request->method) != ROUTE_NODE || !id_is_none(request->node));
	must(is_array(arguments));
	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_u64(&p, request->method);
	pack_id(&p, request->node);
	pack_u64(&p, request->uid);
	pack_u64(&p, request->hops);
	pack_bin(&p, arguments);
	return pack_end(&p);
}

enum err rpc_request_decode(struct bytes body, struct rpc_request *out)
{
	struct unpack u;
	struct rpc_request request;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, REQUEST_FIELDS);
	request.method = unpack_u8(&u);
	request.node = unpack_id(&u);
	request.uid = unpack_u32(&u);
	request.hops = unpack_u8(&u);
	request.arguments = unpack_bin(&u, FRAME_MAX);
	unpack_skip(&u, n - REQUEST_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);

	int route = find_route(request.method);
	if (route < 0)
		return ERR_VERSION;
	if (!unpack_done(&u) || !is_array(request.arguments))
		return ERR_MALFORMED;
	if (route == ROUTE_NODE && id_is_none(request.node))
		return ERR_MALFORMED;
	*out = request;
	return OK;
}

enum err rpc_response_encode(const struct rpc_response *response, struct buffer *out)
{
	struct bytes error = response->error;
	struct pack p;

	if (error.len > RPC_ERROR_MAX)
		error.len = RPC_ERROR_MAX;
	pack_init(&p, out);
	pack_array(&p, RESPONSE_FIELDS);
	pack_u64(&p, response->code);
	pack_bin(&p, response->body);
	pack_text(&p, error);
	return pack_end(&p);
}

/* The start of [0, body as bin 32, ""]. rpc_response_end() fills in the length. */
static const uint8_t ok_header[] = {0x93, EXIT_OK, 0xc6, 0, 0, 0, 0};

enum err rpc_response_begin(struct buffer *out)
{
	must(out->len == 0);
	return buffer_append(out, bytes_of(ok_header, sizeof(ok_header)));
}

enum err rpc_response_end(struct buffer *out)
{
	size_t len = out->len - sizeof(ok_header);

	must(out->len >= sizeof(ok_header));
	for (uint32_t i = 0; i < 4; i++)
		out->data[3 + i] = (uint8_t)(len >> (24 - 8 * i));
	return buffer_append(out, BYTES("\xa0"));
}

enum err rpc_response_decode(struct bytes body, struct rpc_response *out)
{
	struct unpack u;
	struct rpc_response response;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, RESPONSE_FIELDS);
	response.code = unpack_u8(&u);
	response.body = unpack_bin(&u, FRAME_MAX);
	response.error = unpack_text(&u, RPC_ERROR_MAX);
	if (unpack_end(&u, n - RESPONSE_FIELDS) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}
