/* User events: short messages that an operator broadcasts by gossip, delivered once to each node. A
 * query is a user event that the nodes respond to.
 *
 * (origin, boot, lamport_time) identifies an event; the boot is needed because the clock restarts
 * with the node. user_event_validate() applies to both local input and events from peers. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "core/proto/identity.h"

/* A signature is NULL in shared-key mode, and in notifications. See gossip/authenticate.c. */
#define USER_EVENT_SIGNATURE_LEN 64u

struct user_event {
	struct id origin;      /* the node that first sent it */
	uint64_t boot;         /* of the origin */
	uint64_t lamport_time; /* later than every event that the origin had seen */
	uint32_t uid;          /* the user who sent it, on the origin */
	uint32_t age_ms;       /* time since it was first sent, not counting network transit */
	uint32_t wait_ms;      /* how long a query waits for responses; 0 for a plain event */
	struct bytes name;
	struct bytes selector; /* the target nodes (core/config/selector.h); empty for all */
	struct bytes payload;
	uint64_t incarnation;     /* of the origin; only in a signed event */
	const uint8_t *signature; /* by the origin */
};

/* One node's response to a query. */
struct query_response {
	struct id origin; /* this and the next two fields identify the query */
	uint64_t boot;
	uint64_t lamport_time;
	struct id from;
	uint8_t code; /* 0 on success, else the exit code of the event handler */
	bool truncated;
	struct bytes payload;
	const uint8_t *signature; /* by `from` */
};

static inline bool user_event_is_query(const struct user_event *event)
{
	return event->wait_ms > 0;
}

/* Returns an error message for the user, or NULL if the event is valid. */
const char *user_event_validate(const struct user_event *event);

/* Encoded size of a query response without its payload, at most. */
#define QUERY_RESPONSE_OVERHEAD 72u
/* What a signature adds to that. */
#define QUERY_SIGNATURE_OVERHEAD 66u

/* Each is one msgpack array. Errors are left in `p` or `u`. Decoded values borrow from the
 * input. */
void user_event_encode(struct pack *p, const struct user_event *event);
void user_event_decode(struct unpack *u, struct user_event *out);
void query_response_encode(struct pack *p, const struct query_response *response);
void query_response_decode(struct unpack *u, struct query_response *out);

/* A signature covers the cluster id and every field but the event's age. The sign functions write
 * it to `storage` and point the message at that. An unsigned message does not verify. */
void user_event_sign(struct user_event *event, struct bytes cluster, const struct identity *signer,
		     uint8_t storage[USER_EVENT_SIGNATURE_LEN]);
bool user_event_verify(const struct user_event *event, struct bytes cluster, const uint8_t key[32]);
void query_response_sign(struct query_response *response, struct bytes cluster,
			 const struct identity *signer, uint8_t storage[USER_EVENT_SIGNATURE_LEN]);
bool query_response_verify(const struct query_response *response, struct bytes cluster,
			   const uint8_t key[32]);
