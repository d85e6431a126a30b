/* The messages of sessions. See net/session/README.md. */
#pragma once

#include "sched/shared/proto/exec/session_spec.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define SESSION_KEY_SIZE    32u
#define SESSION_SEGMENT_MAX (256u << 10)
/* A client has at most this many requests outstanding, and the helper keeps at most this many of
 * them waiting. The difference lets the client send at any time. */
#define SESSION_REQUESTS_MAX 10u
#define SESSION_WAITING_MAX  6u
/* The helper answers a request within this time. */
#define SESSION_POLL_MS        5000u
#define SESSION_TIMEOUT_MIN_MS 1000u
#define SESSION_TIMEOUT_MAX_MS (7u * 24u * 3600u * 1000u)

/* Refusals of RPC_SESSION_OPEN, after which the client tries again. */
#define SESSION_AWAITS_IMAGE      "the job is still looking up its image"
#define SESSION_AWAITS_HERE_CHECK "the job has not started: its workers are still checking --here"

/* RPC_SESSION_OPEN, to the director. Repeating it is harmless, because a helper does nothing until
 * its client asks. */
struct session_open_request {
	struct attempt attempt;
	struct session_spec spec;
	struct bytes command; /* an encoded array of strings; empty for a port */
};

MUST_USE enum err session_open_request_encode(const struct session_open_request *message,
					      struct buffer *out);
MUST_USE enum err session_open_request_decode(struct bytes body, struct session_open_request *out);

/* The response to RPC_SESSION_IO, and a part of its request. */
struct session_segment {
	uint64_t ack;      /* the number of segments that have arrived in order */
	uint64_t sequence; /* the number of this one; without `data`, of the next one */
	struct bytes data;
	/* The tag of the client's data, or the helper's key in the answer to a probe. Empty if the
	 * session is for a port. See net/session/input_key.h. */
	struct bytes auth;
};

MUST_USE enum err session_segment_encode(const struct session_segment *message, struct buffer *out);
MUST_USE enum err session_segment_decode(struct bytes body, struct session_segment *out);

/* RPC_SESSION_IO, to the job's worker. */
struct session_request {
	struct id job;
	uint8_t key[SESSION_KEY_SIZE]; /* the client's public key */
	/* Rises whenever a request or response may have been lost. Both sides then repeat what is
	 * unacknowledged. A request with 0 is a probe, which is answered at once. */
	uint64_t generation;
	uint32_t timeout_ms; /* the helper hangs up after this long without a request */
	bool close;          /* the client is leaving */
	struct session_segment segment;
	/* The id of the helper's key, once the client knows that. Each attempt of a job has a new helper
	 * for its input under the same name, which must not take up the stream of its predecessor. */
	struct id helper;
};

MUST_USE enum err session_request_encode(const struct session_request *message, struct buffer *out);
MUST_USE enum err session_request_decode(struct bytes body, struct session_request *out);

/* Ids are visible on the worker and stored with jobs, but only their key reaches a helper. */
struct id session_id_of(const uint8_t key[SESSION_KEY_SIZE]);

/* The name of the helper's socket, in the abstract namespace. */
struct session_socket_name {
	char s[96];
};
struct session_socket_name session_socket_name(struct id job, struct id session);
