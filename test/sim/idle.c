/* Detects lost wake-ups. A node that says it can sleep gets a spurious wake-up for each core and
 * another turn, all at the same instant. Any effect is work that would have waited for an unrelated
 * event. */
#include "test/sim/idle.h"

#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/node.h"
#include "net/rpc/router.h"
#include "net/transport/link.h"
#include "sched/worker/worker.h"
#include "test/sim/sim.h"

/* The check repeats each turn, and larger clusters run no other code. */
#define CHECKED_HOSTS_MAX 16u

static int detail_of(const struct effect *effect)
{
	if (effect->kind == EFFECT_NOTIFY)
		return (int)effect->notification.kind;
	return effect->kind == EFFECT_FRAME ? (int)effect->frame.type : 0;
}

static void expect_no_effects(struct sim *s, const struct host *h, const char *core)
{
	if (outbox_count(s->outbox) == 0)
		return;
	const struct effect *effect = outbox_at(s->outbox, 0);

	sim_break(s, "no work waits for an unrelated timer",
		  "host %u could sleep, but its %s had work: effect %d (%d) %s", h->index, core,
		  (int)effect->kind, detail_of(effect),
		  effect->kind == EFFECT_LOG ? effect->log.text : "");
	outbox_clear(s->outbox);
}

void idle_check(struct sim *s, struct host *h)
{
	struct node *n = h->node;
	const struct event wake = {
		.kind = EVENT_WAKE, .now_us = host_now_us(s, h), .wall_us = host_wall_us(s, h)};

	if (!n || s->hosts > CHECKED_HOSTS_MAX || n->lifecycle.state < LIFECYCLE_RUNNING ||
	    node_deadline_us(n) <= wake.now_us)
		return;
	if (node_is_in_scheduler_view(n))
		swim_step(n->views[VIEW_SCHEDULERS], &wake, s->outbox);
	swim_step(n->views[VIEW_ALL], &wake, s->outbox);
	expect_no_effects(s, h, "gossip");
	discovery_step(n->discovery, &wake, s->outbox);
	expect_no_effects(s, h, "discovery");
	router_step(n->router, &wake, s->outbox);
	expect_no_effects(s, h, "router");
	links_step(n->links, &wake, s->outbox);
	expect_no_effects(s, h, "transport");
	if (n->worker)
		worker_step(n->worker, &wake, s->outbox);
	expect_no_effects(s, h, "worker");
	node_turn(n, wake.now_us, wake.wall_us, s->outbox);
	expect_no_effects(s, h, "turn (transfer, director, store and lifecycle)");
}
