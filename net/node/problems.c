/* Asks the sources of problems, and assembles the list. */
#include "net/node/problems.h"

#include <inttypes.h>
#include <string.h>

#include "core/base/minmax.h"
#include "net/node/health.h"
#include "net/node/host_problems.h"
#include "net/node/internal.h"
#include "sched/director/director.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/api/problem_access.h"
#include "sched/shared/api/problem_causes.h"
#include "sched/shared/api/problem_listing.h"
#include "sched/worker/worker.h"

/* A check is due after the first. A node that nothing else wakes sleeps until the second. */
#define CHECK_INTERVAL_US     (2 * SECOND_US)
#define CHECK_INTERVAL_MAX_US (5 * SECOND_US)

void node_problems_fini(struct node_problems *problems)
{
	problem_list_fini(&problems->found);
	problem_reports_fini(&problems->reports);
}

static bool lacks_director(const struct node *n)
{
	const enum health_condition cluster = node_health(n).cluster;

	return cluster == CONDITION_NO_DIRECTOR || cluster == CONDITION_NO_QUORUM ||
	       cluster == CONDITION_LOSS_UNCONFIRMED;
}

static void ask_sources(struct node *n, struct problem_list *list)
{
	node_health_list_problems(n, list);
	host_list_problems(n, list);
	if (n->worker)
		worker_list_problems(n->worker, n->now_us, n->wall_us, lacks_director(n), list);
	if (n->director) {
		director_list_problems(n->director, list);
		transfer_list_problems(n->transfer, list);
		problem_reports_list_missing(n, list);
	}
	if (n->lifecycle.is_director)
		transfer_list_ledger_problems(n->transfer, list);
}

static void check(struct node *n)
{
	struct node_problems *problems = &n->problems;
	struct problem_list list = {0};
	AUTO_PROBLEMS previous = {0};

	ask_sources(n, &list);
	for (uint32_t i = 0; i < list.count; i++) {
		if (list.items[i].subject[0] != '\0')
			continue;
		memcpy(list.items[i].subject, n->info.name, sizeof(n->info.name));
		list.items[i].node = n->info.id;
	}
	problem_list_finish(&list);
	for (uint32_t i = 0; i < problems->found.count; i++)
		problem_list_put(&previous, &problems->found.items[i]);
	if (n->lifecycle.is_director) /* so that its predecessor's problems keep their start */
		problem_reports_take_directors(&problems->reports, &previous);
	problem_list_finish(&previous);
	problem_list_keep_starts(&list, &previous, n->now_us, n->wall_us);
	problem_list_fini(&problems->found);
	problems->found = list;
	problems->checked_condition = node_health(n).cluster;
}

/* In an outage, a worker's log may be all that an operator can see. */
static void log_jobs_at_risk(struct node *n)
{
	struct node_problems *problems = &n->problems;

	for (uint32_t i = 0; i < problems->found.count; i++) {
		const struct problem *problem = &problems->found.items[i];

		if (problem->kind != PROBLEM_JOBS_AT_RISK || problem->due_us > n->now_us)
			continue;
		if (!problems->is_risk_logged ||
		    problems->logged_deadline_us != problem->deadline_us) {
			const uint64_t left_us =
				problem->deadline_us - min_u64(problem->deadline_us, n->wall_us);

			outbox_log(n->effects, LOG_LEVEL_WARN, "%s: left_s=%" PRIu64,
				   problem->detail, left_us / SECOND_US);
			problems->is_risk_logged = true;
			problems->logged_deadline_us = problem->deadline_us;
		}
		return;
	}
	problems->is_risk_logged = false;
}

void node_problems_turn(struct node *n)
{
	if (n->lifecycle.state >= LIFECYCLE_LEAVING)
		return;
	if (n->now_us < n->problems.reports.checked_us + CHECK_INTERVAL_US &&
	    n->problems.reports.was_director == n->lifecycle.is_director)
		return;
	check(n);
	log_jobs_at_risk(n);
	problem_reports_turn(n, &n->problems.found);
}

uint64_t node_problems_deadline_us(const struct node *n)
{
	if (n->lifecycle.state >= LIFECYCLE_LEAVING)
		return UINT64_MAX;
	return n->problems.reports.checked_us + CHECK_INTERVAL_MAX_US;
}

static void add_found(struct node *n, struct problem_list *out)
{
	for (uint32_t i = 0; i < n->problems.found.count; i++)
		if (n->problems.found.items[i].due_us <= n->now_us)
			problem_list_put(out, &n->problems.found.items[i]);
}

void node_problems_list(struct node *n, struct problem_list *out)
{
	check(n);
	add_found(n, out);
	problem_reports_list(n, out);
	problem_list_finish(out);
	problem_causes_apply(out);
}

void node_problems_handle_request(struct node *n, const struct event *event,
				  const struct rpc_request *request)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_PROBLEMS list = {0};
	AUTO_PROBLEMS restricted = {0};

	/* A check visits all workers and the queue, and `witan status` may run on every node.
	 * So other nodes get the last list, unless the cluster's condition has changed since. */
	if (event->frame.purpose == PURPOSE_LOCAL ||
	    node_health(n).cluster != n->problems.checked_condition)
		check(n);
	add_found(n, &list);
	if (request->method == RPC_PROBLEMS)
		problem_reports_list(n, &list);
	problem_list_finish(&list);
	problem_causes_apply(&list);
	if (event->frame.worker_only)
		problem_access_restrict(&list, &restricted);
	const struct problem_list *shown = event->frame.worker_only ? &restricted : &list;

	must_ok(problem_list_encode(shown, &body));
	router_respond(event, EXIT_OK, buffer_bytes(&body), NULL, n->effects);
}
