/* Codecs for the RPC request and response envelopes. */
#include "core/proto/rpc.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

#define REQUEST_FIELDS  5u
#define TOKEN_FIELDS    2u
#define KEY_FIELDS      2u
#define RESPONSE_FIELDS 3u

/* True if `encoded` is exactly one msgpack array. */
static bool is_array(struct bytes encoded)
{
	struct unpack u = unpack_of(encoded);

	unpack_skip(&u, unpack_array(&u, 0));
	return unpack_done(&u);
}

enum err rpc_request_encode(const struct rpc_request *request, struct buffer *out)
{
	struct bytes arguments =
		request->arguments.len == 0 ? RPC_NO_ARGUMENTS : request->arguments;
	const bool has_account = request->account[0] && !request->has_token;
	const bool has_cells_field = request->typed_cells || has_account;
	const bool has_role_field = request->local_role != 0 || has_cells_field;
	const bool has_key = request->key[0] != '\0';
	const uint8_t method_or_marker = request->has_token ? RPC_TOKEN_MARKER : request->method;

	must(rpc_method_route(request->method) != ROUTE_NODE || !id_is_none(request->node));
	must(is_array(arguments));
	struct pack p = pack_message(
		out, REQUEST_FIELDS + (request->has_token ? TOKEN_FIELDS : has_role_field) +
			     has_cells_field + has_account + (has_key ? KEY_FIELDS : 0));
	pack_u64(&p, has_key ? RPC_KEY_MARKER : method_or_marker);
	pack_id(&p, request->node);
	pack_u64(&p, request->uid);
	pack_u64(&p, request->hops);
	pack_bin(&p, arguments);
	if (has_key) {
		pack_u64(&p, method_or_marker);
		pack_str(&p, request->key);
	}
	if (request->has_token) {
		pack_u64(&p, request->method);
		pack_bin(&p, request->token);
	} else if (has_role_field) {
		pack_u64(&p, request->local_role);
	}
	if (has_cells_field)
		pack_bool(&p, request->typed_cells);
	if (has_account)
		pack_str(&p, request->account);
	return pack_end(&p);
}

enum err rpc_request_encode_with_token(const struct rpc_request *request, struct bytes token,
				       struct buffer *out)
{
	struct rpc_request wrapped = {.method = request->method,
				      .node = request->node,
				      .arguments = request->arguments,
				      .has_token = true,
				      .token = token,
				      .typed_cells = request->typed_cells};

	memcpy(wrapped.key, request->key, sizeof(wrapped.key));
	return rpc_request_encode(&wrapped, out);
}

/* Any other value counts as no account. */
static void read_account(struct bytes field, char out[NAME_MAX_LEN + 1])
{
	struct unpack u = unpack_of(field);

	unpack_str(&u, out, NAME_MAX_LEN + 1);
	if (!unpack_done(&u))
		out[0] = '\0';
}

enum err rpc_request_decode(struct bytes body, struct rpc_request *out)
{
	struct unpack u;
	struct rpc_request request = {0};

	uint32_t n = unpack_begin(&u, body, REQUEST_FIELDS);
	request.method = unpack_u8(&u);
	request.node = unpack_id(&u);
	request.uid = unpack_u32(&u);
	request.hops = unpack_u8(&u);
	request.arguments = unpack_bin(&u, FRAME_MAX);
	if (request.method == RPC_KEY_MARKER && n >= REQUEST_FIELDS + KEY_FIELDS) {
		request.method = unpack_u8(&u);
		unpack_str(&u, request.key, sizeof(request.key));
		n -= KEY_FIELDS;
	}
	if (request.method == RPC_TOKEN_MARKER && n >= REQUEST_FIELDS + TOKEN_FIELDS) {
		request.has_token = true;
		request.method = unpack_u8(&u);
		request.token = unpack_bin(&u, FRAME_MAX);
		n -= TOKEN_FIELDS;
	} else if (n > REQUEST_FIELDS) {
		request.local_role = unpack_u8(&u);
		n--;
	}
	if (n > REQUEST_FIELDS) {
		request.typed_cells = bytes_equal(unpack_raw(&u, FRAME_MAX), BYTES("\xc3"));
		n--;
	}
	if (n > REQUEST_FIELDS && !request.has_token) {
		read_account(unpack_raw(&u, FRAME_MAX), request.account);
		n--;
	}
	unpack_skip(&u, n - REQUEST_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);

	if (!rpc_method_info(request.method)->known)
		return ERR_VERSION;
	if (!unpack_done(&u) || !is_array(request.arguments))
		return ERR_MALFORMED;
	if (rpc_method_route(request.method) == ROUTE_NODE && id_is_none(request.node))
		return ERR_MALFORMED;
	*out = request;
	return OK;
}

enum err rpc_response_encode(const struct rpc_response *response, struct buffer *out)
{
	struct bytes error = response->error;

	if (error.len > RPC_ERROR_MAX)
		error.len = RPC_ERROR_MAX;
	struct pack p = pack_message(out, RESPONSE_FIELDS + (response->kind != RPC_ERROR_OTHER));
	pack_u64(&p, response->code);
	pack_bin(&p, response->body);
	pack_text(&p, error);
	if (response->kind != RPC_ERROR_OTHER)
		pack_u64(&p, response->kind);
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

/* Peek at the optional field. A value from a later version counts as no kind. */
static enum rpc_error_kind peek_error_kind(struct unpack rest, uint8_t code)
{
	uint64_t kind = unpack_u64(&rest);

	if (code != EXIT_OK && kind != RPC_ERROR_OTHER && kind < RPC_ERROR_KIND_COUNT)
		return (enum rpc_error_kind)kind;
	return code == EXIT_DENIED ? RPC_ERROR_FORBIDDEN : RPC_ERROR_OTHER;
}

enum err rpc_response_decode(struct bytes body, struct rpc_response *out)
{
	struct unpack u;
	struct rpc_response response;

	uint32_t n = unpack_begin(&u, body, RESPONSE_FIELDS);
	response.code = unpack_u8(&u);
	response.body = unpack_bin(&u, FRAME_MAX);
	response.error = unpack_text(&u, RPC_ERROR_MAX);
	response.kind = peek_error_kind(u, response.code);
	if (unpack_end(&u, n - RESPONSE_FIELDS) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}
