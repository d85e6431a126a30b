/* Tracking of the queries started on this node. */
#include "net/node/query.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/listing.h"
#include "core/proto/node_rpc.h"
#include "core/proto/rpc.h"
#include "net/rpc/router.h"

static const char *const columns[QUERY_COLUMN_COUNT + 1] = {
	[QUERY_COLUMN_NODE] = "node",           [QUERY_COLUMN_PAYLOAD] = "answer",
	[QUERY_COLUMN_CODE] = "+code",          [QUERY_COLUMN_TRUNCATED] = "+cut",
	[QUERY_COLUMN_ELAPSED_US] = "+took_us", [QUERY_COLUMN_ID] = "+id",
};

static void remove_query(struct queries *queries, struct query *query)
{
	id_map_fini(&query->pending);
	free(query->targets);
	*query = queries->items[--queries->count];
	if (queries->count > 0)
		return;
	free(queries->items);
	queries->items = NULL;
}

void queries_fini(struct queries *queries)
{
	while (queries->count > 0)
		remove_query(queries, queries->items);
}

struct query *queries_add(struct queries *queries, const struct event *request)
{
	if (queries->count == QUERIES_MAX)
		return NULL;
	if (!queries->items)
		queries->items = calloc(QUERIES_MAX, sizeof(*queries->items));
	must(queries->items);
	struct query *query = &queries->items[queries->count++];
	*query = (struct query){.request = *request, .deadline_us = UINT64_MAX};
	query->request.frame.body = (struct bytes){0};
	id_map_init(&query->pending, MEMBERS_MAX);
	return query;
}

void query_add_target(struct query *query, struct id node, const char *name)
{
	GROW(query->targets, query->target_capacity, query->target_count + 1, 16);
	enum err err = id_map_add(&query->pending, node, query->target_count);
	must(err == OK);
	struct query_target *target = &query->targets[query->target_count++];
	target->id = node;
	snprintf(target->name, sizeof(target->name), "%s", name);
}

void query_start(struct query *query, const struct user_event *user_event, uint64_t now_us)
{
	query->lamport_time = user_event->lamport_time;
	query->started_us = now_us;
	query->deadline_us = now_us + user_event->wait_ms * UINT64_C(1000);
}

void queries_cancel(struct queries *queries, struct query *query)
{
	remove_query(queries, query);
}

/* --- responses to the client --- */

/* Send one response to the client, and free `listing`. */
static void send_rows(const struct query *query, bool is_last, struct listing_builder *listing,
		      struct outbox *outbox)
{
	struct buffer encoded_listing, body;

	buffer_init(&encoded_listing, FRAME_MAX / 2);
	buffer_init(&body, FRAME_MAX);
	enum err err = listing_encode(listing, &encoded_listing);
	must(err == OK);
	const struct query_progress progress = {
		.node_count = query->target_count,
		.is_last = is_last,
		.listing = buffer_bytes(&encoded_listing),
	};
	err = query_progress_encode(&progress, &body);
	must(err == OK);
	router_respond(&query->request, EXIT_OK, buffer_bytes(&body), NULL, outbox);
	buffer_fini(&encoded_listing);
	buffer_fini(&body);
	listing_fini(listing);
}

static void add_row(struct listing_builder *listing, const struct query_target *target,
		    const struct query_response *response, uint64_t elapsed_us)
{
	char text[QUERY_RESPONSE_SIZE_MAX + 1];

	listing_text(listing, target->name);
	if (response) {
		snprintf(text, sizeof(text), "%.*s", (int)response->payload.len,
			 (const char *)response->payload.data);
		listing_text(listing, text);
		listing_u64(listing, response->code);
		listing_bool(listing, response->truncated);
		listing_u64(listing, elapsed_us);
	} else {
		for (uint32_t i = QUERY_COLUMN_PAYLOAD; i < QUERY_COLUMN_ID; i++)
			listing_nil(listing);
	}
	listing_text(listing, id_text(target->id).s);
}

static void finish_query(struct queries *queries, struct query *query, struct outbox *outbox)
{
	struct listing_builder listing;

	listing_init(&listing, columns, FRAME_MAX / 2);
	for (uint32_t i = 0, rows = 0; i < query->target_count && rows < QUERY_ROWS_MAX; i++)
		if (id_map_find(&query->pending, query->targets[i].id) != ID_MAP_NONE) {
			add_row(&listing, &query->targets[i], NULL, 0);
			rows++;
		}
	send_rows(query, true, &listing, outbox);
	remove_query(queries, query);
}

void queries_handle_response(struct queries *queries, const struct query_response *response,
			     uint64_t now_us, struct outbox *outbox)
{
	uint32_t i = 0;
	struct listing_builder listing;

	while (i < queries->count && queries->items[i].lamport_time != response->lamport_time)
		i++;
	if (i == queries->count)
		return;
	struct query *query = &queries->items[i];
	uint32_t index = id_map_remove(&query->pending, response->from);
	if (index == ID_MAP_NONE)
		return;
	listing_init(&listing, columns, FRAME_MAX / 2);
	add_row(&listing, &query->targets[index], response, now_us - query->started_us);
	send_rows(query, false, &listing, outbox);
	if (query->pending.count == 0)
		finish_query(queries, query, outbox);
}

void queries_turn(struct queries *queries, uint64_t now_us, struct outbox *outbox)
{
	for (uint32_t i = queries->count; i > 0; i--)
		if (now_us >= queries->items[i - 1].deadline_us)
			finish_query(queries, &queries->items[i - 1], outbox);
}

void queries_client_closed(struct queries *queries, uint64_t link)
{
	for (uint32_t i = queries->count; i > 0; i--)
		if (queries->items[i - 1].request.frame.peer.link == link)
			remove_query(queries, &queries->items[i - 1]);
}

uint64_t queries_deadline_us(const struct queries *queries)
{
	uint64_t earliest_us = UINT64_MAX;

	for (uint32_t i = 0; i < queries->count; i++)
		if (queries->items[i].deadline_us < earliest_us)
			earliest_us = queries->items[i].deadline_us;
	return earliest_us;
}
