/* The request window of a pipeline. */
#include "cli/client/pipeline.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/client/item_list.h"
#include "core/base/must.h"

#define TICK_MS 100

struct slot {
	bool used;
	bool is_list; /* it stands for all items that have not started, and not for `item` */
	uint32_t item;
	uint64_t request_id; /* 0 if the request is to be sent */
	int64_t retry_ms;
};

struct window {
	const struct pipeline *pipeline;
	struct client *client;
	struct slot slots[CLIENT_WINDOW];
	struct item_list unstarted;
	uint32_t running_count; /* of items that have a slot of their own */
	char key[JOB_KEY_MAX + 1];
	int64_t answered_ms;
	int code; /* why it has given up; EXIT_OK until then */
};

static uint32_t count_left(const struct window *w)
{
	return w->running_count + item_list_count_left(&w->unstarted);
}

static void start_item(struct window *w, struct slot *slot)
{
	*slot = (struct slot){.used = true, .item = item_list_take(&w->unstarted)};
	w->running_count++;
}

static void send_requests(struct window *w)
{
	const int64_t now_ms = monotonic_ms();

	for (struct slot *slot = w->slots; slot < w->slots + CLIENT_WINDOW; slot++) {
		if (!slot->used && !w->slots[0].is_list && item_list_count_left(&w->unstarted) > 0)
			start_item(w, slot);
		if (!slot->used || slot->request_id || now_ms < slot->retry_ms)
			continue;
		const struct bytes arguments =
			slot->is_list
				? ARGUMENTS(item_list_encode, &w->unstarted)
				: ARGUMENTS(w->pipeline->encode, w->pipeline->context, slot->item);

		memcpy(w->client->key, w->key, sizeof(w->key));
		slot->request_id = client_send(w->client, w->pipeline->method, id_none, arguments);
	}
	w->client->key[0] = '\0';
}

static void give_up_item(struct window *w, struct slot *slot, struct rpc_response response)
{
	char error[RPC_ERROR_MAX + sizeof("; " CLIENT_OUTCOME_UNKNOWN)];

	snprintf(error, sizeof(error), "%.*s; " CLIENT_OUTCOME_UNKNOWN, BYTES_ARG(response.error));
	response.error = bytes_str(error);
	(void)w->pipeline->handle(w->pipeline->context, slot->item, &response);
	*slot = (struct slot){0};
	w->running_count--;
}

static bool may_repeat(const struct window *w)
{
	return failover_may_repeat(w->pipeline->method);
}

static void handle_response(struct window *w, struct slot *slot,
			    const struct rpc_response *response)
{
	slot->request_id = 0;
	if (!may_repeat(w) && client_outcome_is_unknown(response->code, response->kind)) {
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
	if (slot->is_list) {
		item_list_handle(&w->unstarted, response);
		if (w->unstarted.is_refused)
			*slot = (struct slot){0};
		return;
	}
	slot->used = !w->pipeline->handle(w->pipeline->context, slot->item, response);
	w->running_count -= !slot->used;
}

static void handle_lost_connection(struct window *w, struct slot *slot)
{
	const struct rpc_response lost = {.code = EXIT_UNAVAILABLE,
					  .error = bytes_str(w->client->error)};

	if (slot->request_id && !may_repeat(w))
		give_up_item(w, slot, lost);
	slot->request_id = 0;
}

/* Returns false if the node will not return. */
static bool receive(struct window *w)
{
	struct rpc_response response;
	uint64_t request_id;
	const bool received = client_receive(w->client, TICK_MS, &request_id, &response);

	for (struct slot *slot = w->slots; slot < w->slots + CLIENT_WINDOW; slot++)
		if (received && slot->used && slot->request_id == request_id)
			handle_response(w, slot, &response);
		else if (w->client->fd < 0)
			handle_lost_connection(w, slot);
	return w->client->fd >= 0 || client_reconnect(w->client, AGENT_RESTART_TIMEOUT_MS);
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
	struct window w = {.pipeline = pipeline,
			   .client = c,
			   .unstarted.requests = pipeline,
			   .answered_ms = monotonic_ms()};

	must(!pipeline->sends_lists || may_repeat(&w));
	w.slots[0].used = w.slots[0].is_list = pipeline->sends_lists;
	failover_use_key(c, pipeline->method);
	memcpy(w.key, c->key, sizeof(w.key));
	c->key[0] = '\0';
	while (count_left(&w) > 0) {
		if (client_is_interrupted(c))
			return client_fail(c, EXIT_INTERRUPTED, "interrupted");
		if (is_late(&w)) {
			snprintf(c->error, sizeof(c->error), "timed out with %u of %u left",
				 count_left(&w), pipeline->item_count);
			return EXIT_TIMEOUT;
		}
		send_requests(&w);
		if (!receive(&w))
			return EXIT_UNAVAILABLE;
		if (w.code != EXIT_OK)
			return w.code;
	}
	return EXIT_OK;
}
