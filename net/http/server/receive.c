/* Turns what libmicrohttpd has parsed into an exchange. */
#include "net/http/server/receive.h"

#include <stdlib.h>
#include <strings.h>

#include "net/http/base/credentials.h"
#include "net/http/server/request.h"

static_assert(HTTP_BODY_MAX >> 20 == 2 && HTTP_LARGE_BODY_MAX >> 20 == 130 &&
		      HTTP_URL_MAX >> 10 == 8 && HTTP_HEADERS_MAX >> 10 == 16 &&
		      HTTP_FIELDS_MAX == 100,
	      "the messages in this file state these limits");

void *receive_url(void *unused, const char *url, struct MHD_Connection *mhd)
{
	struct connection *c = connection_of(mhd);

	(void)unused;
	c->url_too_long = url && strlen(url) > HTTP_URL_MAX;
	c->url_has_nul = url && strstr(url, "%00");
	connection_enter(c, CONNECTION_RECEIVING);
	return NULL;
}

static enum MHD_Result add_field(void *context, enum MHD_ValueKind kind, const char *name,
				 const char *value)
{
	struct request *r = context;
	struct exchange *x = &r->exchange;

	r->fields[x->query_count + x->header_count] = (struct http_field){name, value ? value : ""};
	if (kind == MHD_HEADER_KIND)
		x->header_count++;
	else
		x->query_count++;
	return MHD_YES;
}

/* Returns false if there are too many fields, or the headers are too large. */
static bool collect_fields(struct request *r)
{
	struct MHD_Connection *mhd = r->connection->mhd;
	struct exchange *x = &r->exchange;
	size_t size = 0;

	if (MHD_get_connection_values(mhd, MHD_GET_ARGUMENT_KIND, NULL, NULL) +
		    MHD_get_connection_values(mhd, MHD_HEADER_KIND, NULL, NULL) >
	    (int)HTTP_FIELDS_MAX)
		return false;
	MHD_get_connection_values(mhd, MHD_GET_ARGUMENT_KIND, add_field, r);
	MHD_get_connection_values(mhd, MHD_HEADER_KIND, add_field, r);
	x->query = r->fields;
	x->headers = r->fields + x->query_count;
	for (uint32_t i = 0; i < x->header_count; i++)
		size += strlen(x->headers[i].name) + strlen(x->headers[i].value);
	return size <= HTTP_HEADERS_MAX;
}

/* A proxy that disagreed with us on where the body ends would allow request smuggling. */
static bool has_clear_framing(const struct exchange *x)
{
	const char *encoding = exchange_header(x, "Transfer-Encoding");
	uint32_t count = 0;

	for (uint32_t i = 0; i < x->header_count; i++) {
		const char *name = x->headers[i].name;

		if (strpbrk(name, " \t"))
			return false;
		count += strcasecmp(name, "Content-Length") == 0 ||
			 strcasecmp(name, "Transfer-Encoding") == 0;
	}
	return count <= 1 && (!encoding || strcasecmp(encoding, "chunked") == 0);
}

static bool refuse(struct request *r, unsigned status, const char *code, const char *message)
{
	connection_send_error(r->connection, status, code, message);
	return false;
}

static bool accept_headers(struct request *r)
{
	if (r->connection->url_too_long)
		return refuse(r, 414, "too_large", "the URL is longer than 8 KiB");
	if (r->connection->url_has_nul)
		return refuse(r, 400, "invalid_request", "the URL contains a NUL character");
	if (!collect_fields(r))
		return refuse(r, 431, "too_large",
			      "the headers are larger than 16 KiB, or there are more than 100 "
			      "headers and query parameters");
	if (!has_clear_framing(&r->exchange))
		return refuse(
			r, 400, "invalid_request",
			"invalid header name, or ambiguous Content-Length or Transfer-Encoding");
	const char *length = exchange_header(&r->exchange, "Content-Length");
	const uint64_t size = length ? strtoull(length, NULL, 10) : 0;

	if (size > HTTP_LARGE_BODY_MAX)
		return refuse(r, 413, "too_large",
			      "the body is larger than 130 MiB; a job's table may have 64 MiB, and "
			      "/v1/uploads takes other content in parts");
	r->content_length = (size_t)size;
	r->exchange.is_body_pending = size > HTTP_BODY_MAX;
	connection_enter(r->connection, CONNECTION_RECEIVING);
	return true;
}

static bool accept_large_body(struct request *r, struct bytes data)
{
	const size_t len = r->body.len;

	if (buffer_append(&r->body, data) != OK)
		return false; /* libmicrohttpd passes no more than Content-Length */
	if (len == 0 || r->body.len / HTTP_BODY_MAX > len / HTTP_BODY_MAX)
		connection_enter(r->connection, CONNECTION_RECEIVING);
	return true;
}

static bool accept_body(struct request *r, struct bytes data)
{
	size_t capacity = r->body.capacity;

	if (r->has_large_body)
		return accept_large_body(r, data);
	if (r->body.len + data.len > HTTP_SMALL_BODY &&
	    r->server->upload_bytes > HTTP_UPLOAD_BUDGET)
		return refuse(r, 429, "rate_limited",
			      "too many large requests are in progress; try again");
	if (buffer_append(&r->body, data) != OK)
		return refuse(r, 413, "too_large", ERROR_BODY_TOO_LARGE);
	r->server->upload_bytes += r->body.capacity - capacity;
	return true;
}

static void run_handler(struct request *r, const char *method, const char *path)
{
	struct exchange *x = &r->exchange;

	r->is_head = strcmp(method, "HEAD") == 0;
	x->method = r->is_head ? "GET" : method;
	x->path = path;
	x->body = buffer_bytes(&r->body);
	connection_enter(r->connection, CONNECTION_SENDING);
	if (credentials_extract(x, x->site->cookie_name))
		request_run(r, r->server->handler);
}

enum MHD_Result receive_request(void *server, struct MHD_Connection *mhd, const char *path,
				const char *method, const char *version, const char *data,
				size_t *data_len, void **request)
{
	struct connection *c = connection_of(mhd);
	struct request *r = *request;
	struct bytes part = bytes_of(data, *data_len);

	*data_len = 0;
	if (c->dropped)
		return MHD_NO;
	if (!r) {
		*request = r = request_open(server, c);
		r->is_http_1_0 = strcmp(version, MHD_HTTP_VERSION_1_0) == 0;
		if (!accept_headers(r))
			return MHD_NO;
		if (!r->exchange.is_body_pending)
			return MHD_YES;
	}
	const bool is_just_admitted = r->has_large_body && r->body.len == 0;

	if (part.len > 0 || is_just_admitted)
		return accept_body(r, part) ? MHD_YES : MHD_NO;
	if (c->state == CONNECTION_RECEIVING)
		run_handler(r, method, path);
	if (r->response)
		return MHD_queue_response(mhd, r->status, r->response);
	if (c->peer_left)
		return MHD_NO;
	connection_suspend(c);
	return MHD_YES;
}

void receive_completed(void *unused, struct MHD_Connection *mhd, void **request,
		       enum MHD_RequestTerminationCode code)
{
	struct connection *c = connection_of(mhd);

	(void)unused;
	(void)code;
	if (*request)
		request_close(*request);
	*request = NULL;
	connection_enter(c, CONNECTION_IDLE);
}
