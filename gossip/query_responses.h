/* Outgoing query responses. Each is retransmitted until it is acknowledged or its query times out.
 *
 *      random delay          250 ms             500 ms             1 s
 *    |-------------- direct -------- relayed ---------- direct ---------- …
 *
 * The whole cluster responds to one node, so the first transmit is spread over a window that grows
 * with the cluster. */
#pragma once

#include "core/base/rng.h"
#include "core/proto/user_event.h"

struct pending_response {
	struct query_response response;
	uint8_t *payload; /* owned; response.payload points here */
	uint64_t next_send_us;
	uint64_t deadline_us; /* when the query times out */
	uint32_t transmits;
};

struct query_responses {
	struct pending_response *entries;
	uint32_t count, capacity;
};

void query_responses_fini(struct query_responses *queue); /* a zeroed struct is an empty queue */
/* Queue a copy of `response`. `timeout_us` is the query's remaining time. Returns false if the
 * queue is full. */
bool query_responses_add(struct query_responses *queue, const struct query_response *response,
			 uint32_t member_count, uint64_t timeout_us, struct rng *rng,
			 uint64_t now_us);
/* Return a response that is due, counting it as sent, or NULL. It is valid until the queue changes.
 * `*direct` is false if it should be relayed. Also drops expired responses. */
const struct query_response *query_responses_next_due(struct query_responses *queue,
						      uint64_t now_us, bool *direct);
/* Remove the response to the given query after its receipt has arrived. */
void query_responses_ack(struct query_responses *queue, struct id origin, uint64_t boot,
			 uint64_t lamport_time);
/* Time of the next transmit or expiry; UINT64_MAX if the queue is empty. */
uint64_t query_responses_deadline_us(const struct query_responses *queue);
