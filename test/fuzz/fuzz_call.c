/* Calls and answers from outside: refused whole, or packed again to the same. */
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void call_again(const struct rpc_request *c, size_t size)
{
	struct rpc_request same;
	struct buffer b;

	must(c->arguments.len < size);
	rpc_method_route(c->method);
	buffer_init(&b, FRAME_MAX);
	must(rpc_request_encode(c, &b) == OK);
	must(rpc_request_decode(buffer_bytes(&b), &same) == OK);
	must(same.method == c->method);
	must(strcmp(same.key, c->key) == 0);
	must(same.uid == c->uid);
	must(same.hops == c->hops);
	must(id_equal(same.node, c->node));
	must(bytes_equal(same.arguments, c->arguments));
	buffer_fini(&b);
}

static void answer_again(const struct rpc_response *a, size_t size)
{
	struct rpc_response same;
	struct buffer b;

	must(a->body.len + a->error.len < size);
	buffer_init(&b, FRAME_MAX);
	must(rpc_response_encode(a, &b) == OK);
	must(rpc_response_decode(buffer_bytes(&b), &same) == OK);
	must(same.code == a->code);
	must(bytes_equal(same.body, a->body));
	must(bytes_equal(same.error, a->error));
	buffer_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);
	struct rpc_request call;
	struct rpc_response answer;

	if (size > FRAME_MAX / 2)
		return 0;
	if (rpc_request_decode(body, &call) == OK)
		call_again(&call, size);
	if (rpc_response_decode(body, &answer) == OK)
		answer_again(&answer, size);
	return 0;
}
