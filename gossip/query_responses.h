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

struct responding {
	struct response is;
	uint8_t *text; /* its own */
	uint64_t next_us;
	uint64_t end_us; /* nobody waits then */
	uint32_t sent;
};

struct responses {
	struct responding *at;
	uint32_t count, room;
};

void responses_fini(struct responses *r); /* zeroed is empty */
/* To be sent to somebody who waits for `wait_us` more, and hears from so many others too. False: too many are on their way. */
bool responses_add(struct responses *r, const struct response *is, uint32_t members,
		   uint64_t wait_us, struct rng *rng, uint64_t now_us);
/* The next that is to be sent now, until the next call of another of these; `direct`: not through another. NULL: none. */
const struct response *responses_next(struct responses *r, uint64_t now_us, bool *direct);
/* It has arrived. */
void responses_arrived(struct responses *r, struct id asker, uint64_t boot, uint64_t time);
uint64_t responses_deadline_us(const struct responses *r); /* UINT64_MAX: nothing is on its way */

#endif
