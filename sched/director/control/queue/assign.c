/* Tells the planner the workers' states, and starts and stops jobs. */
#include "sched/director/control/queue/assign.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/queue/given_back_checks.h"
#include "sched/director/control/queue/plan_request.h"
#include "sched/director/control/queue/plan_starts.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/reports.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/placement/admin_exec.h"
#include "sched/director/placement/trivial_plan.h"
#include "sched/shared/job/gang.h"

#define AWAITED_CHECK_US UINT64_C(100000)
#define REPORTS_WAIT_US  UINT64_C(20000)

struct assign_state {
	bool has_backlog;          /* the last turn ended with a plan due */
	uint64_t awaited_check_us; /* when to look again for workers that have not attached, or 0 */
	uint64_t reports_until_us; /* until when deferred reports put off the plan, or 0 */
	bool awaits_no_worker;     /* for the rest of this term */
};

/* --- The planner's input --- */

static uint32_t plan_state_of(const struct director *d, const struct worker_entry *worker)
{
	const struct worker_table *table = &d->workers;
	const bool is_schedulable = worker_entry_is_schedulable(table, worker);
	uint32_t state = 0;

	if (!d->assign->awaits_no_worker && announce_awaits_worker(d, worker))
		state |= WORKER_AWAITED;
	if (!worker->backoff.shortage &&
	    (is_schedulable || worker_entry_takes_new_jobs(table, worker)))
		state |= WORKER_IN_SERVICE;
	if (worker->gang_wait_us)
		return state;
	if (is_schedulable)
		return state | WORKER_READY |
		       (worker_entry_can_preassign(table, worker) ? WORKER_PREASSIGNS : 0);
	if (worker_entry_has_pinned_jobs(worker) && worker_entry_pinned_slots(table, worker) > 0 &&
	    !worker_admin_drain_expired(d, worker))
		state |= WORKER_RUNS_PINNED;
	if (admin_exec_can_start(table, worker))
		state |= WORKER_RUNS_ADMIN_EXEC;
	return state;
}

/* Notice the changes that nothing reports to the queue. */
static void observe_worker(struct director *d, struct worker_entry *worker)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	const uint32_t state = plan_state_of(d, worker);
	const bool has_capacity = worker_entry_has_capacity(worker);
	const bool is_alternative = avoidance_is_alternative(&d->workers, worker);
	const bool is_newly_awaited = state & ~worker->planned.state & WORKER_AWAITED;

	if (state != worker->planned.state)
		fair_queue_request_plan(queue);
	d->workers.version += has_capacity != worker->planned.had_capacity;
	if (is_alternative != worker->planned.was_alternative ||
	    worker->slots != worker->planned.slots ||
	    worker->refused_owner_count != worker->planned.refused_owner_count || is_newly_awaited)
		fair_queue_reconsider(queue);
	worker->planned.state = state;
	worker->planned.had_capacity = has_capacity;
	worker->planned.was_alternative = is_alternative;
	worker->planned.slots = worker->slots;
	worker->planned.refused_owner_count = worker->refused_owner_count;
	if (state & WORKER_AWAITED)
		d->assign->awaited_check_us = d->now_us + AWAITED_CHECK_US;
}

static bool may_have_slot(const struct worker_entry *worker)
{
	if (worker->planned.state &
	    (WORKER_RUNS_PINNED | WORKER_RUNS_ADMIN_EXEC | WORKER_PREASSIGNS))
		return true;
	return worker->planned.state & WORKER_READY && worker->used_slots < worker->slots;
}

/* Returns false if no job could start, whatever it needs. */
static bool observe_workers(struct director *d)
{
	bool has_room = d->jobs.fair_queue.preemptible_running > 0;

	d->assign->awaits_no_worker = d->assign->awaits_no_worker || announce_wait_has_ended(d);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		observe_worker(d, worker);
		has_room |= may_have_slot(worker);
	}
	return has_room;
}

/* --- Explanations --- */

struct preview_context {
	const struct director *d;
	const struct job_entry *entry;
	const struct job_spec *spec;
};

static void read_preview_hints(const void *context, const struct job_entry *entry,
			       struct job_hints *out)
{
	const struct preview_context *preview = context;

	if (entry != preview->entry || !preview->spec) {
		plan_request_read_hints(preview->d, entry, out);
		return;
	}
	*out = (struct job_hints){0};
	plan_request_read_spec_hints(entry, preview->spec, out);
}

static struct plan_request preview_request(struct director *d,
					   const struct preview_context *context)
{
	struct plan_request request = plan_request_of(d);

	(void)observe_workers(d);
	request.repeats_plan = planner_can_repeat(&d->planner, &d->jobs.fair_queue);
	request.read_hints = read_preview_hints;
	request.context = context;
	return request;
}

void assign_list_plan(struct director *d, struct snapshot *snapshot, struct queue_plan *plan)
{
	const struct preview_context context = {.d = d};
	const struct plan_request request = preview_request(d, &context);

	planner_list(&d->planner, &request, d->now_us, snapshot, plan);
}

void assign_preview(struct director *d, const struct job_entry *entry, const struct job_spec *spec,
		    struct job_preview *out)
{
	const struct preview_context context = {d, entry, spec};
	struct snapshot snapshot;
	struct queue_plan plan;

	*out = (struct job_preview){0};
	if (!failover_may_assign(d))
		return;
	const struct plan_request request = preview_request(d, &context);

	planner_preview(&d->planner, &request, d->now_us, &snapshot, &plan);
	for (uint32_t i = 0; i < plan.reservation_count; i++)
		out->has_reservation |= plan.reservations[i].job == entry;
	for (uint32_t i = 0; i < plan.start_count && out->worker_count == 0; i++) {
		const struct plan_start *start = &plan.starts[i];

		if (start->job != entry)
			continue;
		out->awaits_room = start->awaits_room;
		out->worker_count = start->nodes;
		for (uint32_t k = 0; k < out->worker_count; k++)
			out->workers[k] = d->workers.entries[plan.workers[start->first_worker + k]];
	}
	out->kept_rooms = (struct kept_rooms){snapshot.kept_rooms, snapshot.kept_room_count};
	snapshot.kept_rooms = NULL;
	plan_fini(&plan);
	snapshot_fini(&snapshot);
}

/* --- Carrying out a plan --- */

/* A job that cannot be changed now is chosen again after the next commit. */
void assign_preempt(struct director *d, struct job_entry *entry)
{
	struct job job;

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
	job_explain(&job, "%s", end_reason_wire_text(END_REASON_PREEMPTED));
	txn_end_attempts_on_commit(txn_stage_job(d, entry, &job), entry);
	entry->preempted_us = d->wall_us;
}

static void plan_and_assign(struct director *d)
{
	always_jobs_update_rooms(d);
	const struct plan_request request = plan_request_of(d);
	struct snapshot snapshot;
	struct queue_plan plan;

	planner_run(&d->planner, &request, d->now_us, &snapshot, &plan);
	plan_starts_carry_out(d, &snapshot, &plan);
	for (uint32_t i = 0; i < plan.victim_count; i++)
		assign_preempt(d, plan.victims[i]);
	plan_fini(&plan);
	snapshot_fini(&snapshot);
}

/* Tasks that end together are recorded one commit after another. A plan in between would give away
 * part of their room. The wait is bounded, because its reason may keep recurring. */
static bool awaits_reports(struct director *d)
{
	uint64_t *until_us = &d->assign->reports_until_us;

	if (!reports_are_deferred(d))
		*until_us = 0;
	else if (*until_us == 0)
		*until_us = d->now_us + REPORTS_WAIT_US;
	if (d->now_us >= *until_us)
		return false;
	d->planner.deadline_us = *until_us;
	return true;
}

static void skip_plan(struct director *d)
{
	const struct plan_request request = plan_request_of(d);

	planner_skip(&d->planner, &request);
}

static bool may_plan(struct director *d)
{
	return planner_is_due(&d->planner, &d->jobs.fair_queue, d->now_us) && txn_has_capacity(d);
}

/* Returns false if a real plan is needed. */
static bool try_trivial_plan(struct director *d,
			     struct trivial_plan (*find)(const struct plan_request *request))
{
	const struct plan_request request = plan_request_of(d);
	const struct trivial_plan plan = find(&request);

	planner_charge(&d->planner, plan.work, d->now_us);
	if (plan.kind == TRIVIAL_PLAN_UNKNOWN)
		return false;
	planner_skip(&d->planner, &request);
	if (plan.kind == TRIVIAL_PLAN_ONE_START) {
		d->jobs.fair_queue.plan_serial++; /* the start outdates explanations */
		plan_starts_carry_out_lone(d, plan.start);
	}
	return true;
}

/* Assign queued jobs until jobs, free workers or batch capacity run out. */
static void assign_turn(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct planner *planner = &d->planner;

	d->assign->has_backlog = false;
	planner->deadline_us = d->assign->awaited_check_us = 0;
	if (!failover_may_assign(d) || (queue->count == 0 && !planner->has_holds))
		return;
	if (awaits_reports(d))
		return;
	if (queue->count == 0)
		postponed_starts_clear(queue);
	/* This spares the visit to every worker. */
	if (queue->count == 1 && may_plan(d))
		(void)try_trivial_plan(d, trivial_plan_find_for_one);
	const bool could_start = queue->count > 0 && observe_workers(d);

	if (!could_start) {
		skip_plan(d);
		return;
	}
	if (may_plan(d) && !try_trivial_plan(d, trivial_plan_find))
		plan_and_assign(d);
	d->assign->has_backlog = planner_is_due(planner, queue, d->now_us);
}

static uint64_t assign_deadline_us(const struct director *d)
{
	const uint64_t times_us[] = {d->planner.deadline_us, d->assign->awaited_check_us};
	uint64_t deadline_us = UINT64_MAX;

	if (d->assign->has_backlog)
		return d->now_us;
	for (size_t i = 0; i < sizeof(times_us) / sizeof(*times_us); i++)
		if (times_us[i] != 0)
			deadline_us = min_u64(deadline_us, times_us[i]);
	return deadline_us;
}

/* Forget the plan. */
static void assign_stop(struct director *d)
{
	postponed_starts_clear(&d->jobs.fair_queue);
	skip_plan(d);
	*d->assign = (struct assign_state){0};
	d->planner = (struct planner){0};
}

const struct director_module assign_module = {
	.state = MODULE_STATE(assign),
	.stop = assign_stop,
	.turn = assign_turn,
	.deadline_us = assign_deadline_us,
};
