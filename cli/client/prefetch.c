/* Matches responses to the requests that were sent ahead. */
#include "cli/client/prefetch.h"

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

#define SILENCE_MAX_MS 5000

void prefetch_send(struct prefetch *prefetch, struct client *c, enum rpc_method method,
		   struct id node, struct bytes arguments, struct buffer *response)
{
	must(prefetch->count < PREFETCH_MAX);
	const uint64_t id = client_send(c, method, node, arguments);

	buffer_init(response, FRAME_MAX);
	if (id == 0)
		return;
	prefetch->requests[prefetch->count].id = id;
	prefetch->requests[prefetch->count++].response = response;
}

void prefetch_finish(struct prefetch *prefetch, struct client *c)
{
	struct rpc_response response;
	uint64_t id;

	while (prefetch->count > 0 && !client_is_interrupted(c) &&
	       client_receive(c, SILENCE_MAX_MS, &id, &response)) {
		uint32_t i = 0;

		while (i < prefetch->count && prefetch->requests[i].id != id)
			i++;
		if (i == prefetch->count)
			continue;
		if (response.code == EXIT_OK)
			buffer_must_append(prefetch->requests[i].response, response.body);
		prefetch->requests[i] = prefetch->requests[--prefetch->count];
	}
	prefetch->count = 0;
}
