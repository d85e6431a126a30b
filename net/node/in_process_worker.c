/* Offers and withdraws a scheduler's own slots. */
#include "net/node/in_process_worker.h"

#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "sched/worker/worker.h"

void in_process_worker_update(struct node *n)
{
	/* A spare that is called up keeps the role of a worker in its settings, and always takes jobs.
	 * Counting scans all members, so skip it unless the result is needed. */
	if (!n->worker || !(n->config->role & ROLE_SCHEDULER) ||
	    n->lifecycle.state > LIFECYCLE_RUNNING ||
	    n->config->in_process_worker != IN_PROCESS_AUTO)
		return;
	uint32_t dedicated_workers =
		n->policy.current.distributed_execution
			? swim_count(n->views[VIEW_ALL], ROLE_WORKER, ROLE_SCHEDULER)
			: 0;
	uint32_t previous = n->lifecycle.dedicated_workers;
	n->lifecycle.dedicated_workers = dedicated_workers;
	if (!previous == !dedicated_workers)
		return;
	outbox_log(n->effects, LOG_LEVEL_INFO,
		   dedicated_workers
			   ? "in-process worker takes no new jobs: a dedicated worker has joined"
			   : "in-process worker takes jobs again: no dedicated worker is left");
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	worker_offer_slots(n->worker, n->now_us, dedicated_workers == 0, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
}
