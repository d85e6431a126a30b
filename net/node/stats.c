/* Copies the components' statistics into the metrics. */
#include "net/node/stats.h"

#include "gossip/swim.h"
#include "net/node/file_transfer.h"
#include "net/node/health.h"
#include "net/node/problem_metrics.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/director/model/worker_group.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

static void collect_links(struct node *n, struct metrics *metrics)
{
	struct links_stats stats = links_stats(n->links);

	metrics_set(metrics, METRIC_LINKS, stats.streams);
	metrics_set_total(metrics, METRIC_LINKS_OPENED, stats.opened);
	metrics_set_total(metrics, METRIC_LINKS_FAILED, stats.failed);
	metrics_set_total(metrics, METRIC_FRAMES_RECEIVED, stats.frames_in);
	metrics_set_total(metrics, METRIC_FRAMES_SENT, stats.frames_out);
	metrics_set_total(metrics, METRIC_FRAMES_REFUSED_TYPE, stats.refused_type);
	metrics_set_total(metrics, METRIC_FRAMES_REFUSED_QUEUE, stats.refused_queue);
	metrics_set_total(metrics, METRIC_FRAMES_REFUSED_PEER, stats.refused_peer);
}

static void collect_store(struct node *n, struct metrics *metrics)
{
	struct store_stats stats = store_status(n->store).stats;

	metrics_set(metrics, METRIC_STORE_POSITION, stats.applied);
	metrics_set_total(metrics, METRIC_ELECTIONS, stats.elections);
	metrics_set_total(metrics, METRIC_STORE_REFUSED, stats.rejected);
}

/* collect_role() relies on the gauges having the order of enum role_state. */
static_assert(METRIC_STATE_FAULT - METRIC_STATE_EMPTY == ROLE_FAULT - ROLE_EMPTY,
	      "there must be one gauge per role state");

static void collect_role(const struct node *n, struct metrics *metrics)
{
	for (enum role_state state = ROLE_EMPTY; state < ROLE_STATE_COUNT; state++)
		metrics_set(metrics, (enum metric)(METRIC_STATE_EMPTY + (unsigned)state),
			    n->lifecycle.role.state == state);
}

static void collect_health(const struct node *n, struct metrics *metrics)
{
	const struct node_health health = node_health(n);
	const enum health_level level = health_describe(health.condition)->level;
	struct store_description store = {.quorum = health.quorum};

	metrics_set(metrics, METRIC_HEALTH_OK, level == HEALTH_OK);
	metrics_set(metrics, METRIC_HEALTH_DEGRADED, level == HEALTH_DEGRADED);
	metrics_set(metrics, METRIC_HEALTH_UNAVAILABLE, level == HEALTH_UNAVAILABLE);
	metrics_set(metrics, METRIC_VOTERS, health.quorum.voters);
	metrics_set(metrics, METRIC_VOTERS_HEALTHY, health.quorum.healthy);
	node_files_limit_tolerance(n, &store);
	metrics_set(metrics, METRIC_FAILURE_TOLERANCE, store.quorum.tolerance);
}

static void collect_director(struct node *n, struct metrics *metrics)
{
	struct director_stats stats = director_stats(n->director);

	metrics_set(metrics, METRIC_JOBS_QUEUED, stats.queued);
	metrics_set(metrics, METRIC_JOBS_ACTIVE, stats.active);
	metrics_set(metrics, METRIC_JOBS_ENDED, stats.ended);
	metrics_set_total(metrics, METRIC_SUBMITTED, stats.submitted);
	metrics_set_total(metrics, METRIC_JOBS_FAILED, stats.failed);
	metrics_set_total(metrics, METRIC_ASSIGNED, stats.assigned);
	metrics_set_total(metrics, METRIC_FINISHED, stats.finished);
	metrics_set_total(metrics, METRIC_LOST, stats.lost);
	metrics_set_total(metrics, METRIC_CALLS_REFUSED, stats.refused);
}

static void collect_workers(const struct node *n, struct metrics *metrics)
{
	const struct director_worker_counts counts = director_count_workers(n->director);

	metrics_set(metrics, METRIC_WORKERS_CONNECTED, counts.by_status[WORKER_STATUS_CONNECTED]);
	metrics_set(metrics, METRIC_WORKERS_DISCONNECTED,
		    counts.by_status[WORKER_STATUS_DISCONNECTED]);
	metrics_set(metrics, METRIC_WORKERS_DRAINING, counts.by_status[WORKER_STATUS_DRAINING]);
	metrics_set(metrics, METRIC_WORKERS_INCOMPATIBLE,
		    counts.by_status[WORKER_STATUS_INCOMPATIBLE]);
	metrics_set(metrics, METRIC_WORKERS_UNHEALTHY, counts.by_status[WORKER_STATUS_UNHEALTHY]);
	metrics_set(metrics, METRIC_WORKERS_LEFT, counts.left);
	metrics_set(metrics, METRIC_CLUSTER_SLOTS, counts.slots);
}

static const struct labelled_gauge calendar_gauge = {
	"calendar_failed", "entry", 1,
	"1 from a run of a calendar entry that failed or could not be submitted, until one "
	"succeeds"};
/* By enum demand_kind. */
static const struct labelled_gauge demand_gauges[DEMAND_COUNT] = {
	{"waiting_slots", "group", 1,
	 "Slots that queued jobs would take now, given enough workers"},
	{"waiting_cpus", "group", 100, "CPU cores that those jobs would reserve"},
	{"waiting_memory_bytes", "group", 1, "Memory that those jobs would reserve"},
	{"waiting_gpus", "group", 1, "GPUs that those jobs would reserve"}};

static enum err print_labelled(struct director *director, struct buffer *out)
{
	const struct worker_table *table = director_demand(director);
	struct director_calendar_entry entry = {0};
	enum err err = OK;

	for (enum demand_kind kind = 0; kind < DEMAND_COUNT; kind++)
		for (uint32_t i = 0; err == OK && i < table->group_count; i++)
			err = metrics_print_labelled(&demand_gauges[kind], table->groups[i]->name,
						     table->groups[i]->demand[kind], i == 0, out);
	for (uint32_t i = 0; err == OK && director_next_calendar_entry(director, &entry); i++)
		err = metrics_print_labelled(&calendar_gauge, entry.name,
					     entry.has_failed ? 1u : 0u, i == 0, out);
	return err;
}

enum err node_stats_print(struct node *n, struct buffer *out)
{
	struct metrics *metrics = n->metrics;

	metrics_set(metrics, METRIC_MEMBERS_ALL, swim_size(n->views[VIEW_ALL]));
	if (n->views[VIEW_SCHEDULERS])
		metrics_set(metrics, METRIC_MEMBERS_SCHEDULERS,
			    swim_size(n->views[VIEW_SCHEDULERS]));
	metrics_set(metrics, METRIC_DIRECTOR, n->lifecycle.is_director);
	metrics_set(metrics, METRIC_EPOCH_TERM, n->lifecycle.epoch.term);
	collect_links(n, metrics);
	collect_store(n, metrics);
	collect_health(n, metrics);
	if (n->director) {
		collect_role(n, metrics);
		collect_director(n, metrics);
		collect_workers(n, metrics);
	}
	if (n->worker) {
		metrics_set(metrics, METRIC_RUNNING, worker_running_count(n->worker));
		metrics_set(metrics, METRIC_SLOTS, worker_slots(n->worker));
	}
	enum err err = metrics_print(metrics, out);

	if (err == OK)
		err = problem_metrics_print(n, out);
	return err == OK && n->director ? print_labelled(n->director, out) : err;
}
