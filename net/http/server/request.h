/* The server's implementation of an exchange: its calls, timers and response. */
#pragma once

#include "net/http/base/limits.h"
#include "net/http/server/server.h"

struct request {
	struct exchange exchange; /* must be first */
	struct server *server;
	struct connection *connection; /* NULL once closed */
	uint32_t references;           /* the timers, and offloaded work */
	bool finished; /* the handler gets no more callbacks, and can start nothing */

	bool is_head;
	bool is_http_1_0; /* its response has no chunks, and ends with the connection */
	struct addr_text client;
	struct http_field fields[HTTP_FIELDS_MAX]; /* the query, then the headers */
	struct buffer body;
	size_t content_length; /* 0 without that header */
	bool has_large_body;   /* it has been admitted, and is in the server's large_requests */
	LIST_ENTRY(request) large_entry;
	uint32_t sender_uid; /* of a large body */

	struct agent_calls calls;
	uv_timer_t timer;
	exchange_fn *timer_done;
	struct work_item work;
	void (*work_fn)(void *state); /* NULL unless work is queued or running */
	exchange_fn *work_done;

	struct buffer extra_headers; /* NUL-terminated names and values */
	struct MHD_Response *response;
	unsigned status;
	size_t response_bytes; /* our share of the server's count */

	bool is_stream, stream_complete;
	struct buffer output;
	size_t output_sent;
	exchange_fn *drained;
	uv_timer_t heartbeat;
	uint64_t schedulers_revision; /* what this client has been told */
};

struct request *request_open(struct server *server, struct connection *connection);
/* The request is freed later, by the loop. */
void request_close(struct request *r);
/* Run a handler or a callback, unless the request has finished. */
void request_run(struct request *r, exchange_fn *callback);
/* For struct site. */
void request_privileged_rpc(struct exchange *x, enum rpc_method method, struct bytes arguments,
			    exchange_rpc_fn *done);
