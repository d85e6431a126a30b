/* Operations on cluster events: this scheduler's history, user events and queries.
 *
 * Each node numbers its own events from 1 at every start. An event's id is therefore
 * HISTORY:NUMBER, and a client whose id does not continue here gets the whole history again. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "net/http/api/job_request.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/job/spec/certified_label.h"

#define EVENT_ID_MAX     128u
#define QUERY_DEFAULT_MS 5000u
/* Events per write. A stalled client holds one write in memory. */
#define EVENTS_PER_WRITE 64u

static json_t *event_id(json_t *row)
{
	return json_sprintf("%s:%" PRIu64, value_string(row, "history"),
			    value_u64(row, "number", 0));
}

static API_SCHEMA(id_schema, NULL, NULL,
		  FIELD("id", STRING, "For resuming", .required = true, .compute = event_id));
static API_LISTING_SCHEMA(event_schema, "Event", &id_schema, HISTORY_COLUMNS, &history_view);

/* The last event that the client has. */
struct position {
	char history[EVENT_ID_MAX];
	uint64_t number; /* 0 for none */
};

static void request_events(struct exchange *x);

static void wait_for_events(struct exchange *x)
{
	exchange_after(x, API_POLL_MS, request_events);
}

static void stream_rows(struct api_call *call, const json_t *rows)
{
	struct position *last = call->state;

	for (size_t i = 0; i < json_array_size(rows) && i < EVENTS_PER_WRITE; i++) {
		json_t *row = json_array_get(rows, i), *id = event_id(row);

		snprintf(last->history, sizeof(last->history), "%s", value_string(row, "history"));
		last->number = value_u64(row, "number", 0);
		api_stream_event(call, "event", json_string_value(id), json_incref(row));
		json_decref(id);
	}
	exchange_stream_write(call->x, BYTES(""),
			      json_array_size(rows) > EVENTS_PER_WRITE ? request_events
								       : wait_for_events);
}

static bool is_at(const json_t *row, const struct position *position)
{
	return value_u64(row, "number", 0) == position->number &&
	       strcmp(value_string(row, "history"), position->history) == 0;
}

static void on_events(struct api_call *call, struct bytes body)
{
	struct position *last = call->state;
	json_auto_t *first = api_listing_source(body, &event_schema);
	const bool continues = last->number == 0 || is_at(first, last);

	if (call->operation->events && !api_stream_begin(call))
		return;
	if (!continues) {
		if (call->streaming)
			api_stream_event(call, "reset", "", NULL);
		last->number = 0;
		request_events(call->x);
		return;
	}
	json_auto_t *rows = call->streaming ? api_listing_sources(body, &event_schema)
					    : api_listing_rows(body, &event_schema);

	if (last->number > 0)
		json_array_remove(rows, 0);
	if (call->streaming)
		stream_rows(call, rows);
	else
		api_respond_list(call, json_incref(rows), NULL);
}

/* Asks for the client's last event again, as proof that nothing is missing after it. */
static void request_events(struct exchange *x)
{
	struct api_call *call = x->state;
	const struct position *last = call->state;
	const struct events_request request = {.after = last->number ? last->number - 1 : 0};

	api_rpc(call, RPC_EVENTS, events_request_encode(&request, api_arguments(call)), on_events);
}

static void start_after(struct api_call *call, const char *field, const char *id)
{
	struct position *last = api_state_new(call, sizeof(*last), NULL);
	const char *colon = strrchr(id, ':');

	if (id[0] &&
	    (!colon || strlen(id) >= EVENT_ID_MAX || text_to_u64(colon + 1, &last->number) != OK)) {
		api_fail(call, 400, field, "`%s` is not the id of an event", field);
		return;
	}
	if (colon)
		memcpy(last->history, id, (size_t)(colon - id));
	request_events(call->x);
}

static void list_events(struct api_call *call)
{
	start_after(call, "after", value_string(call->input, "after"));
}

static API_SCHEMA(list_schema, NULL, NULL,
		  FIELD("after", STRING,
			"Only events after this id; all if this scheduler does not have it"));

const struct api_operation api_event_list = {
	.id = "listEvents",
	.summary = "List the recent events that this scheduler saw, oldest first",
	.handler = list_events,
	.rpc = RPC_EVENTS,
	.query = &list_schema,
	.response = &event_schema,
	.is_list = true,
};

static void stream_events(struct api_call *call)
{
	start_after(call, "Last-Event-ID", api_last_event_id(call));
}

static API_SCHEMA(stream_schema, NULL, NULL, FIELD_LAST_EVENT_ID);
static const struct api_field reset_fields[] = {{0}};
static const struct api_schema reset_schema = {"EventReset", reset_fields, NULL};
static const struct api_event events[] = {
	{"event", &event_schema}, {"reset", &reset_schema}, {"failure", &api_error_schema}, {0}};

const struct api_operation api_event_stream = {
	.id = "streamEvents",
	.summary = "Stream the recent events, and then new ones",
	.description = "If this scheduler cannot resume at Last-Event-ID, it sends `reset` and "
		       "then its whole history.",
	.handler = stream_events,
	.rpc = RPC_EVENTS,
	.query = &stream_schema,
	.events = events,
};

/* --- user events and queries --- */

static API_SCHEMA(send_schema, "EventRequest", NULL,
		  FIELD("name", STRING, "Passed to event handlers", .required = true, .min = 1,
			.max = NAME_MAX_LEN),
		  FIELD("payload", STRING, "Passed to event handlers", .max = USER_EVENT_SIZE_MAX),
		  FIELD_CONSTRAINTS("Address only the nodes with these labels"));

/* A selector that matches no node is not an outage. */
static bool on_send_failure(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_UNAVAILABLE || !value_has(call->input, "constraints"))
		return false;
	api_fail(call, 404, "constraints", "no live node matches; /v1/members shows their labels");
	return true;
}

static void broadcast(struct api_call *call, uint32_t wait_ms, api_result_fn *done)
{
	const json_t *constraints = json_object_get(call->input, "constraints");
	char selector[USER_EVENT_SIZE_MAX + 1] = "";

	for (size_t i = 0, len = 0; i < json_array_size(constraints); i++) {
		const char *item = json_string_value(json_array_get(constraints, i));

		if (is_certified_constraint(bytes_str(item))) {
			api_fail(call, 400, "constraints",
				 "certified labels apply only to jobs and groups");
			return;
		}
		len += (size_t)snprintf(selector + len, sizeof(selector) - len, "%s%s",
					i ? "," : "", item);
		if (len >= sizeof(selector) || strchr(item, ',')) {
			api_fail(call, 400, "constraints",
				 "`constraints` contains a comma or is longer than %u bytes",
				 USER_EVENT_SIZE_MAX);
			return;
		}
	}
	const struct user_event_request request = {.name = value_bytes(call->input, "name"),
						   .selector = bytes_str(selector),
						   .payload = value_bytes(call->input, "payload"),
						   .wait_ms = wait_ms};

	call->failed = on_send_failure;
	api_rpc(call, RPC_USER_EVENT, user_event_request_encode(&request, api_arguments(call)),
		done);
}

static void send_event(struct api_call *call)
{
	broadcast(call, 0, api_respond_result);
}

const struct api_operation api_event_send = {
	.id = "sendEvent",
	.summary = "Broadcast a user event",
	.handler = send_event,
	.rpc = RPC_USER_EVENT,
	.body = &send_schema,
};

static API_SCHEMA(query_schema, "QueryRequest", &send_schema,
		  FIELD("timeout_ms", INTEGER, "How long to wait for responses (default: 5000)",
			.min = 1, .max = QUERY_WAIT_MAX_MS));

static API_LISTING_SCHEMA(response_schema, "QueryResponse", NULL, QUERY_COLUMNS, &query_view);

static API_SCHEMA(result_schema, "QueryResult", NULL,
		  FIELD("nodes", INTEGER, "Nodes that were asked", .required = true),
		  FIELD("responses", OBJECT, "In order of arrival", .list = true,
			.schema = &response_schema));

static void on_progress(struct api_call *call, struct bytes body)
{
	struct query_progress progress;

	if (query_progress_decode(body, &progress) != OK) {
		api_fail_bad_response(call);
		return;
	}
	json_auto_t *rows = api_listing_sources(progress.listing, &response_schema);

	json_array_extend(call->result, rows);
	if (progress.is_last)
		api_respond(call,
			    json_pack("{s:o,s:O}", "nodes", value_from_u64(progress.node_count),
				      "responses", call->result));
}

static void send_query(struct api_call *call)
{
	call->result = json_array();
	broadcast(call, value_u32(call->input, "timeout_ms", QUERY_DEFAULT_MS), on_progress);
}

const struct api_operation api_query_send = {
	.id = "sendQuery",
	.summary = "Ask the nodes a question, and collect their responses",
	.description = "The built-in queries are ping, version, load and view.",
	.handler = send_query,
	.rpc = RPC_USER_EVENT,
	.body = &query_schema,
	.response = &result_schema,
};
