/* Packs items into lists, and hands out the answers. */
#include "cli/client/item_list.h"

#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "core/base/must.h"

#define RESPONSE_TIMEOUT_MS 10000

uint32_t item_list_count_left(const struct item_list *list)
{
	return list->count + (list->requests->item_count - list->next);
}

uint32_t item_list_take(struct item_list *list)
{
	if (list->count == 0)
		return list->next++;
	const uint32_t item = list->items[0];

	list->count--;
	memmove(list->items, list->items + 1, list->count * sizeof(*list->items));
	return item;
}

static enum err encode_item(const void *context, uint32_t position, struct buffer *out)
{
	const struct item_list *list = context;

	return list->requests->encode(list->requests->context, list->items[position], out);
}

enum err item_list_encode(struct item_list *list, struct buffer *out)
{
	const struct pipeline *requests = list->requests;

	while (list->count < REQUEST_LIST_MAX && list->next < requests->item_count)
		list->items[list->count++] = list->next++;
	must(list->count > 0);
	list->sent_count = list->is_refused ? 1 : list->count;
	if (list->sent_count == 1)
		return encode_item(list, 0, out);
	return request_list_encode(list->sent_count, encode_item, list, out);
}

/* Each item that was sent gets its own answer, or else `common`. With neither, it is sent again. */
static void handle_items(struct item_list *list, const struct request_list *answers,
			 const struct rpc_response *common)
{
	const struct pipeline *requests = list->requests;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < list->count; i++) {
		const struct rpc_response *response = i < list->sent_count ? common : NULL;
		struct rpc_response own;

		if (answers && answers->items[i].len > 0) {
			must_ok(rpc_response_decode(answers->items[i], &own));
			response = &own;
		}
		if (!response || !requests->handle(requests->context, list->items[i], response))
			list->items[kept++] = list->items[i];
	}
	list->count = kept;
}

void item_list_handle(struct item_list *list, const struct rpc_response *response)
{
	const struct rpc_response bad = {.code = EXIT_ERROR, .error = BYTES(BAD_RESPONSE_MESSAGE)};
	struct request_list answers;

	if (list->sent_count > 1 && response->code == EXIT_USAGE)
		list->is_refused = true;
	else if (list->sent_count == 1 || response->code != EXIT_OK)
		handle_items(list, NULL, response);
	else if (request_list_response_decode(response->body, list->sent_count, &answers) == OK)
		handle_items(list, &answers, NULL);
	else
		handle_items(list, NULL, &bad);
}

void item_list_call_with(const struct pipeline *requests, struct client *c, item_list_caller *call)
{
	struct item_list list = {.requests = requests};
	char key[sizeof(c->key)];

	/* With --no-wait, a change is sent once, and a failure says if its outcome is unknown. */
	if (c->wait != WAIT_DECLINED)
		failover_use_key(c, requests->method);
	memcpy(key, c->key, sizeof(key));
	while (item_list_count_left(&list) > 0) {
		memcpy(c->key, key, sizeof(key));
		const struct rpc_response response =
			call(c, requests->method, ARGUMENTS(item_list_encode, &list));

		item_list_handle(&list, &response);
	}
	c->key[0] = '\0';
}

static struct rpc_response call_client(struct client *c, enum rpc_method method,
				       struct bytes arguments)
{
	struct bytes body;
	const int code = client_call(c, method, id_none, arguments, RESPONSE_TIMEOUT_MS, &body);

	if (code == EXIT_OK)
		return (struct rpc_response){.body = body};
	return (struct rpc_response){
		.code = (uint8_t)code, .error = bytes_str(c->error), .kind = c->error_kind};
}

void item_list_call(const struct pipeline *requests, struct client *c)
{
	item_list_call_with(requests, c, call_client);
}
