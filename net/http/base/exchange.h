/* One HTTP request and its response, as a route handler sees them.
 *
 * A handler runs once the whole request has arrived, and for a large body also before that. It does no
 * I/O: it responds, or it starts an operation and continues in the callback. Callbacks run on the event
 * loop, never from inside the call that registers them. Except for `on_end`, none runs after the response is complete or the client has left, so the
 * state's `fini` is the only cleanup that a handler needs. The exchange is never freed while its
 * handler or one of its callbacks is running.
 *
 * The server implements `struct exchange_ops`; tests substitute their own. */
#pragma once

#include <jansson.h>

#include "core/proto/rpc.h"

#define BODY_PROBLEM_MAX (JSON_ERROR_TEXT_LENGTH + 64u)

struct exchange;

typedef void exchange_fn(struct exchange *x);
/* `response` is borrowed for the call. */
typedef void exchange_rpc_fn(struct exchange *x, uint32_t tag, const struct rpc_response *response);

/* A header or a percent-decoded query parameter. A missing value is "". May be invalid UTF-8. */
struct http_field {
	const char *name, *value;
};

/* See the functions of the same names below. */
struct exchange_ops {
	void (*rpc)(struct exchange *x, const struct rpc_request *request, uint32_t tag,
		    exchange_rpc_fn *done);
	void (*notify)(struct exchange *x, const struct rpc_request *request);
	enum err (*read_zone)(const char *name, struct buffer *out);
	void (*after)(struct exchange *x, uint32_t delay_ms, exchange_fn *done);
	bool (*offload)(struct exchange *x, void (*work)(void *state), exchange_fn *done);
	void (*receive_body)(struct exchange *x, uint32_t sender_uid);
	void (*add_header)(struct exchange *x, const char *name, const char *value);
	void (*respond)(struct exchange *x, unsigned status, const char *type, struct bytes body);
	bool (*stream_begin)(struct exchange *x, const char *type);
	void (*stream_write)(struct exchange *x, struct bytes data, exchange_fn *drained);
	void (*stream_end)(struct exchange *x, bool complete);
};

/* The request fields are valid for the life of the exchange, and their strings contain no NUL. */
struct exchange {
	const struct exchange_ops *ops;
	struct site *site;  /* shared state of the built-in handlers */
	const char *method; /* HEAD appears as GET; the server omits the body */
	const char *path;   /* percent-decoded, without the query */
	const struct http_field *query, *headers;
	uint32_t query_count, header_count;
	struct bytes body;
	/* It exceeds HTTP_BODY_MAX, and is unread. Respond, or call exchange_receive_body(). */
	bool is_body_pending;
	/* From the Authorization header or the session cookie; empty if there is none. It is
	 * unverified until an RPC succeeds. */
	struct bytes token;
	const char *client;       /* the peer's IP address */
	bool is_relayed;          /* the client has addressed a former scheduler */
	bool is_local;            /* the client is our own Unix user, and needs no token */
	bool is_authenticated;    /* the agent has accepted `token` */
	uint64_t now_us, wall_us; /* updated before every callback */
	uint8_t random[16];       /* different for every request */
	void *state;              /* see exchange_state_new() */
	void (*state_fini)(void *state);
	/* Optional. Runs once, when the response is complete or the client has left. It may only call
	 * exchange_notify(). */
	exchange_fn *on_end;
	bool client_has_left; /* for `on_end`: it has closed the connection early, and not the server */
};

/* The first value with this name, or NULL. Header names are case-insensitive. */
const char *exchange_header(const struct exchange *x, const char *name);
/* Parse the body as a JSON object of bounded depth and size; an empty body or `null` counts as {}.
 * The caller owns the result. On bad input, returns NULL with a message in `problem`. `flags` are
 * further Jansson decoding flags. */
json_t *exchange_parse_body(const struct exchange *x, size_t flags, char problem[BODY_PROBLEM_MAX]);
/* The same, but responds with the error. */
json_t *exchange_json_body(struct exchange *x, size_t flags);
/* Free the state, read the pending body, and run the handler again. Responds with an error instead
 * if there is no room beside the large bodies of other requests, or of the same sender. */
void exchange_receive_body(struct exchange *x, uint32_t sender_uid);

/* Allocate `x->state`, zeroed, once. When the exchange ends, `fini` (if not NULL) is called and the
 * state is freed. */
void *exchange_state_new(struct exchange *x, size_t size, void (*fini)(void *state));
/* Free the state. For implementers of exchange_ops. */
void exchange_fini(struct exchange *x);

/* Call the agent with `x->token`. Copies `arguments`. Several calls may be outstanding. Overload is
 * reported as EXIT_NO_DIRECTOR, and a missing response as EXIT_TIMEOUT. `done` gets `tag`, and
 * runs once, except that for a query it runs for each query_progress. */
void exchange_rpc(struct exchange *x, enum rpc_method method, struct id node,
		  struct bytes arguments, uint32_t tag, exchange_rpc_fn *done);
/* Likewise, but the response is ignored, and the call outlasts the exchange. */
void exchange_notify(struct exchange *x, enum rpc_method method, struct id node,
		     struct bytes arguments);
/* False if more responses to the same call follow. */
bool exchange_rpc_is_last(enum rpc_method method, const struct rpc_response *response);
/* Read the file of a time zone, such as Europe/Berlin. ERR_NOT_FOUND for an invalid name. */
MUST_USE enum err exchange_read_zone(struct exchange *x, const char *name, struct buffer *out);
/* Set the exchange's one timer, replacing an earlier setting. */
void exchange_after(struct exchange *x, uint32_t delay_ms, exchange_fn *done);
/* Run work(x->state) on another thread. Returns false if too much work is queued. Requests with a large
 * body have a thread and a queue of their own. */
MUST_USE bool exchange_offload(struct exchange *x, void (*work)(void *state), exchange_fn *done);

/* Add a response header, before responding. Copies both strings. The server adds the security
 * headers, and `Cache-Control: no-store` unless there is an ETag. */
void exchange_add_header(struct exchange *x, const char *name, const char *value);
/* Send a whole response. Copies `body`. `type` is the content type, or NULL without a body. */
void exchange_respond(struct exchange *x, unsigned status, const char *type, struct bytes body);
/* Takes the reference to `value`. If it is NULL, responds with status 500. */
void exchange_respond_json(struct exchange *x, unsigned status, json_t *value);
/* Respond with {"error": {"code": CODE, "message": MESSAGE}}, the shape of every error. Status 401
 * adds WWW-Authenticate, and 503 adds Retry-After. */
__attribute__((format(printf, 4, 5))) void exchange_fail(struct exchange *x, unsigned status,
							 const char *code, const char *format, ...);
/* The same, with "field": the invalid part of the request. Omitted if NULL. */
void exchange_fail_field(struct exchange *x, unsigned status, const char *code, const char *field,
			 const char *message);

/* Start a streamed response with status 200. If too many streams are open, responds with an error
 * instead and returns false. It also returns false after answering a HEAD request. The server keeps an idle text/event-stream alive with comments, so
 * each write to one must consist of whole events. */
MUST_USE bool exchange_stream_begin(struct exchange *x, const char *type);
/* Copy `data`, which may be empty, to the stream. `drained`, if not NULL, runs once the client has
 * taken everything written so far; wait for it before fetching more. */
void exchange_stream_write(struct exchange *x, struct bytes data, exchange_fn *drained);
/* End the stream after the data written. Unless `complete`, the client sees a failed transfer. */
void exchange_stream_end(struct exchange *x, bool complete);
