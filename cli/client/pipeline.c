/* The request window of a pipeline. */
#include "cli/client/pipeline.h"

#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"

/* Enough to share commits, and no more than the HTTPS client sends at once. */
#define WINDOW           32u
#define TICK_MS          100
#define PROBE_TIMEOUT_MS 10000

struct slot {
	bool used;
	uint32_t item;
	uint64_t request_id; /* 0 if the request is to be sent */
	int64_t retry_ms;
};

struct window {
	const struct pipeline *pipeline;
	struct client *client;
	struct slot slots[WINDOW];
	uint32_t started, finished;
	int64_t answered_ms;
	bool needs_probe; /* see FAILOVER_PROBE */
	int code;         /* why it has given up; EXIT_OK until then */
};

static void send_requests(struct window *w)
{
	const int64_t now_ms = monotonic_ms();

	for (struct slot *slot = w->slots; slot < w->slots + WINDOW; slot++) {
		if (!slot->used && w->started < w->pipeline->item_count)
			*slot = (struct slot){.used = true, .item = w->started++};
		if (!slot->used || slot->request_id || now_ms < slot->retry_ms)
			continue;
		const struct bytes arguments =
			ARGUMENTS(w->pipeline->encode, w->pipeline->context, slot->item);
		slot->request_id = client_send(w->client, w->pipeline->method, id_none, arguments);
	}
}

static void give_up_item(struct window *w, struct slot *slot, struct rpc_response response)
{
	char error[RPC_ERROR_MAX + sizeof("; " CLIENT_OUTCOME_UNKNOWN)];

	snprintf(error, sizeof(error), "%.*s; " CLIENT_OUTCOME_UNKNOWN, BYTES_ARG(response.error));
	response.error = bytes_str(error);
	(void)w->pipeline->handle(w->pipeline->context, slot->item, &response);
	*slot = (struct slot){0};
	w->finished++;
	w->needs_probe = true;
}

static void handle_response(struct window *w, struct slot *slot,
			    const struct rpc_response *response)
{
	slot->request_id = 0;
	if (w->pipeline->is_unsafe_to_repeat &&
	    client_outcome_is_unknown(response->code, response->kind)) {
		give_up_item(w, slot, *response);
		return;
	}
	if (client_is_retryable(response->code) && w->client->wait == WAIT_DECLINED) {
		w->code = client_fail_response(w->client, response);
		return;
	}
	if (client_is_retryable(response->code)) {
		failover_report(w->client, response->error);
		slot->retry_ms = monotonic_ms() + TICK_MS;
		return;
	}
	w->answered_ms = monotonic_ms();
	slot->used = !w->pipeline->handle(w->pipeline->context, slot->item, response);
	w->finished += !slot->used;
}

static void handle_lost_connection(struct window *w, struct slot *slot)
{
	const struct rpc_response lost = {.code = EXIT_UNAVAILABLE,
					  .error = bytes_str(w->client->error)};

	if (w->pipeline->is_unsafe_to_repeat && slot->request_id)
		give_up_item(w, slot, lost);
	slot->request_id = 0;
}

/* Returns false if the node will not return. */
static bool receive(struct window *w)
{
	struct rpc_response response;
	uint64_t request_id;
	const bool received = client_receive(w->client, TICK_MS, &request_id, &response);

	for (struct slot *slot = w->slots; slot < w->slots + WINDOW; slot++)
		if (received && slot->used && slot->request_id == request_id)
			handle_response(w, slot, &response);
		else if (w->client->fd < 0)
			handle_lost_connection(w, slot);
	return w->client->fd >= 0 || client_reconnect(w->client, AGENT_RESTART_TIMEOUT_MS);
}

/* A call discards other responses, so it waits for those. */
static int probe_when_idle(struct window *w)
{
	for (const struct slot *slot = w->slots; slot < w->slots + WINDOW; slot++)
		if (slot->request_id)
			return EXIT_OK;
	const int code = client_call(w->client, FAILOVER_PROBE, id_none, RPC_NO_ARGUMENTS,
				     PROBE_TIMEOUT_MS, NULL);

	if (client_is_retryable(code))
		return code;
	w->needs_probe = false;
	w->answered_ms = monotonic_ms();
	return EXIT_OK;
}

static bool is_late(const struct window *w)
{
	const struct pipeline *p = w->pipeline;
	const int64_t now_ms = monotonic_ms();

	return (p->deadline_ms && now_ms > p->deadline_ms) ||
	       (p->outage_ms && now_ms > w->answered_ms + p->outage_ms);
}

int pipeline_run(const struct pipeline *pipeline, struct client *c)
{
	struct window w = {.pipeline = pipeline, .client = c, .answered_ms = monotonic_ms()};

	while (w.finished < pipeline->item_count) {
		if (is_late(&w)) {
			snprintf(c->error, sizeof(c->error), "timed out with %u of %u left",
				 pipeline->item_count - w.finished, pipeline->item_count);
			return EXIT_TIMEOUT;
		}
		const int code = w.needs_probe ? probe_when_idle(&w) : EXIT_OK;

		if (code != EXIT_OK)
			return code;
		if (!w.needs_probe)
			send_requests(&w);
		if (!receive(&w))
			return EXIT_UNAVAILABLE;
		if (w.code != EXIT_OK)
			return w.code;
	}
	return EXIT_OK;
}
