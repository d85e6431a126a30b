/* An API operation, and one call of it: the validated input, its RPCs and the response. */
#pragma once

#include "core/base/limits.h"
#include "net/http/api/limits.h"
#include "net/http/api/schema.h"
#include "net/http/base/exchange.h"

struct api_call;

typedef void api_fn(struct api_call *call);
/* Returns false after api_fail(). */
typedef bool api_work_fn(struct api_call *call);
/* `body` is that of a successful RPC, and is borrowed. */
typedef void api_result_fn(struct api_call *call, struct bytes body);
/* Returns true if it has dealt with the failure. */
typedef bool api_failure_fn(struct api_call *call, const struct rpc_response *response);

/* One kind of server-sent event. */
struct api_event {
	const char *name;
	const struct api_schema *schema;
};

#define API_WARNING_HEADER "Witan-Warning"
#define API_MESSAGE_MAX    (2 * RPC_ERROR_MAX)

struct api_operation {
	const char *id; /* the OpenAPI operationId */
	const char *summary;
	const char *description;
	/* With neither, the operation calls `rpc` without arguments. A builtin handler gets the request
	 * unvalidated. */
	api_fn *handler;
	exchange_fn *builtin;
	api_result_fn *respond; /* for api_forward(); NULL for api_respond_result() */
	enum rpc_method rpc;    /* the main RPC, which decides the documented role */
	int action;             /* tells apart the operations that share a handler */

	bool is_public;  /* needs no token */
	bool repeatable; /* doing it twice is the same as doing it once; implied by GET */
	bool keyed;      /* submits a job, with the Idempotency-Key among its arguments */
	const struct api_schema *query, *body;
	const char *body_type;           /* if the body is not JSON */
	const char *const *large_fields; /* see large_body.h; NULL-terminated, or NULL */

	/* With none of `response`, `response_type` and `events`, the status is 204. */
	const struct api_schema *response;
	bool is_list;        /* the response is {items, next_cursor} */
	bool counts_missing; /* and has `missing` too */
	bool is_array;       /* the response is a bare array */
	bool creates;        /* the status is 201 */
	bool warns;          /* a 204 may have API_WARNING_HEADER, from a job_set_response */
	const char *response_type;
	const struct api_event *events; /* ends with an entry without a name */
};

/* Work that runs on another thread, and its outcome. */
struct api_offloaded {
	api_work_fn *work;
	api_fn *done;
	bool has_succeeded;
	unsigned status; /* with the following, the arguments of api_fail() */
	char field[API_FIELD_PATH_MAX];
	char message[API_MESSAGE_MAX];
};

struct api_call {
	struct exchange *x;
	const struct api_operation *operation;
	char name[NAME_MAX_LEN + 1]; /* the path parameter */
	json_t *body;                /* from its parsing until its validation */
	json_t *input;               /* the body's fields and the query parameters */
	json_t *result;              /* for a handler that collects one; released with the call */
	bool streaming;              /* the response has begun */
	char key[JOB_KEY_MAX + 1];   /* the Idempotency-Key, or a generated one */
	bool is_key_generated;
	struct api_offloaded *offloaded; /* NULL unless the other thread has the call */

	/* The current RPC. */
	struct buffer arguments;
	enum rpc_method method;
	struct id node;
	api_result_fn *done;
	api_failure_fn *failed;   /* may be NULL; runs before any retry */
	bool repeatable;          /* retry even if it may have taken effect */
	bool sends_key;           /* the same, because it has `key` */
	uint32_t retry_window_ms; /* 0 for no retries */
	uint32_t retry_delay_ms;
	uint64_t first_failure_us;

	void *state;
	void (*state_fini)(void *state);
};

/* The call becomes `x->state`, and ends with the exchange. */
struct api_call *api_call_open(struct exchange *x, const struct api_operation *operation);
/* Whether an Idempotency-Key makes a repetition take no effect. */
bool api_takes_key(const struct api_operation *operation);
/* Whether ignoring the header would promise a protection that the request does not have. */
bool api_rejects_unused_key(const struct api_call *call);
/* Allocate `call->state`, zeroed. `fini` may be NULL. */
void *api_state_new(struct api_call *call, size_t size, void (*fini)(void *state));

/* Drop the parsed body once it is encoded: it can be many times larger than its text. */
void api_release_input(struct api_call *call);

/* Empty the buffer for the next RPC's arguments, and return it. */
struct buffer *api_arguments(struct api_call *call);
/* Send the arguments to `call->node`, retrying within the window while there is no director. Any
 * other failure ends the call, as does an `encoded` other than OK. One RPC at a time. */
void api_rpc(struct api_call *call, enum rpc_method method, enum err encoded, api_result_fn *done);
/* Send the operation's RPC, and pass the result to its `respond`. Releases the input. */
void api_forward(struct api_call *call, enum err encoded);
bool api_is_transient(const struct rpc_response *response);
/* The `code` with which api_fail_rpc() would respond. */
const char *api_error_code(const struct rpc_response *response);

/* Respond with the operation's schema. Takes the reference to `source`; see api_render(). */
void api_respond(struct api_call *call, json_t *source);
/* Takes both references. The items are rendered already; `next_cursor` may be NULL. */
void api_respond_list(struct api_call *call, json_t *items, json_t *next_cursor);
/* Respond with the RPC's listing, or with no content. */
void api_respond_result(struct api_call *call, struct bytes body);

/* These end the call with an error, which is a `failure` event or a broken transfer once the
 * response has begun. They return false. `field` may be NULL. */
__attribute__((format(printf, 4, 5))) bool api_fail(struct api_call *call, unsigned status,
						    const char *field, const char *format, ...);
bool api_fail_rpc(struct api_call *call, const struct rpc_response *response);
bool api_fail_bad_response(struct api_call *call);

/* Begin the streamed response unless it has begun. If that fails, the call has ended. */
MUST_USE bool api_stream_begin(struct api_call *call);
/* Send one of the operation's events. Takes the reference to `source`. `id` may be NULL. */
void api_stream_event(struct api_call *call, const char *name, const char *id, json_t *source);
/* From the Last-Event-ID header, or else the query; "" if there is none. */
const char *api_last_event_id(const struct api_call *call);

extern const struct api_schema api_error_schema;
/* The query parameter `last_event_id`. */
#define FIELD_LAST_EVENT_ID                                                                        \
	FIELD("last_event_id", STRING,                                                             \
	      "Resume after this event; the Last-Event-ID header overrides it")
