/* 5: a lease is the word of who still directed when it was asked for; the fence proves it. Looked at where it arrives, so it
 * does not matter what else would have kept harm away. */
#include "net/node/internal.h"
#include "sched/worker/internal.h"
#include "test/sim/sim.h"

void check_lease(struct sim *s, struct host *h)
{
	const struct director_session *b = h->node->worker ? &h->node->worker->session : NULL;

	if (!b || b->lease_expires_us == h->lease_us)
		return;
	h->lease_us = b->lease_expires_us;
	uint64_t ago_us = host_now_us(s, h) + b->lease_ms * UINT64_C(1000) - b->lease_expires_us;
	for (uint32_t i = 0; i < REIGNS && b->lease_expires_us; i++) {
		const struct reign *r = &s->reign[i];
		bool later = r->host && r->epoch.generation == b->highest_fence.epoch.generation &&
			     r->epoch.term > b->highest_fence.epoch.term;
		if (later && r->from_us + ago_us + ago_us / 16 < s->now_us)
			sim_break(s, "5: a lease is answered by who directs",
				  "host %u asked in term %llu, %llu us after term %llu began",
				  h->index, (unsigned long long)b->highest_fence.epoch.term,
				  (unsigned long long)(s->now_us - ago_us - r->from_us),
				  (unsigned long long)r->epoch.term);
	}
}
