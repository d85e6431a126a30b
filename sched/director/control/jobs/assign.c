/* The scheduling loop: takes jobs from the fair queue and assigns them to the workers that
 * placement selects. */
#include "sched/director/control/jobs/assign.h"

#include <stdio.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/api/groups.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/arrays.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/placement/gang_fit.h"
#include "sched/director/placement/unblock.h"
#include "sched/job/gang.h"

#define AWAITED_CHECK_US   UINT64_C(100000)
#define HOLDER_COMMITS_MAX 8u

struct placement_requirements assign_requirements(const struct director *d,
						  const struct job_entry *entry,
						  const struct job_spec *spec)
{
	const struct job_class *job_class = entry->flow->job_class;
	struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, entry->flow);

	requirements.allow_preassign &= spec->on_lost == ON_LOST_RESTART && !spec->preemptible &&
					!entry->parent && job_events_allow_preassign(d, entry);
	requirements.affinity_key = bytes_str(spec->affinity);
	if (!spec->affinity[0])
		requirements.preferred = spec->exec_options.files.inputs.holder;
	if (!requirements.affinity_key.len && job_class->group->record.policy == POLICY_AFFINITY)
		requirements.affinity_key = bytes_str(spec->name);
	return requirements;
}

/* Returns NULL if nothing was staged. */
static struct pending_batch *start_job(struct director *d, struct job_entry *entry, struct job *job,
				       struct worker_entry *const *workers)
{
	struct worker_group *group = entry->flow->job_class->group;
	struct pending_batch *batch;

	fair_queue_mark_served(&d->jobs.fair_queue, entry->flow);
	if (job_spec_is_gang(&job->spec))
		return gangs_assign(d, entry, job, workers);
	if (job_is_array(job))
		batch = arrays_start_element(d, entry, (struct element_place){.worker = workers[0]},
					     job);
	else
		batch = job_attempts_assign(d, entry, workers[0], job);
	if (batch)
		placement_record_choice(group, workers[0]);
	return batch;
}

/* Make the owner's limits count a whole worker for a job that runs alone. If none is within them,
 * the job is blocked instead, so that a new worker wakes it. */
static void count_whole_worker(struct director *d, struct job_flow *flow,
			       const struct placement_requirements *req)
{
	struct owner_entry *owner = flow->submitter->owner;

	if (!flow->whole_worker &&
	    (!req->need.alone || !owner_has_size_limits(flow->owners, owner)))
		return;
	const struct worker_entry *worker =
		req->need.alone
			? placement_find_within_limits(&d->workers, *req, flow->owners, owner)
			: NULL;
	const struct resources counted = worker && !fit_exceeds_limit(worker, flow, false)
						 ? worker->capacity
						 : (struct resources){0};

	d->jobs.fair_queue.version +=
		!flow->whole_worker || !resources_equal(flow->whole_worker, &counted);
	flow->whole_worker = grow_resize(flow->whole_worker, 1, sizeof(counted));
	*flow->whole_worker = counted;
	owner->waits_for_whole_worker = true;
}

/* Place one job, or block its class until a worker can take it. Returns NULL if nothing was
 * staged. */
static struct pending_batch *assign_next(struct director *d, struct job_entry *entry,
					 uint32_t *free_workers)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct worker_entry *workers[STEPS_MAX];
	struct job_flow *flow = entry->flow;
	struct pending_batch *batch;
	struct job job;

	must_ok(txn_read_job(d, entry, &job)); /* the entry was built from this record */
	/* An array's own record must be written before any of its elements. */
	if (job_is_array(&job) && entry->pending_submit) {
		batch = txn_stage_job(d, entry, &job);
		admission_accept(d, entry->pending_submit, batch);
		return batch;
	}
	const struct placement_requirements requirements = assign_requirements(d, entry, &job.spec);

	count_whole_worker(d, flow, &requirements);
	if (fair_queue_update_class(queue, flow) || !fair_queue_is_within_limits(queue, flow))
		return NULL; /* the queue decides again */
	const uint32_t count = job_flow_full_group(&d->workers, flow)
				       ? 0
				       : placement_select_all(&d->workers, &requirements, workers);

	if (count == 0) {
		const struct class_block block = placement_block(&d->workers, &requirements);

		fair_queue_block(queue, flow->job_class, &block);
		return NULL;
	}
	batch = start_job(d, entry, &job, workers);
	if (!batch)
		return NULL;
	d->workers.stamp_us = d->txn.stamp_us;
	for (uint32_t i = 0; i < count; i++)
		*free_workers -= placement_availability(&d->workers, workers[i]) == AVAILABLE_NONE;
	return batch;
}

/* Like `job requeue`. A job that cannot be changed now is chosen again after the next commit. */
static void preempt(struct director *d, struct job_entry *entry)
{
	struct job job;

	entry->is_victim = false;
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return;
	for (const struct job_entry *step = entry; step; step = step->next_step)
		if (job_entry_has_timed_out(step, &job.spec, d->wall_us))
			return; /* its worker is stopping it, and it must not run again */
	job.preempted = true;
	job.requeue = job.state == JOB_EXECUTING; /* not if its user has asked it to stop */
	if (job.parallel_steps.len > 0)
		gang_terminate(&job, JOB_ABORTING, txn_step_buffers(d));
	else
		job_abort(&job);
	snprintf(job.reason, sizeof(job.reason), JOB_REASON_PREEMPTED);
	txn_end_attempts_on_commit(txn_stage_job(d, entry, &job), entry);
}

static bool update_plan(struct director *d)
{
	struct victims victims;

	if (!planner_update(&d->assign.planner, &d->jobs, d->now_us, &victims))
		return false;
	for (uint32_t i = 0; i < victims.count; i++)
		preempt(d, victims.jobs[i]);
	return true;
}

static bool may_assign(const struct director *d)
{
	return failover_may_assign(d) && d->assign.holder_commits == 0;
}

static void refresh_workers(struct director *d)
{
	/* Below the next stamp, and not below any earlier one. */
	d->workers.stamp_us = d->wall_us > d->txn.stamp_us ? d->wall_us - 1 : d->txn.stamp_us;
	if (d->assign.awaits_no_worker)
		return;
	d->assign.awaits_no_worker = announce_wait_has_ended(d);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		d->workers.entries[i]->is_awaited =
			announce_awaits_worker(d, d->workers.entries[i]);
		if (d->workers.entries[i]->is_awaited)
			d->assign.awaited_check_us = d->now_us + AWAITED_CHECK_US;
	}
}

static void assign_jobs(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct unblock_result unblocked = placement_unblock(queue);
	uint32_t misses_left = FAILED_PLACEMENTS_PER_TURN;
	struct pending_batch *last = NULL;
	uint64_t planned_version = queue->version;

	while (!d->assign.has_backlog && txn_has_capacity(d) &&
	       d->assign.holder_token == d->txn.holder_token) {
		const bool has_planned = update_plan(d);

		planned_version = queue->version;
		if (has_planned)
			unblocked = placement_unblock(queue);
		if (unblocked.available_workers == 0 || worker_group_is_full(d->workers.groups[0]))
			break;
		const struct job_entry *first = (const struct job_entry *)fair_queue_first(queue);

		if (!first) {
			d->assign.has_backlog = unblocked.has_more;
			break;
		}
		struct job_flow *flow = planner_choose(queue, first->flow);
		const bool passes = flow != first->flow && flow != queue->due_flow;
		struct pending_batch *batch =
			assign_next(d, job_flow_first(flow), &unblocked.available_workers);

		if (batch && passes)
			first->flow->passed_count++;
		last = batch ? batch : last;
		misses_left -= !batch;
		d->assign.planner.turn_work += batch ? 0 : UINT64_C(4) * d->workers.count;
		d->assign.has_backlog =
			misses_left == 0 || d->assign.planner.turn_work > PASS_WORK_MAX;
	}
	d->assign.has_backlog |= d->assign.planner.has_plan && queue->version != planned_version;
	if (last)
		group_records_stage_cursors(d, last);
}

/* A job is out of the queue while a change to it is committed, and others would take its reserved
 * room. The number of such commits in a row is bounded, so that no client can stop scheduling. */
void assign_begin_turn(struct director *d)
{
	const struct pending_batch *oldest = TAILQ_FIRST(&d->batches.list);
	const bool is_pending = oldest && oldest->token <= d->txn.holder_token;

	d->assign.holder_commits += d->assign.holder_token != d->txn.holder_token;
	d->assign.holder_token = d->txn.holder_token;
	if (d->assign.holder_commits == 0 ||
	    (is_pending && d->assign.holder_commits <= HOLDER_COMMITS_MAX))
		return;
	d->assign.holder_commits = 0;
	if (!may_assign(d) || !txn_has_capacity(d))
		return;
	refresh_workers(d);
	(void)update_plan(d);
}

void assign_turn(struct director *d)
{
	const struct fair_queue *queue = &d->jobs.fair_queue;
	struct planner *planner = &d->assign.planner;

	d->assign.has_backlog = false;
	planner->deadline_us = planner->turn_work = 0;
	d->assign.awaited_check_us = 0;
	gangs_turn(d);
	if (!may_assign(d) ||
	    (queue->count == 0 && queue->preemptible_running == 0 && !planner->has_plan))
		return;
	refresh_workers(d);
	assign_jobs(d);
}

uint64_t assign_deadline_us(const struct director *d)
{
	const uint64_t times_us[] = {d->assign.planner.deadline_us, d->assign.awaited_check_us,
				     d->gangs.wait_end_us};
	uint64_t deadline_us = UINT64_MAX;

	for (size_t i = 0; i < sizeof(times_us) / sizeof(*times_us); i++)
		if (times_us[i] != 0)
			deadline_us = min_u64(deadline_us, times_us[i]);
	return deadline_us;
}

void assign_stop(struct director *d)
{
	fair_queue_clear_plan(&d->jobs.fair_queue);
	d->assign = (struct assign_state){.holder_token = d->txn.holder_token};
}
