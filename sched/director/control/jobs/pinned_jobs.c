/* Scheduling of jobs that can continue only on the worker that has their shared workdir. */
#include "sched/director/control/jobs/pinned_jobs.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/placement/fit.h"

/* Jobs examined behind one that does not fit, in every turn. */
#define PINNED_LOOKAHEAD 128u

/* A step that may still run there keeps the workdir for its queued siblings. */
static uint64_t workdir_expiry_us(const struct director *d, const struct worker_entry *worker)
{
	return max_u64(worker_entry_lease_expiry_us(worker, d->config.lease_ms),
		       leases_last_expiry_us(d, worker));
}

bool pinned_jobs_worker_is_lost(const struct director *d, const struct worker_entry *worker)
{
	if (worker_entry_has_left(worker) && !worker->registered && worker->used_slots == 0)
		return true;
	return worker_admin_drain_expired(d, worker) ||
	       (!worker->attached && d->now_us >= workdir_expiry_us(d, worker));
}

/* Apply on_lost to the jobs that wait for a lost worker. */
static void lose_pinned_jobs(struct director *d, struct worker_entry *worker)
{
	char name[NAME_MAX_LEN + 1], reason[JOB_REASON_MAX];
	struct queue_node *next;

	snprintf(reason, sizeof(reason),
		 "worker %.64s was lost, along with the job's working directory",
		 worker_entry_name(worker, name));
	for (struct queue_node *node = worker_entry_first_pinned(worker); node; node = next) {
		struct job_entry *entry = (struct job_entry *)node;
		struct job job;

		next = job_queue_next(worker->pinned_jobs, node);
		/* Staging one parallel step also takes its siblings out of the queue. */
		while (next && ((struct job_entry *)next)->parent == entry->parent && entry->parent)
			next = job_queue_next(worker->pinned_jobs, next);
		if (entry->on_lost == ON_LOST_HOLD || txn_read_job(d, entry, &job) != OK)
			continue;
		job_mark_lost(&job, JOB_LOSS_WORKER, reason, txn_stamp(d),
			      &d->scratch.step_results);
		(void)txn_stage_job(d, entry, &job);
	}
}

/* Group limits apply to pinned jobs too. */
static bool groups_have_capacity(const struct director *d, const struct queue_node *node)
{
	return !worker_group_is_full(((const struct job_entry *)node)->flow->job_class->group) &&
	       !worker_group_is_full(d->workers.groups[0]);
}

static void move_job(const struct worker_entry *worker, struct queue_node *node, uint32_t priority)
{
	job_queue_remove(worker->pinned_jobs, node);
	job_queue_add(worker->pinned_jobs, node, priority, node->stamp);
}

static bool is_within_limits(const struct director *d, const struct queue_node *node)
{
	const struct job_entry *entry = (const struct job_entry *)node;

	return fair_queue_is_within_limits(&d->jobs.fair_queue, entry->flow) &&
	       !fit_exceeds_limit(worker_table_find(&d->workers, entry->worker_id), entry->flow,
				  true);
}

static void resume_deferred(const struct director *d, const struct worker_entry *worker)
{
	struct job_queue *queue = worker->pinned_jobs;

	if (!queue || queue->deferred_version == d->jobs.fair_queue.owners.version)
		return;
	queue->deferred_version = d->jobs.fair_queue.owners.version;
	for (struct queue_node *node = TAILQ_FIRST(&queue->by_priority[PRIORITY_DEFERRED]), *next;
	     node; node = next) {
		next = TAILQ_NEXT(node, link);
		const struct job_entry *entry = (const struct job_entry *)node;

		if (is_within_limits(d, node))
			move_job(worker, node,
				 entry->flow->job_class->size.preemptible ? 0 : entry->priority);
	}
}

/* Defers the jobs before it, so that they neither delay others nor have room kept for them. */
static struct queue_node *first_within_limits(const struct director *d,
					      const struct worker_entry *worker)
{
	struct queue_node *node;

	while ((node = worker_entry_first_pinned(worker)) && node->priority != PRIORITY_DEFERRED) {
		if (is_within_limits(d, node))
			return node;
		move_job(worker, node, PRIORITY_DEFERRED);
	}
	return NULL;
}

/* The first job, or else a later one that fits without delaying it, or NULL. */
static struct job_entry *find_fitting(const struct director *d, const struct worker_entry *worker)
{
	struct queue_node *node = worker_entry_first_pinned(worker);

	for (uint32_t i = 0; node && i <= PINNED_LOOKAHEAD; i++) {
		struct job_entry *entry = (struct job_entry *)node;
		const struct job_need need = fit_need_on(worker, &entry->flow->job_class->size);
		const enum fit fit = i == 0 ? fit_check_pinned(worker, entry)
					    : fit_check(&d->workers, worker, &need, entry->flow);

		if (fit == FIT_OK && groups_have_capacity(d, node) && is_within_limits(d, node))
			return entry;
		node = job_queue_next(worker->pinned_jobs, node);
	}
	return NULL;
}

static void schedule_worker(struct director *d, struct worker_entry *worker)
{
	struct queue_node *first;

	resume_deferred(d, worker);
	while ((first = first_within_limits(d, worker)) && failover_may_assign(d) &&
	       d->assign.holder_commits == 0 && d->assign.holder_token == d->txn.holder_token &&
	       groups_have_capacity(d, first) && worker_entry_can_run_pinned(&d->workers, worker) &&
	       !worker_admin_drain_expired(d, worker) && txn_has_capacity(d)) {
		struct job_entry *entry = find_fitting(d, worker);
		struct job job;

		if (!entry)
			break;
		must_ok(txn_read_job(d, entry, &job));
		(void)job_attempts_assign(d, entry, worker, &job);
	}
	if (worker_entry_first_pinned(worker) && pinned_jobs_worker_is_lost(d, worker))
		lose_pinned_jobs(d, worker);
}

void pinned_jobs_turn(struct director *d)
{
	struct worker_entry *worker = worker_table_first_pinned(&d->workers), *next;

	for (; worker; worker = next) {
		const struct job_entry *first = fit_first_pinned(worker);

		schedule_worker(d, worker);
		d->assign.has_backlog |= fit_first_pinned(worker) != first; /* it kept room */
		next = worker_table_next_pinned(worker);
		if (!worker_entry_first_pinned(worker))
			worker_table_unlist_pinned(&d->workers, worker);
	}
}

uint64_t pinned_jobs_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (const struct worker_entry *worker = worker_table_first_pinned(&d->workers); worker;
	     worker = worker_table_next_pinned(worker)) {
		if (worker->attached || !worker_entry_first_pinned(worker))
			continue;
		const uint64_t expiry_us = workdir_expiry_us(d, worker);

		if (expiry_us > d->now_us && expiry_us < deadline_us)
			deadline_us = expiry_us;
	}
	return deadline_us;
}
