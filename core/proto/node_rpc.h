/* Request and response bodies of the RPC methods that the node and the store serve.
 *
 * Each body is one msgpack array of the struct's fields, in order. Decoders skip trailing fields
 * that they do not know, and a `struct bytes` in the result borrows from `body`. Encoders append to
 * `out` and return ERR_FULL at its limit. On failure, both leave `out` unchanged.
 *
 * A method without arguments takes RPC_NO_ARGUMENTS. Responses that are tables are listings
 * (core/proto/listing.h). The RPC_COORDINATE response is in gossip/vivaldi.h. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/proto/view.h"

/* Enough for any encoded body below that has no text or listing. */
#define NODE_RPC_SMALL_MAX 64u
/* The description of a recovery plan or its result: about one screen. */
#define RECOVERY_TEXT_MAX_LEN 4095u

/* RPC_MEMBERS. An unknown view is ERR_MALFORMED. */
struct members_request {
	enum view view;
};

MUST_USE enum err members_request_encode(const struct members_request *request, struct buffer *out);
MUST_USE enum err members_request_decode(struct bytes body, struct members_request *out);

/* RPC_EVENTS. */
struct events_request {
	uint64_t after; /* list only entries with a higher sequence number */
};

MUST_USE enum err events_request_encode(const struct events_request *request, struct buffer *out);
MUST_USE enum err events_request_decode(struct bytes body, struct events_request *out);

/* RPC_STOP, RPC_LEAVE and RPC_ABORT, which ignores it. The decoder also accepts an empty body, []
 * and [hand_over]; missing fields are zero. */
struct stop_request {
	bool hand_over; /* transfer the director role instead of holding it */
	bool has_deadline;
	uint64_t deadline_ms; /* time from now that running jobs get to finish */
	bool force;           /* leave even with the only copy of a result */
	bool follows_leave; /* the client learns by itself if the node stays; required for a leave */
};

MUST_USE enum err stop_request_encode(const struct stop_request *request, struct buffer *out);
MUST_USE enum err stop_request_decode(struct bytes body, struct stop_request *out);

struct stop_response {
	uint64_t running_jobs; /* jobs that the node waits for before it exits */
	uint64_t kept_jobs;    /* jobs that `witan agent` leaves to its next start */
};

MUST_USE enum err stop_response_encode(const struct stop_response *response, struct buffer *out);
MUST_USE enum err stop_response_decode(struct bytes body, struct stop_response *out);

/* RPC_UDP_CHECK: send datagrams to `addr` and listen for datagrams from `node`. An unknown view or
 * an address without a port is ERR_MALFORMED. */
struct udp_check_request {
	enum view view;
	struct id node;
	struct addr addr;
};

MUST_USE enum err udp_check_request_encode(const struct udp_check_request *request,
					   struct buffer *out);
MUST_USE enum err udp_check_request_decode(struct bytes body, struct udp_check_request *out);

struct udp_check_response {
	bool received; /* a datagram from the requested node arrived */
};

MUST_USE enum err udp_check_response_encode(const struct udp_check_response *response,
					    struct buffer *out);
MUST_USE enum err udp_check_response_decode(struct bytes body, struct udp_check_response *out);

/* RPC_USER_EVENT. The decoder checks types only, so that the server can explain an invalid event
 * with user_event_validate(). */
struct user_event_request {
	struct bytes name;
	struct bytes selector;
	struct bytes payload;
	uint32_t wait_ms; /* how long a query waits for responses; 0 for a plain event */
};

MUST_USE enum err user_event_request_encode(const struct user_event_request *request,
					    struct buffer *out);
MUST_USE enum err user_event_request_decode(struct bytes body, struct user_event_request *out);

/* RPC_EVENT_DONE: how a watcher's command ended for the event that it took. */
struct event_outcome {
	uint8_t code;
	struct bytes output;
};

MUST_USE enum err event_outcome_encode(const struct event_outcome *outcome, struct buffer *out);
MUST_USE enum err event_outcome_decode(struct bytes body, struct event_outcome *out);

/* A query is answered by a stream of these. The last one lists the nodes that did not respond. */
struct query_progress {
	uint64_t node_count; /* nodes that the query was addressed to */
	bool is_last;
	struct bytes listing; /* encoded, with one row per node; not validated by the decoder */
};

MUST_USE enum err query_progress_encode(const struct query_progress *progress, struct buffer *out);
MUST_USE enum err query_progress_decode(struct bytes body, struct query_progress *out);

/* RPC_CONFIRM_LOSS and RPC_RETIRE take two rounds. The first only describes what would happen. The
 * second sets `execute` and repeats the digest of the first response, and is refused if the
 * situation has changed in between. Encoded as [execute, digest, [name, ...], force if set]. */
struct recovery_request {
	bool execute;
	uint64_t digest;
	uint32_t name_count;
	/* The lost nodes, or the id of the generation or store to retire. */
	char names[STORE_REPLICAS_MAX][NAME_MAX_LEN + 1];
	bool force; /* confirm a loss although a reachable node has newer entries */
};

MUST_USE enum err recovery_request_encode(const struct recovery_request *request,
					  struct buffer *out);
MUST_USE enum err recovery_request_decode(struct bytes body, struct recovery_request *out);

struct recovery_response {
	uint64_t digest;
	struct bytes text; /* for the operator; at most RECOVERY_TEXT_MAX_LEN bytes */
};

MUST_USE enum err recovery_response_encode(const struct recovery_response *response,
					   struct buffer *out);
MUST_USE enum err recovery_response_decode(struct bytes body, struct recovery_response *out);
