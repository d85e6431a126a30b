/* The functions of struct embedded_host. */
#include "net/node/store_host.h"

#include "net/node/internal.h"
#include "sched/director/director.h"
#include "sched/director/model/window_table.h"
#include "sched/worker/worker.h"

static bool is_unhealthy(void *context)
{
	const struct node *n = context;

	if (!n->worker)
		return false;
	const struct worker_health health = worker_health(n->worker);

	return health.problem[0] != '\0' || health.keeper_problem[0] != '\0' ||
	       (health.has_keeper && health.self_test.result == SELF_TEST_FAILED);
}

static struct id followed_store(void *context)
{
	const struct node *n = context;

	return n->worker ? worker_store_id(n->worker) : id_none;
}

/* A witness cannot read the state, so it knows of no drain. */
static enum service_state service_state(void *context, struct id node)
{
	const struct node *n = context;

	if (!n->director)
		return SERVICE_NORMAL;
	const struct worker_table *workers = director_workers(n->director);
	const struct worker_entry *worker = worker_table_find(workers, node);

	if (!worker)
		return SERVICE_NORMAL;
	if (worker->role_is_held)
		return SERVICE_AWAITED;
	/* As the director, one with other shared settings would give no jobs to the rest. */
	if (worker_entry_is_draining(worker) || worker_entry_is_disabled(worker) ||
	    worker->config_mismatch)
		return SERVICE_DRAINED;
	if (reboot_state_is_unfinished(worker->reboot.state) ||
	    (workers->windows && window_table_covers(workers->windows, worker)))
		return SERVICE_MAINTENANCE;
	return SERVICE_NORMAL;
}

struct embedded_host store_host_of(struct node *n)
{
	return (struct embedded_host){.is_unhealthy = is_unhealthy,
				      .followed_store = followed_store,
				      .service_state = service_state,
				      .context = n};
}
