/* Lists the nodes that are down, out of service or out of date. */
#include "sched/director/control/workers/worker_problems.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/proto/release.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/workers/failing_workers.h"

#define REFUSAL_TRIAL_US (5 * SECOND_US)
/* Longer than a restart takes, and much shorter than the time for which its jobs go on. */
#define ABSENT_WITH_JOBS_S  15u
#define EXPIRY_DELAY_MAX_US (30 * SECOND_US)
/* Versions differ for a while in every rolling upgrade. */
#define UPGRADE_LISTED_AFTER_S 30u

struct problem *worker_problems_add(struct problem_list *list, enum problem_kind kind,
				    const struct worker_entry *worker, const char *detail)
{
	char name[NAME_MAX_LEN + 1];
	struct problem *problem =
		problem_add(list, kind, worker_entry_name(worker, name), "%s",
			    detail[0] != '\0' ? detail : problem_describe(kind)->problem);

	problem->node = worker->id;
	return problem;
}

/* A node that is disabled may be absent. A reboot has its own entry. */
static bool is_expected(const struct worker_entry *node)
{
	return node->registered && !worker_entry_is_disabled(node) &&
	       node->reboot.state != REBOOT_RESTARTING && node->reboot.state != REBOOT_FAILED;
}

/* After a restart of this node, gossip no longer knows the role of one that was already dead. */
static bool is_scheduler(const struct director *d, const struct worker_entry *node)
{
	if (node->has_node_info)
		return node->is_scheduler;
	return node->is_scheduler || node->is_working_scheduler ||
	       (d->config.is_store_scheduler &&
		d->config.is_store_scheduler(d->config.context, node->id));
}

/* A window is for work that may cut the power. A scheduler is needed even then. */
static bool is_in_maintenance(const struct director *d, const struct worker_entry *node)
{
	return !is_scheduler(d, node) && window_table_covers(&d->window_table, node);
}

/* After a restart of this node, gossip no longer knows of one that was already dead. */
static bool is_down(const struct worker_entry *node)
{
	if (node->has_node_info)
		return node->member_state == MEMBER_DEAD;
	return !worker_entry_is_attached(node) && node->absence.since_us != 0;
}

struct version_tally {
	uint32_t count;
	const struct worker_entry *example;
};

static void count_node(struct version_tally *tally, const struct worker_entry *node)
{
	if (tally->count++ == 0)
		tally->example = node;
}

static bool is_level_held(const struct director *d)
{
	const uint32_t level = schema_version_read(d->map);

	if (!d->serving && level < SCHEMA_OLDEST)
		return false; /* it may not have the state yet */
	return level < schema_upgrade_supported(d) && !schema_upgrade_is_under_way(d);
}

/* Only the director has attached workers, and so knows their levels. */
static struct version_tally count_workers_at_level(const struct director *d, uint32_t level)
{
	struct version_tally tally = {0};

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *node = d->workers.entries[i];

		if (worker_entry_is_attached(node) && !node->is_scheduler &&
		    node->schema_version <= level)
			count_node(&tally, node);
	}
	return tally;
}

/* A scheduler's limit looks like the previous release to the director. */
static struct problem *add_held_level(const struct director *d, struct problem_list *list)
{
	const uint32_t level = schema_version_read(d->map);
	const struct version_tally workers = count_workers_at_level(d, level);
	char name[NAME_MAX_LEN + 1];
	struct problem *problem;

	if (workers.count > 0) {
		problem = problem_add(
			list, PROBLEM_UPGRADE_UNFINISHED, PROBLEM_SUBJECT_CLUSTER,
			"the state stays at level %u because %u worker(s), such as %s, support "
			"no higher one",
			level, workers.count, worker_entry_name(workers.example, name));
		snprintf(problem->remedy, sizeof(problem->remedy), "upgrade and restart them");
		return problem;
	}
	problem = problem_add(
		list, PROBLEM_UPGRADE_UNFINISHED, PROBLEM_SUBJECT_CLUSTER,
		"the state stays at level %u because of %sa scheduler's max_state_level "
		"or an absent voter",
		level, d->serving ? "" : "a worker's version, ");
	snprintf(problem->remedy, sizeof(problem->remedy),
		 "%s`witan director -o wide` shows which; remove the setting there, or upgrade or "
		 "remove the voter",
		 d->serving ? ""
			    : "`witan status` on the director names such a worker. Otherwise ");
	return problem;
}

static void list_too_old(const struct worker_entry *node, struct problem_list *list)
{
	char name[NAME_MAX_LEN + 1];
	struct problem *problem =
		problem_add(list, PROBLEM_UPGRADE_UNFINISHED, worker_entry_name(node, name),
			    "it runs %s, but nodes older than " RELEASE_OLDEST_PEER " are refused",
			    node->version);

	problem->node = node->id;
	snprintf(problem->remedy, sizeof(problem->remedy),
		 "upgrade witan on that node, and restart it");
}

static void list_versions(const struct director *d, struct problem_list *list)
{
	struct version_tally different = {0};
	struct problem *problem = NULL;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *node = d->workers.entries[i];

		if (worker_entry_is_too_old(node))
			list_too_old(node, list);
		else if (worker_entry_is_live(node) && (node->is_worker || node->is_scheduler) &&
			 strcmp(node->version, WITAN_VERSION) != 0)
			count_node(&different, node);
	}
	if (different.count > 0)
		problem = problem_add(list, PROBLEM_UPGRADE_UNFINISHED, PROBLEM_SUBJECT_CLUSTER,
				      "%u node(s) do not run " WITAN_VERSION ", such as %s with %s",
				      different.count, different.example->name,
				      different.example->version);
	else if (is_level_held(d))
		problem = add_held_level(d, list);
	if (problem)
		problem->after_s = UPGRADE_LISTED_AFTER_S;
}

/* See worker_expiry.c. If that time has passed, something keeps the node, and the time is unknown. */
static uint64_t expiry_us(const struct director *d, const struct worker_entry *node)
{
	if (node->absence.since_us == 0 || d->config.worker_expiry_s == 0 ||
	    worker_entry_job_count(node) > 0 || node->has_sole_files)
		return 0;
	const uint64_t keep_s = d->config.worker_expiry_s;
	const uint64_t after_window_us =
		node->expiry.kept_until_us ? d->wall_us + node->expiry.kept_until_us - d->now_us
					   : 0;
	const uint64_t due_us =
		max_u64(node->absence.since_us + keep_s * SECOND_US, after_window_us);

	return d->wall_us < due_us + EXPIRY_DELAY_MAX_US ? due_us : 0;
}

static void list_down(const struct director *d, const struct worker_entry *node,
		      struct problem_list *list)
{
	const enum problem_kind kind =
		is_scheduler(d, node) ? PROBLEM_SCHEDULER_DOWN : PROBLEM_WORKER_DOWN;
	struct problem *problem = worker_problems_add(list, kind, node, "");

	problem->since_us = node->absence.since_us;
	problem->deadline_us = expiry_us(d, node);
	/* Its jobs may still run until their leases end. */
	const bool has_jobs = worker_entry_job_count(node) > 0;

	if (node->has_node_info && !has_jobs)
		return;
	/* After a restore on a new machine, it may run and not know this address. */
	snprintf(problem->remedy, sizeof(problem->remedy),
		 "%sstart it, or if it is gone%s: witan node remove %.*s%s",
		 node->has_node_info
			 ? ""
			 : "if it runs, add its address to this scheduler's seeds; otherwise ",
		 has_jobs ? " and you know that its machine is off" : "", (int)SHORT_ID_LEN,
		 id_text(node->id).s, has_jobs ? " --powered-off" : "");
}

static void list_shut_down(const struct director *d, const struct worker_entry *node,
			   struct problem_list *list)
{
	const bool has_jobs = worker_entry_job_count(node) > 0;
	struct problem *problem = worker_problems_add(
		list, PROBLEM_WORKER_ABSENT, node,
		has_jobs ? "it was shut down with jobs, which are lost unless it comes back soon"
			 : "");

	problem->since_us = node->absence.since_us;
	problem->deadline_us = expiry_us(d, node);
	problem->after_s = has_jobs ? ABSENT_WITH_JOBS_S : 0;
}

/* A stopped node that only schedules shows in the cluster's health. The old entry of a reinstalled
 * worker is not missed. */
static void list_absence(const struct director *d, const struct worker_entry *node,
			 struct problem_list *list)
{
	const bool has_left = worker_entry_has_left(node);

	if ((!has_left && !is_down(node)) || !is_expected(node) || is_in_maintenance(d, node))
		return;
	if (!is_scheduler(d, node) && worker_table_is_replaced(&d->workers, node))
		return;
	if (!has_left)
		list_down(d, node, list);
	else if (!node->is_scheduler || node->runs_jobs || worker_entry_job_count(node) > 0)
		list_shut_down(d, node, list);
}

void worker_problems_list_nodes(const struct director *d, struct problem_list *list)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		list_absence(d, d->workers.entries[i], list);
	list_versions(d, list);
}

static bool has_stale_jobs(const struct worker_entry *worker)
{
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (job_entry_is_stale(entry))
			return true;
	return false;
}

/* After each backoff the worker gets a job again. The entry lasts until that one starts, or none comes. */
static bool is_refusing(const struct director *d, const struct worker_entry *worker)
{
	return worker->backoff.length_ms > 0 &&
	       d->now_us < worker->backoff.until_us + REFUSAL_TRIAL_US;
}

static void list_session(const struct director *d, const struct worker_entry *worker,
			 struct problem_list *list)
{
	const enum worker_status status = worker_entry_status(&d->workers, worker);
	char reason[WORKER_ENTRY_REASON_MAX];

	if (has_stale_jobs(worker))
		worker_problems_add(list, PROBLEM_STALE_JOBS, worker, "");
	if (!is_expected(worker) || worker_entry_has_left(worker) || is_down(worker) ||
	    worker_entry_is_too_old(worker))
		return;
	if (status == WORKER_STATUS_DISCONNECTED && !is_in_maintenance(d, worker))
		worker_problems_add(list, PROBLEM_WORKER_DISCONNECTED, worker, "");
	/* The worker lists its old keeper itself. */
	if (status == WORKER_STATUS_INCOMPATIBLE &&
	    (worker->config_mismatch || !worker_entry_has_outdated_keeper(worker)))
		worker_problems_add(list, PROBLEM_WORKER_INCOMPATIBLE, worker,
				    worker_entry_status_reason(&d->workers, worker, reason));
	if (status == WORKER_STATUS_CONNECTED && !worker_entry_is_reconciled(worker))
		worker_problems_add(list, PROBLEM_OVERDUE, worker,
				    "it has connected, but its list of jobs has not been accepted");
	if (worker_entry_is_attached(worker) && is_refusing(d, worker))
		worker_problems_add(list, PROBLEM_WORKER_REFUSING, worker,
				    worker->backoff.shortage ? worker->backoff.shortage : "");
}

void worker_problems_list_sessions(const struct director *d, struct problem_list *list)
{
	char pauses[WORKER_ENTRY_REASON_MAX];

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		list_session(d, worker, list);
		if (failing_workers_describe(d, worker, pauses))
			worker_problems_add(list, PROBLEM_WORKER_PAUSED, worker, pauses);
	}
}
