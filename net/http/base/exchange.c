/* Request accessors, JSON bodies and the error shape. */
#include "net/http/base/exchange.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_rpc.h"
#include "net/http/base/limits.h"

const char *exchange_header(const struct exchange *x, const char *name)
{
	for (uint32_t i = 0; i < x->header_count; i++)
		if (strcasecmp(x->headers[i].name, name) == 0)
			return x->headers[i].value;
	return NULL;
}

/* Jansson has no run-time limits, so count levels and values before it allocates anything. */
static bool json_within_limits(struct bytes text)
{
	uint32_t depth = 0, values = 0;
	bool quoted = false;

	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.data[i];

		if (c == '"') {
			quoted = !quoted;
		} else if (quoted) {
			i += c == '\\';
		} else if (c == '[' || c == '{' || c == ',') {
			depth += c != ',';
			if (depth > HTTP_JSON_DEPTH_MAX || ++values > HTTP_JSON_VALUES_MAX)
				return false;
		} else if ((c == ']' || c == '}') && depth > 0) {
			depth--;
		}
	}
	return true;
}

json_t *exchange_parse_body(const struct exchange *x, size_t flags, char problem[BODY_PROBLEM_MAX])
{
	struct bytes text = x->body.len > 0 ? x->body : BYTES("{}");
	json_error_t error;

	(void)bytes_strip_prefix(&text, BYTES("\xef\xbb\xbf")); /* RFC 8259 allows ignoring a BOM */
	if (!json_within_limits(text)) {
		snprintf(problem, BODY_PROBLEM_MAX,
			 "the body is nested deeper than %u levels or has more than %u values",
			 HTTP_JSON_DEPTH_MAX, HTTP_JSON_VALUES_MAX);
		return NULL;
	}
	json_t *value = json_loadb((const char *)text.data, text.len,
				   JSON_REJECT_DUPLICATES | JSON_DECODE_ANY | flags, &error);
	if (json_is_object(value))
		return value;
	if (json_is_null(value))
		return json_object();
	if (value)
		snprintf(problem, BODY_PROBLEM_MAX, "the body must be a JSON object");
	else
		snprintf(problem, BODY_PROBLEM_MAX, "invalid JSON at line %d, column %d: %s",
			 error.line, error.column, error.text);
	json_decref(value);
	return NULL;
}

json_t *exchange_json_body(struct exchange *x, size_t flags)
{
	char problem[BODY_PROBLEM_MAX];
	json_t *body = exchange_parse_body(x, flags, problem);

	if (!body)
		exchange_fail(x, 400, "invalid_request", "%s", problem);
	return body;
}

void exchange_receive_body(struct exchange *x, uint32_t sender_uid)
{
	must(x->is_body_pending);
	exchange_fini(x);
	x->ops->receive_body(x, sender_uid);
}

void *exchange_state_new(struct exchange *x, size_t size, void (*fini)(void *state))
{
	must(!x->state);
	x->state = must_calloc(1, size);
	x->state_fini = fini;
	return x->state;
}

void exchange_fini(struct exchange *x)
{
	if (x->state && x->state_fini)
		x->state_fini(x->state);
	free(x->state);
	x->state = NULL;
}

void exchange_rpc(struct exchange *x, enum rpc_method method, struct id node,
		  struct bytes arguments, uint32_t tag, exchange_rpc_fn *done)
{
	struct rpc_request request = {.method = (uint8_t)method,
				      .node = node,
				      .arguments = arguments,
				      .typed_cells = true};

	x->ops->rpc(x, &request, tag, done);
}

void exchange_notify(struct exchange *x, enum rpc_method method, struct id node,
		     struct bytes arguments)
{
	x->ops->notify(x, &(struct rpc_request){
				  .method = (uint8_t)method, .node = node, .arguments = arguments});
}

bool exchange_rpc_is_last(enum rpc_method method, const struct rpc_response *response)
{
	struct query_progress progress;

	return method != RPC_USER_EVENT || response->code != EXIT_OK ||
	       query_progress_decode(response->body, &progress) != OK || progress.is_last;
}

enum err exchange_read_zone(struct exchange *x, const char *name, struct buffer *out)
{
	return x->ops->read_zone(name, out);
}

void exchange_after(struct exchange *x, uint32_t delay_ms, exchange_fn *done)
{
	x->ops->after(x, delay_ms, done);
}

bool exchange_offload(struct exchange *x, void (*work)(void *state), exchange_fn *done)
{
	return x->ops->offload(x, work, done);
}

void exchange_add_header(struct exchange *x, const char *name, const char *value)
{
	x->ops->add_header(x, name, value);
}

void exchange_respond(struct exchange *x, unsigned status, const char *type, struct bytes body)
{
	x->ops->respond(x, status, type, body);
}

void exchange_respond_json(struct exchange *x, unsigned status, json_t *value)
{
	char *text = value ? json_dumps(value, JSON_COMPACT | JSON_REAL_PRECISION(15)) : NULL;

	json_decref(value);
	if (!text) {
		/* A constant, because Jansson may be out of memory. */
		exchange_respond(x, 500, "application/json",
				 BYTES("{\"error\":{\"code\":\"internal\","
				       "\"message\":\"cannot encode the response\"}}\n"));
		return;
	}
	size_t len = strlen(text);

	text[len] = '\n';
	exchange_respond(x, status, "application/json", bytes_of(text, len + 1));
	free(text);
}

/* A message may quote input that is not UTF-8, or be truncated within a character. */
static json_t *message_to_json(const char *message)
{
	char text[2 * RPC_ERROR_MAX];

	snprintf(text, sizeof text, "%s", message);
	text_sanitize(text, true);
	return json_string(text);
}

void exchange_fail_field(struct exchange *x, unsigned status, const char *code, const char *field,
			 const char *message)
{
	if (status == 401)
		exchange_add_header(x, "WWW-Authenticate", "Bearer realm=\"witan\"");
	if (status == 503)
		exchange_add_header(x, "Retry-After", "1");
	exchange_respond_json(x, status,
			      json_pack("{s:{s:s,s:o,s:o*}}", "error", "code", code, "message",
					message_to_json(message), "field",
					field ? message_to_json(field) : NULL));
}

void exchange_fail(struct exchange *x, unsigned status, const char *code, const char *format, ...)
{
	char message[2 * RPC_ERROR_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(message, sizeof message, format, arguments);
	va_end(arguments);
	exchange_fail_field(x, status, code, NULL, message);
}

bool exchange_stream_begin(struct exchange *x, const char *type)
{
	return x->ops->stream_begin(x, type);
}

void exchange_stream_write(struct exchange *x, struct bytes data, exchange_fn *drained)
{
	x->ops->stream_write(x, data, drained);
}

void exchange_stream_end(struct exchange *x, bool complete)
{
	x->ops->stream_end(x, complete);
}
