/* Matches requests to the responses that have arrived ahead of them. */
#include "cli/client/prefetched.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"

enum response_state {
	RESPONSE_UNCLAIMED,
	RESPONSE_CLAIMED,
	RESPONSE_DELIVERED,
};

struct prefetched_response {
	enum response_state state;
	uint64_t request_id; /* once it is claimed */
	uint8_t method, code;
	enum rpc_error_kind kind;
	struct id node;
	struct buffer arguments, body, error;
};

static struct buffer copy_of(struct bytes data)
{
	struct buffer copy = BUFFER_INIT(data.len);

	buffer_must_append(&copy, data);
	return copy;
}

void prefetched_add(struct prefetched *p, const struct rpc_request *request,
		    const struct rpc_response *response)
{
	GROW(p->responses, p->capacity, p->count + 1, 64);
	p->responses[p->count++] =
		(struct prefetched_response){.method = request->method,
					     .node = request->node,
					     .arguments = copy_of(request->arguments),
					     .code = response->code,
					     .kind = response->kind,
					     .body = copy_of(response->body),
					     .error = copy_of(response->error)};
	p->size += response->body.len;
}

static bool answers(const struct prefetched_response *response, const struct rpc_request *request)
{
	return response->state == RESPONSE_UNCLAIMED && response->method == request->method &&
	       bytes_equal(buffer_bytes(&response->arguments), request->arguments) &&
	       id_equal(response->node, request->node);
}

bool prefetched_claim(struct prefetched *p, const struct rpc_request *request, uint64_t request_id)
{
	for (uint32_t i = 0; i < p->count; i++) {
		if (!answers(&p->responses[i], request))
			continue;
		p->responses[i].state = RESPONSE_CLAIMED;
		p->responses[i].request_id = request_id;
		p->claimed_count++;
		return true;
	}
	return false;
}

bool prefetched_next(struct prefetched *p, uint64_t *request_id, struct rpc_response *response)
{
	struct prefetched_response *next = p->responses;

	if (p->claimed_count == 0)
		return false;
	while (next->state != RESPONSE_CLAIMED)
		next++;
	next->state = RESPONSE_DELIVERED;
	p->claimed_count--;
	*request_id = next->request_id;
	*response = (struct rpc_response){.code = next->code,
					  .kind = next->kind,
					  .body = buffer_bytes(&next->body),
					  .error = buffer_bytes(&next->error)};
	return true;
}

void prefetched_clear(struct prefetched *p)
{
	for (uint32_t i = 0; i < p->count; i++) {
		buffer_fini(&p->responses[i].arguments);
		buffer_fini(&p->responses[i].body);
		buffer_fini(&p->responses[i].error);
	}
	free(p->responses);
	*p = (struct prefetched){0};
}
