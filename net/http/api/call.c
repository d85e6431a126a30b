/* The life of an API call: RPCs with retries, responses, errors and events. */
#include "net/http/api/call.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/jobs.h"

static void call_fini(void *state)
{
	struct api_call *call = state;

	if (call->state_fini)
		call->state_fini(call->state);
	free(call->state);
	free(call->offloaded);
	json_decref(call->body);
	json_decref(call->input);
	json_decref(call->result);
	buffer_fini(&call->arguments);
}

struct api_call *api_call_open(struct exchange *x, const struct api_operation *operation)
{
	struct api_call *call = exchange_state_new(x, sizeof(*call), call_fini);

	call->x = x;
	call->operation = operation;
	call->input = json_object();
	call->repeatable =
		operation->repeatable || operation->keyed || strcmp(x->method, "GET") == 0;
	call->retry_window_ms = API_RETRY_WINDOW_MS;
	buffer_init(&call->arguments, FRAME_MAX);
	return call;
}

bool api_takes_key(const struct api_operation *operation)
{
	if (operation->builtin)
		return false;
	return operation->keyed || rpc_method_info((uint8_t)operation->rpc)->keyed;
}

bool api_rejects_unused_key(const struct api_call *call)
{
	return !call->repeatable && strcmp(call->x->method, "POST") == 0;
}

void *api_state_new(struct api_call *call, size_t size, void (*fini)(void *state))
{
	must(!call->state);
	call->state = must_calloc(1, size);
	call->state_fini = fini;
	return call->state;
}

void api_release_input(struct api_call *call)
{
	const struct api_field *field;

	for (uint32_t i = 0; (field = api_schema_field(call->operation->body, i)); i++)
		json_object_del(call->input, field->name);
}

/* --- errors --- */

static API_SCHEMA(error_detail_schema, "ErrorDetail", NULL,
		  FIELD("code", STRING, "The kind of error, such as not_found", .required = true),
		  FIELD("message", STRING, "For people; do not parse it", .required = true),
		  FIELD("field", STRING,
			"The field, parameter or header that is invalid, or has to be set",
			.omit_null = true));

API_SCHEMA(api_error_schema, "Error", NULL,
	   FIELD("error", OBJECT, "What failed", .schema = &error_detail_schema, .required = true));

static const char *error_code(unsigned status)
{
	static const struct {
		unsigned status;
		const char *code;
	} codes[] = {{400, "invalid_request"}, {401, "unauthenticated"}, {403, "forbidden"},
		     {404, "not_found"},       {409, "conflict"},        {413, "too_large"},
		     {503, "unavailable"}};

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
		if (codes[i].status == status)
			return codes[i].code;
	return "internal";
}

bool api_fail(struct api_call *call, unsigned status, const char *field, const char *format, ...)
{
	char message[API_MESSAGE_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	if (call->offloaded) {
		struct api_offloaded *outcome = call->offloaded;

		outcome->status = status;
		snprintf(outcome->field, sizeof(outcome->field), "%s", field ? field : "");
		snprintf(outcome->message, sizeof(outcome->message), "%s", message);
		return false;
	}
	if (!call->streaming) {
		exchange_fail_field(call->x, status, error_code(status), field, message);
		return false;
	}
	/* After a temporary failure, a client should reconnect and resume. */
	bool is_final = call->operation->events && status != 503;

	if (is_final)
		api_stream_event(call, "failure", NULL,
				 json_pack("{s:{s:s,s:o}}", "error", "code", error_code(status),
					   "message", json_from_string(message)));
	exchange_stream_end(call->x, is_final);
	return false;
}

bool api_is_transient(const struct rpc_response *response)
{
	return response->code == EXIT_NO_DIRECTOR || response->code == EXIT_TIMEOUT ||
	       response->code == EXIT_UNAVAILABLE;
}

static unsigned http_status(const struct rpc_response *response)
{
	if (response->kind == RPC_ERROR_UNAUTHENTICATED)
		return 401;
	if (response->code == EXIT_DENIED)
		return 403;
	if (response->kind == RPC_ERROR_NOT_FOUND)
		return 404;
	if (api_is_transient(response))
		return 503;
	/* What remains of EXIT_ERROR is a valid request that the cluster's state does not allow. */
	return response->code == EXIT_USAGE && response->kind != RPC_ERROR_CONFLICT ? 400 : 409;
}

const char *api_error_code(const struct rpc_response *response)
{
	return error_code(http_status(response));
}

bool api_fail_rpc(struct api_call *call, const struct rpc_response *response)
{
	struct bytes message = response->error.len ? response->error : BYTES("the request failed");
	const char *field =
		response->kind == RPC_ERROR_LOSES_CHECKPOINT ? "discard_checkpoint" : NULL;

	return api_fail(call, http_status(response), field, "%.*s", BYTES_ARG(message));
}

bool api_fail_bad_response(struct api_call *call)
{
	return api_fail(
		call, 502, NULL,
		"cannot decode the cluster's response; check that the nodes' versions match");
}

/* --- RPCs --- */

static void send_rpc(struct exchange *x);

static bool may_retry(const struct api_call *call, const struct rpc_response *response)
{
	if (call->repeatable || call->sends_key)
		return api_is_transient(response);
	return response->code == EXIT_NO_DIRECTOR && response->kind != RPC_ERROR_OUTCOME_UNKNOWN;
}

static bool schedule_retry(struct api_call *call)
{
	if (call->retry_delay_ms == 0)
		call->first_failure_us = call->x->now_us;
	call->retry_delay_ms =
		backoff_next(call->retry_delay_ms, API_RETRY_MIN_MS, API_RETRY_MAX_MS);
	if ((call->x->now_us - call->first_failure_us) / 1000 >= call->retry_window_ms)
		return false;
	exchange_after(call->x, call->retry_delay_ms, send_rpc);
	return true;
}

static void on_response(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	struct api_call *call = x->state;

	(void)tag;
	if (response->code == EXIT_OK) {
		call->done(call, response->body);
		return;
	}
	if (call->failed && call->failed(call, response))
		return;
	if (!may_retry(call, response) || !schedule_retry(call))
		api_fail_rpc(call, response);
}

static void send_rpc(struct exchange *x)
{
	const struct api_call *call = x->state;
	struct rpc_request request = {.method = (uint8_t)call->method,
				      .node = call->node,
				      .arguments = buffer_bytes(&call->arguments),
				      .typed_cells = true};

	if (call->sends_key)
		memcpy(request.key, call->key, sizeof(request.key));
	x->ops->rpc(x, &request, 0, on_response);
}

struct buffer *api_arguments(struct api_call *call)
{
	buffer_clear(&call->arguments);
	return &call->arguments;
}

void api_rpc(struct api_call *call, enum rpc_method method, enum err encoded, api_result_fn *done)
{
	if (encoded != OK) {
		api_fail(call, encoded == ERR_FULL || encoded == ERR_TOO_BIG ? 413 : 400, NULL,
			 "cannot encode the request: %s", err_text(encoded));
		return;
	}
	call->method = method;
	call->done = done;
	call->sends_key = call->key[0] && rpc_method_info((uint8_t)method)->keyed;
	call->retry_delay_ms = 0;
	send_rpc(call->x);
}

void api_forward(struct api_call *call, enum err encoded)
{
	api_result_fn *respond = call->operation->respond;

	api_release_input(call);
	api_rpc(call, call->operation->rpc, encoded, respond ? respond : api_respond_result);
}

/* --- responses --- */

void api_respond(struct api_call *call, json_t *source)
{
	if (source)
		exchange_respond_json(call->x, call->operation->creates ? 201 : 200,
				      api_render(call->operation->response, source));
	else
		api_fail_bad_response(call);
}

void api_respond_list(struct api_call *call, json_t *items, json_t *next_cursor)
{
	exchange_respond_json(call->x, 200,
			      json_pack("{s:o,s:o?}", "items", items, "next_cursor", next_cursor));
}

void api_respond_result(struct api_call *call, struct bytes body)
{
	const struct api_operation *operation = call->operation;
	struct job_set_response change;

	if (operation->warns && job_set_response_decode(body, &change) == OK)
		exchange_add_header(call->x, API_WARNING_HEADER, change.warning);
	if (!operation->response)
		exchange_respond(call->x, 204, NULL, (struct bytes){0});
	else if (operation->is_list)
		api_respond_list(call, api_listing_rows(body, operation->response),
				 api_listing_cursor(body));
	else
		api_respond(call, api_listing_source(body, operation->response));
}

/* --- streams --- */

bool api_stream_begin(struct api_call *call)
{
	const struct api_operation *operation = call->operation;

	if (call->streaming)
		return true;
	call->streaming = exchange_stream_begin(
		call->x, operation->events ? "text/event-stream" : operation->response_type);
	if (call->streaming && operation->events)
		exchange_stream_write(call->x, BYTES("retry: 1000\n\n"), NULL);
	return call->streaming;
}

void api_stream_event(struct api_call *call, const char *name, const char *id, json_t *source)
{
	const struct api_event *event = call->operation->events;

	while (event->name && strcmp(event->name, name) != 0)
		event++;
	must(event->name && call->streaming);
	json_auto_t *value = api_render(event->schema, source);
	char *data = json_dumps(value, JSON_COMPACT); /* escapes all line breaks */

	must(data);
	json_auto_t *text = id ? json_sprintf("event: %s\nid: %s\ndata: %s\n\n", name, id, data)
			       : json_sprintf("event: %s\ndata: %s\n\n", name, data);

	exchange_stream_write(call->x, bytes_of(json_string_value(text), json_string_length(text)),
			      NULL);
	free(data);
}

const char *api_last_event_id(const struct api_call *call)
{
	const char *header = exchange_header(call->x, "Last-Event-ID");

	return header && header[0] ? header : value_string(call->input, "last_event_id");
}
