/* Answers of ours on their way to who asked: each is sent until it has arrived, or until nobody waits for it any more.
 *
 *     0 .. share of the window      then after 250 ms, 500 ms, 1 s, and so on, each second time through another member
 *     |------------------------ sent --------------- sent ------------------ sent …
 *
 * A whole cluster answers one: so the first sending is spread over a window that grows with the cluster. */
#ifndef GOSSIP_QUERY_RESPONSES_H
#define GOSSIP_QUERY_RESPONSES_H

#include "core/base/rng.h"
#include "core/proto/user_event.h"

struct pending_response {
	struct query_response response;
	uint8_t *text; /* its own */
	uint64_t next_send_us;
	uint64_t deadline_us; /* nobody waits then */
	uint32_t transmits;
};

struct query_responses {
	struct pending_response *entries;
	uint32_t count, capacity;
};

void query_responses_fini(struct query_responses *queue); /* zeroed is empty */
/* To be sent to somebody who waits for `wait_us` more, and hears from so many others too. False: too many are on their way. */
bool query_responses_add(struct query_responses *queue, const struct query_response *response,
			 uint32_t member_count, uint64_t timeout_us, struct rng *rng,
			 uint64_t now_us);
/* The next that is to be sent now, until the next call of another of these; `direct`: not through another. NULL: none. */
const struct query_response *query_responses_next_due(struct query_responses *queue,
						      uint64_t now_us, bool *direct);
/* It has arrived. */
void query_responses_ack(struct query_responses *queue, struct id origin, uint64_t boot,
			 uint64_t lamport_time);
uint64_t query_responses_deadline_us(
	const struct query_responses *queue); /* UINT64_MAX: nothing is on its way */

#endif
