/* Tracking of the queries started on this node. */
#include "net/node/query.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/rpc.h"
#include "net/rpc/router.h"

void queries_remove(struct queries *queries, struct query *query)
{
	id_map_fini(&query->pending);
	free(query->targets);
	*query = queries->items[--queries->count];
}

void queries_fini(struct queries *queries)
{
	while (queries->count > 0)
		queries_remove(queries, queries->items);
	free(queries->items);
	queries->items = NULL;
}

struct query *queries_add(struct queries *queries, const struct event *request)
{
	if (queries->count == QUERIES_MAX)
		return NULL;
	queries->items = grow_resize(queries->items, queries->count + 1, sizeof(*queries->items));
	struct query *query = &queries->items[queries->count++];
	*query = (struct query){.request = *request, .deadline_us = UINT64_MAX};
	query->request.frame.body = (struct bytes){0};
	id_map_init(&query->pending, MEMBERS_MAX);
	return query;
}

void query_add_target(struct query *query, struct id node, const char *name)
{
	GROW(query->targets, query->target_capacity, query->target_count + 1, 16);
	must_ok(id_map_add(&query->pending, node, query->target_count));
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

/* --- responses to the client --- */

/* Send one response to the client, and free `listing`. */
static void send_rows(const struct query *query, bool is_last, struct listing_builder *listing,
		      struct outbox *outbox)
{
	AUTO_BUFFER encoded_listing = BUFFER_INIT(FRAME_MAX / 2);

	must_ok(listing_encode(listing, &encoded_listing));
	const struct query_progress progress = {
		.node_count = query->target_count,
		.is_last = is_last,
		.listing = buffer_bytes(&encoded_listing),
	};
	router_respond(&query->request, EXIT_OK,
		       OUTBOX_ENCODE(outbox, query_progress_encode, &progress), NULL, outbox);
	listing_fini(listing);
}

struct query_row {
	const struct query_target *target;
	const struct query_response *response; /* NULL if there was none */
	uint64_t elapsed_us;
};

static struct listing_cell query_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct query_row *row = data;
	const struct query_response *response = row->response;

	if (!response && column != QUERY_NODE && column != QUERY_NODE_ID)
		return cell_nil();

	switch ((enum query_column)column) {
	case QUERY_NODE:
		return cell_text(scratch, row->target->name);
	case QUERY_NODE_ID:
		return cell_text(scratch, id_text(row->target->id).s);
	case QUERY_CODE:
		return cell_number(response->code);
	case QUERY_PAYLOAD:
		return cell_format(scratch, "%.*s", BYTES_ARG(response->payload));
	case QUERY_TRUNCATED:
		return cell_bool(response->truncated);
	case QUERY_ELAPSED_US:
		return cell_number(row->elapsed_us);
	}
	return cell_nil();
}

static void finish_query(struct queries *queries, struct query *query, struct outbox *outbox)
{
	struct listing_builder listing;

	listing_init_view(&listing, &query_view, NULL, FRAME_MAX / 2);
	for (uint32_t i = 0, rows = 0; i < query->target_count && rows < QUERY_ROWS_MAX; i++)
		if (id_map_find(&query->pending, query->targets[i].id) != ID_MAP_NONE) {
			listing_add_row(&listing, query_cell,
					&(struct query_row){.target = &query->targets[i]});
			rows++;
		}
	send_rows(query, true, &listing, outbox);
	queries_remove(queries, query);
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
	listing_init_view(&listing, &query_view, NULL, FRAME_MAX / 2);
	listing_add_row(
		&listing, query_cell,
		&(struct query_row){&query->targets[index], response, now_us - query->started_us});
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
			queries_remove(queries, &queries->items[i - 1]);
}

uint64_t queries_deadline_us(const struct queries *queries)
{
	uint64_t earliest_us = UINT64_MAX;

	for (uint32_t i = 0; i < queries->count; i++)
		if (queries->items[i].deadline_us < earliest_us)
			earliest_us = queries->items[i].deadline_us;
	return earliest_us;
}
