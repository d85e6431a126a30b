/* Requests for one page of a listing. */
#include "net/http/api/page.h"

#include <stdio.h>

#include "core/proto/node_rpc.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"

API_SCHEMA(page_cursor_schema, NULL, NULL,
	   FIELD("cursor", STRING, "The `next_cursor` of the previous page",
		 .max = LISTING_CURSOR_MAX));

API_SCHEMA(page_schema, NULL, &page_cursor_schema,
	   FIELD("limit", INTEGER, "The most items to return", .min = 1, .max = API_PAGE_MAX));

API_SCHEMA(page_history_schema, NULL, &page_schema,
	   FIELD("user", STRING, "Only of this user, token, account or uid", .max = NAME_MAX_LEN),
	   FIELD("since", TIME, "Only from this time on"),
	   FIELD("until", TIME, "Only before this time"));

struct page {
	struct buffer arguments; /* without the query */
	struct listing_query query;
	api_result_fn *done;
};

struct listing_query page_query(const struct api_call *call, uint32_t default_limit)
{
	struct listing_query query = {.limit = value_u32(call->input, "limit", default_limit),
				      .since_us = value_time_us(call->input, "since"),
				      .until_us = value_time_us(call->input, "until")};

	value_copy(call->input, "cursor", query.cursor, sizeof(query.cursor));
	value_copy(call->input, "user", query.user, sizeof(query.user));
	return query;
}

static void page_fini(void *state)
{
	buffer_fini(&((struct page *)state)->arguments);
}

static enum err encode_page(struct api_call *call)
{
	const struct page *page = call->state;

	return listing_query_encode((uint8_t)call->operation->rpc, buffer_bytes(&page->arguments),
				    &page->query, api_arguments(call));
}

static void on_page(struct api_call *call, struct bytes body)
{
	struct page *page = call->state;
	struct listing_cursor reader;

	if (listing_cursor_init(body, &reader) != OK) {
		api_fail_bad_response(call);
	} else if (reader.row_count == 0 && reader.next.len > 0) {
		page_request_again(call, &reader.next, page->query.limit);
	} else {
		page->done(call, body);
	}
}

void page_request(struct api_call *call, enum err encoded, struct listing_query query,
		  api_result_fn *done)
{
	struct page *page = api_state_new(call, sizeof(*page), page_fini);

	*page = (struct page){.arguments = call->arguments, .query = query, .done = done};
	buffer_init(&call->arguments, FRAME_MAX);
	api_rpc(call, call->operation->rpc, encoded == OK ? encode_page(call) : encoded, on_page);
}

void page_request_again(struct api_call *call, const struct bytes *cursor, uint32_t limit)
{
	struct page *page = call->state;

	if (cursor)
		snprintf(page->query.cursor, sizeof(page->query.cursor), "%.*s",
			 BYTES_ARG(*cursor));
	page->query.limit = limit;
	api_rpc(call, call->operation->rpc, encode_page(call), on_page);
}

void page_request_members(struct api_call *call, const char *cursor, api_result_fn *done)
{
	struct listing_query query = {.limit = API_PAGE_MAX};
	AUTO_BUFFER request = BUFFER_INIT(FRAME_MAX);

	snprintf(query.cursor, sizeof(query.cursor), "%s", cursor);
	enum err err =
		members_request_encode(&(struct members_request){.view = VIEW_ALL}, &request);

	if (err == OK)
		err = listing_query_encode(RPC_MEMBERS, buffer_bytes(&request), &query,
					   api_arguments(call));
	api_rpc(call, RPC_MEMBERS, err, done);
}

void page_list(struct api_call *call)
{
	page_request(call, OK, page_query(call, API_PAGE_MAX), api_respond_result);
}

void page_respond_single(struct api_call *call, struct bytes body)
{
	json_auto_t *rows = api_listing_sources(body, call->operation->response);

	if (json_array_size(rows) == 0)
		api_fail(call, 404, NULL, "%s does not exist", call->x->path);
	else if (json_array_size(rows) > 1)
		api_fail(call, 400, "name", "`%s` is ambiguous; give the id", call->name);
	else
		api_respond(call, json_incref(json_array_get(rows, 0)));
}
