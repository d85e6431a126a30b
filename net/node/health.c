/* Collects the inputs of the health model from the node's cores. */
#include "net/node/health.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "gossip/swim.h"
#include "net/node/host_problems.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/director/model/worker_table.h"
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

static struct health_facts collect_facts(const struct node *n, struct store_quorum quorum)
{
	struct id other;

	return (struct health_facts){
		.state = n->lifecycle.role.state,
		.external = n->external != NULL,
		.split_brain = quorum.split_brain,
		.two_stores = n->embedded && embedded_sees_other_store(n->embedded, &other),
		.quorum_lost = quorum.lost,
		.voter_down = (quorum.healthy < quorum.voters),
		.one_voter = quorum.voters == 1,
		.one_voter_wanted = n->config->voters == 1,
		.tolerates_failure = quorum.tolerance > 0,
		/* Counting scans all members, and matters only without a spare voter. */
		.members =
			quorum.tolerance > 0 ? 0 : swim_count(n->views[VIEW_ALL], 0, ROLE_MEMBER),
	};
}

static enum health_condition assess_cluster(const struct node *n, const struct health_facts *facts)
{
	const enum health_condition condition = health_assess(facts);
	const bool is_leaderless = condition == CONDITION_NO_DIRECTOR ||
				   condition == CONDITION_NO_QUORUM ||
				   condition == CONDITION_LOSS_UNCONFIRMED;

	/* The relay follows a director, so only this replica is out of date. */
	return is_leaderless && is_relayed(n) ? CONDITION_RELAYED : condition;
}

static enum health_condition assess_as_scheduler(const struct node *n, struct store_quorum quorum)
{
	const struct health_facts facts = collect_facts(n, quorum);

	if (n->embedded && embedded_damage(n->embedded)[0])
		return CONDITION_STORE_DAMAGED;
	return assess_cluster(n, &facts);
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
	return CONDITION_OK;
}

static bool has_failed_self_test(const struct node *n)
{
	if (!n->worker)
		return false;
	const struct worker_health worker = worker_health(n->worker);
	return worker.has_keeper && (worker.self_test.result == SELF_TEST_FAILED ||
				     worker.self_test.result == SELF_TEST_DEGRADED);
}

/* This node's own faults outrank the lack of a spare voter, which may be permanent. */
static enum health_condition assess_node(const struct node *n, enum health_condition cluster)
{
	const bool is_cluster_fine = cluster == CONDITION_OK || cluster == CONDITION_NO_REDUNDANCY;

	/* On a dedicated worker, this is also why it has no director. */
	if (n->worker && worker_health(n->worker).keeper_problem[0] != '\0' &&
	    (is_cluster_fine || !n->director))
		return CONDITION_SELF_TEST_FAILED;
	if (!is_cluster_fine)
		return cluster;
	if (has_failed_self_test(n))
		return CONDITION_SELF_TEST_FAILED;
	if ((host_disk_is_full(n) && !node_is_member_only(n)) ||
	    (n->worker && worker_health(n->worker).problem[0] != '\0'))
		return CONDITION_UNHEALTHY;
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

/* --- The conditions as problems. The worker and the host list the causes of the other two. --- */

static void add_lost_quorum(const struct node *n, enum problem_kind kind, struct problem_list *list)
{
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	const struct store_missing *missing = &store.missing;
	struct problem *problem = problem_add(
		list, kind, PROBLEM_SUBJECT_CLUSTER, "%s%s%s", problem_describe(kind)->problem,
		missing->needed[0] ? ": needs " : "", missing->needed);

	if (missing->ahead[0] != '\0')
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "start the missing voters; %s may have newer changes than this node; see "
			 "`witan status` on each running scheduler",
			 missing->ahead);
}

static void add_condition(const struct node *n, enum health_condition condition,
			  struct problem_list *list)
{
	if (condition == CONDITION_OK)
		return;
	const enum problem_kind kind = health_problem_kind(condition);
	const bool is_own = !n->director || problem_describe(kind)->scope == PROBLEM_SCOPE_NODE;
	const char *cause = NULL;
	char held[ROLE_HELD_TEXT_MAX];

	if (condition == CONDITION_NO_QUORUM || condition == CONDITION_LOSS_UNCONFIRMED) {
		add_lost_quorum(n, kind, list);
		return;
	}
	if (condition == CONDITION_HELD)
		cause = role_held_text(&n->lifecycle.role.held, held);
	else if (condition == CONDITION_DATABASE_FAULT)
		cause = external_problem(n->external);
	else if (kind == PROBLEM_NO_STORE && n->embedded &&
		 embedded_founding_status(n->embedded)[0])
		cause = embedded_founding_status(n->embedded);
	problem_add(list, kind, is_own ? "" : PROBLEM_SUBJECT_CLUSTER, "%s%s%s",
		    problem_describe(kind)->problem, cause ? ": " : "", cause ? cause : "");
}

static void list_down_voters(const struct store_description *store, struct problem_list *list)
{
	const uint32_t count_before = list->count;

	for (uint32_t i = 0; i < store->member_count; i++) {
		const struct store_member *member = &store->members[i];
		const struct id_text id = id_text(member->node);

		if (member->votes && !member->healthy)
			problem_add_plain(list, PROBLEM_VOTER_DOWN,
					  member->name[0] != '\0' ? member->name : id.s)
				->node = member->node;
	}
	if (list->count == count_before)
		problem_add_plain(list, PROBLEM_VOTER_DOWN, PROBLEM_SUBJECT_CLUSTER);
}

static void list_other_store(const struct node *n, struct problem_list *list)
{
	struct id node;

	if (!n->embedded || !embedded_sees_other_store(n->embedded, &node))
		return;
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], node);

	problem_add(list, PROBLEM_SPLIT_BRAIN, PROBLEM_SUBJECT_CLUSTER,
		    "the cluster was bootstrapped or restored twice, and %s has the other store",
		    info ? info->name : id_text(node).s);
}

/* The health model names only the most serious condition, so it is asked again without each fact
 * that can hide another. A missing spare voter is left to the missing voter that causes it. */
static void list_cluster(const struct node *n, struct problem_list *list)
{
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	struct health_facts facts = collect_facts(n, store.quorum);

	if (facts.split_brain)
		add_condition(n, CONDITION_SPLIT_BRAIN, list);
	else
		list_other_store(n, list);
	if (facts.voter_down && !facts.external) {
		list_down_voters(&store, list);
		facts.tolerates_failure = true;
	}
	facts.split_brain = false;
	facts.two_stores = false;
	facts.voter_down = false;
	add_condition(n, assess_cluster(n, &facts), list);
}

static bool is_automatic_agent(const struct node *n)
{
	return n->is_agent && n->embedded && embedded_has_automatic_role(n->embedded);
}

/* How a scheduler is added depends on how the cluster was set up. */
static const char *way_to_add_scheduler(const struct node *n)
{
	if (is_automatic_agent(n))
		return "run `witan agent --key-file FILE` on a new machine, unless a worker is "
		       "about to be promoted";
	if (!trust_is_secure(n->trust))
		return "run `sudo witan join --role scheduler -` on a new machine, and paste the "
		       "invite";
	if (n->is_agent) /* under sudo, the command would look for root's agent */
		return "run `witan invite --role scheduler` on a scheduler, and `sudo witan join "
		       "-` on a new machine";
	return "run `sudo witan invite --role scheduler` on a scheduler, and `sudo witan join -` "
	       "on a new machine";
}

static const char *remedy_of_starter(const struct node *n, enum problem_kind kind)
{
	if (n->is_dev)
		return problem_remedy_under_dev(kind);
	return n->is_agent ? problem_remedy_under_agent(kind) : NULL;
}

static bool is_drained(const struct node *, const struct worker_entry *worker)
{
	return worker_entry_is_draining(worker) || worker_entry_is_disabled(worker);
}

static bool has_full_disk(const struct node *n, const struct worker_entry *worker)
{
	return problem_reports_has_full_disk(n, worker->id);
}

/* A live spare that has this obstacle to replacing a voter, or NULL. */
static const struct node_info *find_spare(const struct node *n,
					  bool (*has_obstacle)(const struct node *n,
							       const struct worker_entry *worker))
{
	if (!n->director || !n->embedded)
		return NULL;
	const struct worker_table *workers = director_workers(n->director);

	for (uint32_t i = 0; i < workers->count; i++) {
		const struct worker_entry *worker = workers->entries[i];

		if (!has_obstacle(n, worker))
			continue;
		const struct member *member = swim_find(n->views[VIEW_ALL], worker->id);

		if (!member || !member_is_live(member) || worker->is_scheduler)
			continue;
		/* With a shared key, only the store's leader knows which workers are spares. */
		if (worker->is_spare || embedded_may_call_up(n->embedded, worker->id))
			return swim_node_info(n->views[VIEW_ALL], worker->id);
	}
	return NULL;
}

static void set_voter_remedy(const struct node *n, struct problem *problem)
{
	const struct node_info *full = find_spare(n, has_full_disk);
	const struct node_info *drained = find_spare(n, is_drained);
	char *remedy = problem->remedy;
	const size_t size = sizeof(problem->remedy);

	snprintf(remedy, size, "start or repair the voter, which `witan director` names; ");
	if (full)
		text_append(remedy, size, "or free some space on the spare %s, whose disk is full",
			    full->name);
	else if (drained)
		text_append(remedy, size,
			    "or put the spare %s back in service: witan node enable %s",
			    drained->name, drained->name);
	else
		text_append(remedy, size, "or add a scheduler: %s", way_to_add_scheduler(n));
	text_append(remedy, size, "; if the old one is gone: witan node remove %.*s",
		    (int)SHORT_ID_LEN,
		    id_is_none(problem->node) ? "NODE" : id_text(problem->node).s);
}

static bool waits_for_retirement(const struct node *n, enum problem_kind kind)
{
	const bool wants_scheduler = kind == PROBLEM_VOTER_DOWN || kind == PROBLEM_NO_STANDBY ||
				     kind == PROBLEM_NO_REDUNDANCY;
	struct id other;

	return wants_scheduler && n->embedded &&
	       (node_health(n).quorum.split_brain ||
		embedded_sees_other_store(n->embedded, &other));
}

static void set_remedy(const struct node *n, struct problem *problem)
{
	const char *remedy = remedy_of_starter(n, problem->kind);

	if (waits_for_retirement(n, problem->kind))
		remedy =
			"no scheduler is replaced or added during the split brain, so resolve that "
			"first: run `witan store`, then retire one side";
	if (remedy)
		snprintf(problem->remedy, sizeof(problem->remedy), "%s", remedy);
	else if (problem->kind == PROBLEM_NO_REDUNDANCY && !is_automatic_agent(n))
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "start a scheduler that is stopped, or add one: %s; if one is enough, on "
			 "every node: %s --voters=1",
			 way_to_add_scheduler(n),
			 n->is_agent ? "witan agent" : "sudo witan config set");
	else if (problem->kind == PROBLEM_NO_REDUNDANCY || problem->kind == PROBLEM_NO_STANDBY)
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "start a scheduler that is stopped, or add one: %s",
			 way_to_add_scheduler(n));
	else if (problem->kind == PROBLEM_VOTER_DOWN)
		set_voter_remedy(n, problem);
}

/* A node that has given up on the others, and works without them, no longer misses them. */
static bool hears_nobody(const struct node *n)
{
	const struct swim *all = n->views[VIEW_ALL];

	return swim_hears_nobody(all) &&
	       (swim_size(all) > 1 ||
		health_describe(node_health(n).cluster)->level == HEALTH_UNAVAILABLE);
}

void node_health_list_problems(const struct node *n, struct problem_list *list)
{
	const uint32_t first = list->count;

	if (n->director)
		list_cluster(n, list);
	else
		add_condition(n, node_health(n).cluster, list);
	for (uint32_t i = first; i < list->count; i++)
		set_remedy(n, &list->items[i]);
	if (hears_nobody(n))
		problem_add_plain(list, PROBLEM_HEARS_NOBODY, n->info.name)->node = n->info.id;
	if (n->embedded && embedded_damage(n->embedded)[0] && n->director)
		problem_add(list, PROBLEM_STORE_DAMAGED, "", "%s", embedded_damage(n->embedded));
	if (is_relayed(n))
		add_condition(n, CONDITION_RELAYED, list);
	if (is_udp_blocked(n))
		add_condition(n, CONDITION_UDP_BLOCKED, list);
}

/* --- The status line --- */

static void format_status_line(const struct node *n, char *out, size_t size)
{
	const struct problem_description *health = health_describe(node_health(n).condition);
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
