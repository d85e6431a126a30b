/* The request window of a prefetch. */
#include "cli/client/prefetch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"

#define SILENCE_MAX_MS     5000
#define STRAGGLER_GRACE_MS 500
/* No more requests are sent once the client holds this much. */
#define HELD_BYTES_MAX (64u << 20)
/* The local node drops a connection with more than CHANNEL_QUEUE_MAX unread. The rest of that is for
 * the responses' other fields. */
#define AWAITED_BYTES_MAX (CHANNEL_QUEUE_MAX / 4 * 3)

struct queued_request {
	struct prefetch_request request; /* its arguments are in `arguments` */
	struct buffer arguments;
	uint64_t request_id; /* 0 unless it awaits its response */
};

struct prefetch {
	struct client *c;
	struct queued_request *queue;
	uint32_t count, capacity;
	uint32_t sent_count, in_flight;
	size_t awaited_bytes; /* the sum of `data_size_max` in flight */
};

struct prefetch *prefetch_open(struct client *c)
{
	struct prefetch *prefetch = must_calloc(1, sizeof(*prefetch));

	prefetch->c = c;
	return prefetch;
}

struct client *prefetch_client(const struct prefetch *prefetch)
{
	return prefetch->c;
}

void prefetch_add(struct prefetch *prefetch, struct prefetch_request request)
{
	struct queued_request queued = {.request = request, .arguments = BUFFER_INIT(FRAME_MAX)};

	buffer_must_append(&queued.arguments, request.arguments);
	queued.request.arguments = buffer_bytes(&queued.arguments);
	GROW(prefetch->queue, prefetch->capacity, prefetch->count + 1, 64);
	prefetch->queue[prefetch->count++] = queued;
}

static bool may_send(const struct prefetch *prefetch, const struct prefetch_request *request)
{
	const struct client *c = prefetch->c;

	if (prefetch->in_flight == CLIENT_WINDOW || c->prefetched.size >= HELD_BYTES_MAX)
		return false;
	return c->remote || prefetch->awaited_bytes + request->data_size_max <= AWAITED_BYTES_MAX;
}

static void send_requests(struct prefetch *prefetch)
{
	while (prefetch->sent_count < prefetch->count &&
	       may_send(prefetch, &prefetch->queue[prefetch->sent_count].request)) {
		struct queued_request *queued = &prefetch->queue[prefetch->sent_count++];

		queued->request_id = client_send(prefetch->c, queued->request.method,
						 queued->request.node, queued->request.arguments);
		if (queued->request_id == 0)
			continue;
		prefetch->in_flight++;
		prefetch->awaited_bytes += queued->request.data_size_max;
	}
}

static struct queued_request *find_request(const struct prefetch *prefetch, uint64_t request_id)
{
	for (uint32_t i = prefetch->sent_count; i-- > 0;)
		if (prefetch->queue[i].request_id == request_id)
			return &prefetch->queue[i];
	return NULL;
}

static void handle_response(struct prefetch *prefetch, struct queued_request *queued,
			    const struct rpc_response *response)
{
	const struct prefetch_request request = queued->request;
	const struct rpc_request answered = {.method = (uint8_t)request.method,
					     .node = request.node,
					     .arguments = request.arguments};

	queued->request_id = 0;
	prefetch->in_flight--;
	prefetch->awaited_bytes -= request.data_size_max;
	if (response->code != EXIT_OK)
		return;
	prefetched_add(&prefetch->c->prefetched, &answered, response);
	if (request.handle)
		request.handle(prefetch, request.context, response);
}

/* After a response, it waits for the next for `grace_ms`, and for as long as it has taken so far. */
static void run_with_grace(struct prefetch *prefetch, int grace_ms)
{
	const int64_t start_ms = monotonic_ms();
	int silence_ms = SILENCE_MAX_MS;
	struct client *c = prefetch->c;
	struct rpc_response response;
	uint64_t request_id;

	send_requests(prefetch);
	while (prefetch->in_flight > 0 && !client_is_interrupted(c) &&
	       client_receive(c, silence_ms, &request_id, &response)) {
		struct queued_request *queued = find_request(prefetch, request_id);

		if (!queued)
			continue;
		handle_response(prefetch, queued, &response);
		send_requests(prefetch);
		silence_ms = (int)MIN(grace_ms + monotonic_ms() - start_ms, SILENCE_MAX_MS);
	}
}

void prefetch_run(struct prefetch *prefetch)
{
	run_with_grace(prefetch, SILENCE_MAX_MS);
}

void prefetch_run_without_stragglers(struct prefetch *prefetch)
{
	run_with_grace(prefetch, STRAGGLER_GRACE_MS);
}

void prefetch_close(struct prefetch *prefetch)
{
	prefetched_clear(&prefetch->c->prefetched);
	for (uint32_t i = 0; i < prefetch->count; i++)
		buffer_fini(&prefetch->queue[i].arguments);
	free(prefetch->queue);
	free(prefetch);
}
