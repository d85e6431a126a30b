/* Blocking RPC client for the local node's Unix socket. Requests can be pipelined. The node
 * forwards those that it cannot serve itself. For a remote cluster, the socket leads to the HTTPS client (net/https_client) instead. */
#pragma once

#include <signal.h>
#include <stdint.h>

#include "cli/base/retry.h"
#include "cli/client/prefetched.h"
#include "cli/client/release_check.h"
#include "core/base/limits.h"
#include "core/config/config.h"
#include "core/proto/rpc.h"
#include "net/rpc/remote_protocol.h"
#include "net/transport/frame.h"

/* How long to wait for an agent that may be restarting. */
#define AGENT_RESTART_TIMEOUT_MS 15000

/* Requests to keep in flight. The HTTPS client sends 64 at once, and a command has a few others. */
#define CLIENT_WINDOW          60u

#define CLIENT_OUTCOME_UNKNOWN "the outcome of the request is unknown"

/* Whether a request that failed in this way may have taken effect. */
bool client_outcome_is_unknown(int code, enum rpc_error_kind kind);

/* What a command does when there is no director. */
enum client_wait {
	WAIT_IN_CALLER, /* client_call() fails; a caller's own loop may try again */
	WAIT_ALWAYS,
	WAIT_DECLINED, /* --no-wait */
};

/* See cli/client/failover.h. */
struct client_outage {
	struct retry retry;     /* has a deadline once a request has waited */
	int64_t quiet_until_ms; /* a reported outage has just ended, and may go on */
};

/* Makes requests of its own on a client's connection, whenever the command waits for a response. */
struct client_poller {
	void *context;
	/* May call client_send(). Returns the most milliseconds until its next call. */
	int (*tick)(void *context);
	/* Returns true if the response is the poller's, which hides it from the command. */
	bool (*take)(void *context, uint64_t request_id, const struct rpc_response *response);
};

struct client {
	/* If set, the client is not connected yet; the first request connects with this. */
	const struct config *lazy_config;
	struct remote_config *remote; /* NULL for the local node */
	pid_t https_pid;
	int fd;
	uint64_t next_request_id;
	struct buffer out;  /* requests not yet written */
	struct buffer in;   /* result of the last read */
	size_t in_consumed; /* bytes of `in` passed to the frame reader */
	struct frame_reader frames;
	char path[CONFIG_SOCKET_MAX + 1];
	char error[RPC_ERROR_MAX + 1];  /* message for the last failure */
	int error_code;                 /* exit code for a failure to connect or send */
	enum rpc_error_kind error_kind; /* of the last client_try() */
	bool outcome_unknown; /* the last client_try() failed, but may have taken effect */
	/* Requests carry this idempotency key while it is not empty. See failover_use_key(). */
	char key[JOB_KEY_MAX + 1];
	bool was_connected;
	enum client_wait wait;
	struct client_outage outage;
	struct release_check release;
	/* Optional. Once the flag is set, client_call() returns EXIT_INTERRUPTED. */
	volatile sig_atomic_t *interrupted;
	const struct client_poller *poller; /* optional */
	struct prefetched prefetched;       /* while a prefetch is open */
};

/* Whether a request that failed with this exit code may succeed when repeated. */
bool client_is_retryable(int code);
bool client_is_interrupted(const struct client *c);
/* Store a message in `error`, and return `code`. */
int client_fail(struct client *c, int code, const char *message);
/* The same, with the message and the code of a response. */
int client_fail_response(struct client *c, const struct rpc_response *response);
void client_append_error(struct client *c, const char *text);

/* Connect to the configured socket. If neither `socket` nor `data_dir` is set, also try the
 * installed scheduler's and worker's. Returns the exit code, with `error` set on failure. */
MUST_USE int client_open(struct client *c, const struct config *config);
/* The remedy that ends client_open()'s error when access to the socket is denied. It is valid until
 * the next call. */
const char *client_fix_denied(const char *socket_path);
/* Connect to `remote` if it is set, and otherwise like client_open(). */
MUST_USE int client_connect(struct client *c, const struct config *config);
/* Replace the connection with a new HTTPS client, and store its first response in `result`. Returns the
 * exit code, with `error` set on failure: EXIT_CONFIG if the server cannot be verified. */
MUST_USE int client_start_https(struct client *c, const struct remote_config *config,
				char result[REMOTE_TOKEN_SIZE]);
/* A further client of the same node or cluster. client_reconnect() connects it. */
struct client client_unconnected_twin(const struct client *c);
void client_close(struct client *c);
/* Reconnect to the same socket or to any remote address, retrying for up to timeout_ms. Outstanding requests are dropped. */
bool client_reconnect(struct client *c, int timeout_ms);
/* Queue a request and return its id, or 0 with `error` and `error_code` set. `node` addresses a
 * particular node and may be id_none. Queued requests are written in one batch when
 * client_receive() has to wait. */
uint64_t client_send(struct client *c, enum rpc_method method, struct id node,
		     struct bytes arguments);
/* Write the queued requests now. Returns false with `error` and `error_code` set. */
bool client_flush(struct client *c);
/* Wait for the next response to any request. It borrows from the client until the next receive.
 * Returns false on timeout, on a signal, or if the connection is lost (`fd` is then -1). */
bool client_receive(struct client *c, int timeout_ms, uint64_t *request_id,
		    struct rpc_response *response);
/* Send a request and wait for its response, discarding all others. Returns the exit code, with
 * `error` set on failure. `body` may be NULL; it borrows from the client until the next receive.
 * If a remote scheduler fails, a request that is repeatable or has a key is sent to the others. */
MUST_USE int client_try(struct client *c, enum rpc_method method, struct id node,
			struct bytes arguments, int timeout_ms, struct bytes *body);
/* Like client_try(), but with WAIT_ALWAYS a request for the director waits for one
 * (cli/client/failover.c). */
MUST_USE int client_call(struct client *c, enum rpc_method method, struct id node,
			 struct bytes arguments, int timeout_ms, struct bytes *body);
/* Like client_call() with the default timeout, but prints the error. */
MUST_USE int client_call_or_fail(struct client *c, enum rpc_method method, struct bytes arguments,
				 struct bytes *body);
