/* Collects the inputs of the health model from the node's cores. */
#include "net/node/health.h"

#include <stdio.h>
#include <string.h>

#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/external/external.h"
#include "sched/worker/worker.h"

/* Keeps the assessment out of most turns of a busy node. */
#define STATUS_LINE_INTERVAL_US UINT64_C(250000)

static bool is_relayed(const struct node *n)
{
	return links_relayed(n->links).director.link != 0;
}

static bool is_udp_blocked(const struct node *n)
{
	return swim_udp_is_blocked(n->views[VIEW_ALL]) ||
	       (n->views[VIEW_SCHEDULERS] && swim_udp_is_blocked(n->views[VIEW_SCHEDULERS]));
}

static enum health_condition assess_as_scheduler(const struct node *n, struct store_quorum quorum)
{
	const struct health_facts facts = {
		.state = n->lifecycle.role.state,
		.external = n->external != NULL,
		.split_brain = quorum.split_brain,
		.quorum_lost = quorum.lost,
		.voter_down = (quorum.healthy < quorum.voters),
		.one_voter = quorum.voters == 1,
		.one_voter_wanted = n->config->voters == 1,
		.tolerates_failure = quorum.tolerance > 0,
		/* Counting scans all members, and matters only without a spare voter. */
		.members =
			quorum.tolerance > 0 ? 0 : swim_count(n->views[VIEW_ALL], 0, ROLE_MEMBER),
	};

	if (n->embedded && embedded_damage(n->embedded)[0])
		return CONDITION_STORE_DAMAGED;
	const enum health_condition condition = health_assess(&facts);
	const bool is_leaderless = condition == CONDITION_NO_DIRECTOR ||
				   condition == CONDITION_NO_QUORUM ||
				   condition == CONDITION_LOSS_UNCONFIRMED;

	/* The relay follows a director, so only this replica is out of date. */
	return is_leaderless && is_relayed(n) ? CONDITION_RELAYED : condition;
}

/* Gossip notices a silent director long before the session times out. */
static enum health_condition assess_as_worker(const struct node *n)
{
	struct peer director;

	if (!n->worker || !worker_director(n->worker, &director))
		return CONDITION_NO_DIRECTOR;
	const struct member *member = swim_find(n->views[VIEW_ALL], director.id);
	return member && !member_is_live(member) ? CONDITION_NO_DIRECTOR : CONDITION_OK;
}

/* A member-only node does its work without a director. */
static enum health_condition assess_as_member(const struct node *n)
{
	if (swim_size(n->views[VIEW_ALL]) == 1)
		return CONDITION_ISOLATED;
	return n->lifecycle.sees_old_scheduler ? CONDITION_OLD_SCHEDULER : CONDITION_OK;
}

static bool has_failed_self_test(const struct node *n)
{
	if (!n->worker)
		return false;
	const struct worker_health worker = worker_health(n->worker);
	return worker.has_keeper && (worker.self_test.result == SELF_TEST_FAILED ||
				     worker.self_test.result == SELF_TEST_DEGRADED);
}

/* A network fault also outranks the lack of a spare voter, which may be permanent. */
static enum health_condition assess_node(const struct node *n, enum health_condition cluster)
{
	/* On a dedicated worker, this is also why it has no director. */
	if (n->worker && worker_health(n->worker).keeper_problem[0] != '\0' &&
	    (cluster == CONDITION_OK || !n->director))
		return CONDITION_SELF_TEST_FAILED;
	if (cluster == CONDITION_OK && has_failed_self_test(n))
		return CONDITION_SELF_TEST_FAILED;
	if (cluster == CONDITION_OK && n->worker && worker_health(n->worker).problem[0] != '\0')
		return CONDITION_UNHEALTHY;
	if (cluster != CONDITION_OK && cluster != CONDITION_NO_REDUNDANCY)
		return cluster;
	if (is_relayed(n))
		return CONDITION_RELAYED;
	return is_udp_blocked(n) ? CONDITION_UDP_BLOCKED : cluster;
}

struct node_health node_health(const struct node *n)
{
	struct node_health health = {0};
	struct store_description store;

	if (n->director) {
		store_describe(n->store, n->now_us, &store);
		health.quorum = store.quorum;
		health.cluster = assess_as_scheduler(n, store.quorum);
	} else {
		health.cluster = node_is_member_only(n) ? assess_as_member(n) : assess_as_worker(n);
	}
	health.condition = assess_node(n, health.cluster);
	return health;
}

static void format_status_line(const struct node *n, char *out, size_t size)
{
	const struct health_description *health = health_describe(node_health(n).condition);
	const struct node_info *director =
		swim_node_info(n->views[VIEW_ALL], routing_director_id(n));
	const char *store_problem = n->external ? external_problem(n->external) : NULL;

	if (store_problem)
		snprintf(out, size, "%s", store_problem);
	else if (health->level != HEALTH_OK)
		snprintf(out, size, "%s: %s", health_level_name(health->level), health->problem);
	else if (node_is_member_only(n))
		snprintf(out, size, "member-only; the director is %s",
			 director ? director->name : "unknown");
	else if (n->lifecycle.is_director)
		snprintf(out, size, "acting as director%s",
			 n->lifecycle.joined ? "" : "; no other node has joined");
	else
		snprintf(out, size, "%s; the director is %s", n->director ? "standby" : "connected",
			 director ? director->name : "changing");
}

void node_health_turn(struct node *n)
{
	char line[sizeof(n->status_line)];

	if (n->lifecycle.state != LIFECYCLE_RUNNING || n->now_us < n->status_line_due_us)
		return;
	n->status_line_due_us = n->now_us + STATUS_LINE_INTERVAL_US;
	format_status_line(n, line, sizeof(line));
	if (strcmp(line, n->status_line) == 0)
		return;
	memcpy(n->status_line, line, strlen(line) + 1);
	outbox_ready(n->effects, line);
}

uint64_t node_health_deadline_us(const struct node *n)
{
	if (!n->director || n->lifecycle.state != LIFECYCLE_RUNNING || n->status_line_due_us == 0)
		return UINT64_MAX;
	/* Late enough that a heartbeat normally causes the turn instead. */
	return n->status_line_due_us + STATUS_LINE_INTERVAL_US;
}
