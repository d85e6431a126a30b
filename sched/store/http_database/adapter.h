/* The part that all HTTP database adapters share: the call in progress, its deadline and retries,
 * and waiting for credentials. A protocol (../etcd, ../dynamodb) supplies the wire format.
 *
 *                 authenticated             adapter_succeed
 *   FREE -> QUEUED ------------> SENT -----------------------------> FREE
 *             ^                  |  |
 *             +-- adapter_retry -+  +-- adapter_fail --> FAILED --> FREE
 *
 * A login is a request for credentials. At most one runs, and it outlives the call that waits for
 * it, so that a slow login still completes. */
#pragma once

#include "core/base/rng.h"
#include "core/cloud/url.h"
#include "sched/store/http_database/page.h"

/* A request in the service's own API, for setup and diagnosis. It is borrowed until its result,
 * which has one record for each path: the first value there, or an empty one. A path that is
 * listed again selects the next value. */
struct adapter_command {
	const char *action; /* etcd: the URL's path; DynamoDB: the operation */
	/* JSON. If NULL, GET a text: each path is then the start of a line, and selects its rest. */
	const char *body;
	const char *paths[16]; /* NULL-terminated */
};

enum adapter_call_state {
	ADAPTER_CALL_FREE,
	ADAPTER_CALL_QUEUED,
	ADAPTER_CALL_SENT,
	ADAPTER_CALL_FAILED
};

struct adapter_call {
	enum adapter_call_state state;
	uint64_t fetch_token;
	uint64_t deadline_us;
	uint64_t due_us; /* QUEUED: the earliest time to send; SENT: the attempt's deadline */
	uint32_t retries;
	const struct adapter_command *command; /* if NULL, the next two describe the call */
	enum database_operation operation;
	struct page_query query;
	uint32_t command_path_index; /* of the command's first path in the request */
	/* Set by the protocol. */
	const char *action;
	struct url_builder body;
	/* FAILED */
	enum database_status status;
	char message[DATABASE_MESSAGE_MAX];
};

struct adapter;

struct adapter_protocol {
	/* Set the call's action and body. */
	void (*encode)(struct adapter *adapter, const struct database_request *request,
		       struct adapter_call *call);
	/* True if calls can be sent. Otherwise a login must be running, or have failed. */
	bool (*authenticate)(struct adapter *adapter);
	void (*handle_login)(struct adapter *adapter, struct fetch_response *response);
	/* Complete `request`, which has the body and the remaining time, and call adapter_send. */
	void (*send)(struct adapter *adapter, struct adapter_call *call,
		     struct fetch_request *request);
	/* End or retry the call. An attempt that timed out has ERR_TIMEOUT. */
	void (*handle_response)(struct adapter *adapter, struct adapter_call *call,
				const struct fetch_response *response);
	void (*close)(struct adapter *adapter);
};

/* The first member of a protocol's state. */
struct adapter {
	struct database database;
	const struct adapter_protocol *protocol;
	struct page_format format;
	char subject[DATABASE_MESSAGE_MAX / 2]; /* starts each message; the protocol sets it */
	struct adapter_call call;
	struct rng rng;
	uint64_t last_fetch_token;
	uint64_t login_token; /* 0 if no login runs */
	uint64_t login_deadline_us;
	/* Of the current step. */
	struct outbox *outbox;
	uint64_t now_us, wall_us;
};

/* Like database_ops.submit. `database` must be an adapter. DATABASE_CONFLICT means
 * that a table already exists, or that a revision has been compacted. */
void adapter_submit_command(struct database *database, const struct adapter_command *command,
			    uint32_t timeout_ms, uint64_t now_us, uint64_t wall_us,
			    struct outbox *outbox);

/* ---- for protocols ---- */

/* `adapter` must be zeroed. */
void adapter_init(struct adapter *adapter, const struct adapter_protocol *protocol,
		  const char *name, uint64_t seed);
void adapter_send(struct adapter *adapter, struct adapter_call *call,
		  struct fetch_request *request);
void adapter_send_login(struct adapter *adapter, const struct fetch_request *request);
/* Deliver the response's records, or fail the call if they are malformed. */
void adapter_succeed(struct adapter *adapter, struct adapter_call *call,
		     const struct fetch_response *response);
/* Queue the call again. Returns false if it is out of retries or time. */
bool adapter_retry(struct adapter *adapter, struct adapter_call *call, uint32_t retries_max,
		   uint32_t delay_ms);
void adapter_fail(struct adapter *adapter, struct adapter_call *call, enum database_status status,
		  const char *cause);
/* Fail the call if it waits for credentials. */
void adapter_fail_queued(struct adapter *adapter, enum database_status status, const char *cause);
/* Classify and describe a response whose `err` is set. */
enum database_status adapter_transport_error(const struct fetch_response *response,
					     char cause[FETCH_ERROR_MAX]);
