/* Detects lost wake-ups of the director. */
#include "test/sim/idle.h"

#include "net/node/internal.h"
#include "net/node/node.h"
#include "sched/director/control/context.h"
#include "test/sim/sim.h"

static bool has_unproposed_submit(const struct director *d)
{
	const struct pending_submit *last = pending_submits_last(&d->pending_submits);

	return last && last->batch_token == 0;
}

void idle_check(struct sim *s, struct host *h)
{
	const struct director *d = h->node ? h->node->director : NULL;

	if (!d || !d->serving || !txn_may_flush(d) || !failover_may_commit(d))
		return;
	if ((d->batches.unsent_bytes > 0 || has_unproposed_submit(d)) &&
	    node_deadline_us(h->node) > host_now_us(s, h))
		sim_break(s, "no request waits for an unrelated timer",
			  "host %u could sleep with changes that it may propose", h->index);
}
