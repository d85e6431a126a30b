/* When to plan, and the steps of one plan. */
#include "sched/director/placement/planner.h"

#include <sys/param.h>

#include "sched/director/placement/pass.h"
#include "sched/director/placement/preemption.h"
#include "sched/director/placement/window_fit.h"

/* This gives plans about a tenth of the time. */
#define WORK_PER_US 5u
/* And this gives previews half. Some submissions need one. */
#define PREVIEW_WORK_PER_US 25u
/* And this gives listings a fiftieth. */
#define LISTING_WORK_PER_US 1u
/* How far they may exceed that. */
#define BURST_US      UINT64_C(500000)
#define REVIEW_MIN_MS 1000

static void clear_notes(struct fair_queue *queue)
{
	queue->plan_serial++;
	for (uint32_t i = 0; i < queue->workers->count; i++) {
		struct worker_entry *worker = queue->workers->entries[i];

		worker->holds[0] = worker->holds[1] = (struct worker_hold){0};
	}
}

static void note_holds(const struct timeline *timeline, bool preemptible)
{
	for (uint32_t i = 0; i < timeline->snapshot->worker_count; i++) {
		const struct pool *pool = &timeline->workers[i];

		if (pool_keeps_free_room(pool))
			timeline->snapshot->workers[i].entry->holds[preemptible] =
				(struct worker_hold){pool->holder->id, pool->holder_level};
	}
}

/* A start that waits for a preemption goes before every reservation, and before later such starts. */
static void note_waiting_starts(const struct snapshot *s, const struct queue_plan *plan)
{
	for (uint32_t i = plan->start_count; i-- > 0;) {
		const struct plan_start *start = &plan->starts[i];

		for (uint32_t k = 0; start->awaits_room && k < start->nodes; k++)
			s->workers[plan->workers[start->first_worker + k]].entry->holds[0] =
				(struct worker_hold){start->job->id, UINT32_MAX};
	}
}

static void note_kept_room(const struct snapshot *s)
{
	for (uint32_t i = 0; i < s->task_count; i++) {
		const struct job_entry *job = s->tasks[i].entry;
		struct worker_hold *holds = s->workers[s->tasks[i].worker].entry->holds;

		if (plan_task_is_kept_room(&s->tasks[i]))
			holds[0] = holds[1] =
				(struct worker_hold){job->id, job->flow->submitter->level};
	}
}

static void note_limit_waits(const struct snapshot *s, const struct queue_plan *plan)
{
	const struct fair_queue *queue = &s->request.index->fair_queue;

	for (uint32_t i = 0; i < plan->limit_wait_count; i++) {
		const struct plan_limit_wait *wait = &plan->limit_waits[i];
		struct job_flow *flow = s->flows[wait->flow].flow;

		flow->limit_wait =
			(struct limit_wait){.plan_serial = queue->plan_serial,
					    .eligibility_version = queue->eligibility_version,
					    .bound = wait->bound,
					    .scope = wait->scope,
					    .holder = wait->holder->id};
	}
}

static uint32_t count_starts_max(const struct snapshot *s)
{
	uint32_t count = STARTS_PER_PLAN;

	for (uint32_t i = 0; i < s->worker_count; i++)
		count += s->workers[i].runs_preemptible ? s->workers[i].slots : 0;
	return count;
}

/* Returns the work that it took. */
static uint64_t run_passes(const struct snapshot *s, bool reserves_all, struct queue_plan *plan)
{
	struct timeline ordinary, actual;

	*plan = (struct queue_plan){0};
	clear_notes(&s->request.index->fair_queue);
	const bool has_preemptible =
		s->has_preemptible_tasks || s->submitter_count > s->ordinary_submitters;
	/* Preemption reads the reservations. */
	struct pass_options options = {.reserves_all = reserves_all || has_preemptible,
				       .starts_max = count_starts_max(s)};
	uint64_t work = 12 * (uint64_t)s->flow_count + 4 * (uint64_t)s->owner_count +
			2 * (uint64_t)s->task_count;

	timeline_init(&ordinary, s);
	pass_run(&ordinary, &options, plan);
	note_holds(&ordinary, false);
	if (has_preemptible) {
		preemption_make_room(&ordinary, plan, &actual);
		note_waiting_starts(s, plan);
		options.preemptible = true;
		options.reserves_all = reserves_all;
		pass_run(&actual, &options, plan);
		note_holds(&actual, true);
		work += actual.work;
		timeline_fini(&actual);
	}
	work += ordinary.work;
	timeline_fini(&ordinary);
	note_kept_room(s);
	note_limit_waits(s, plan);
	plan->is_partial |= s->lacks_flows;
	return work;
}

static bool has_waiting_exec(const struct snapshot *s, const struct queue_plan *plan)
{
	for (uint32_t i = 0; i < plan->start_count; i++)
		if (plan->starts[i].awaits_room &&
		    s->flows[plan->starts[i].flow].size->never_preempts)
			return true;
	return false;
}

static void drop_waiting_execs(struct snapshot *s, const struct queue_plan *plan)
{
	for (uint32_t i = 0; i < s->flow_count; i++)
		if (s->flows[i].size->never_preempts)
			s->flows[i].next.count = 0;
	for (uint32_t i = 0; i < plan->start_count; i++) {
		struct plan_flow *flow = &s->flows[plan->starts[i].flow];

		flow->next.count += flow->size->never_preempts && !plan->starts[i].awaits_room;
	}
}

/* Returns the work that it took. */
static uint64_t make_plan(const struct plan_request *request, bool reserves_all, struct snapshot *s,
			  struct queue_plan *plan)
{
	snapshot_take(s, request);
	const uint64_t work = run_passes(s, reserves_all, plan);

	if (!has_waiting_exec(s, plan))
		return work;
	/* It may wait for ever, so it must not take room that another job would preempt for. */
	drop_waiting_execs(s, plan);
	plan_fini(plan);
	return work + run_passes(s, reserves_all, plan);
}

bool planner_may_preview(const struct planner *planner, uint64_t now_us)
{
	return planner->previews_charged_us <= now_us + BURST_US;
}

void planner_preview(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		     struct snapshot *snapshot, struct queue_plan *plan)
{
	const uint64_t work = make_plan(request, true, snapshot, plan);

	planner->has_holds = true;
	planner->previews_charged_us =
		MAX(planner->previews_charged_us, now_us) + work / PREVIEW_WORK_PER_US;
}

bool planner_may_list(const struct planner *planner, uint64_t now_us)
{
	return planner->listings_charged_us <= now_us + BURST_US;
}

void planner_list(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		  struct snapshot *snapshot, struct queue_plan *plan)
{
	const uint64_t work = make_plan(request, true, snapshot, plan);

	planner->has_holds = true;
	planner->listings_charged_us =
		MAX(planner->listings_charged_us, now_us) + work / LISTING_WORK_PER_US;
}

/* Only overdue jobs change a plan by themselves. Returns the time until they should, or 0. */
static int64_t review_delay_ms(const struct snapshot *s, const struct queue_plan *plan)
{
	int64_t delay_ms = preemption_review_delay_ms(s, plan);

	for (uint32_t i = 0; i < s->task_count && plan->reservation_count > 0; i++) {
		const int64_t due_ms = end_of(s->tasks[i].start_ms, s->tasks[i].duration_ms);
		const int64_t long_running_ms =
			s->tasks[i].start_ms + s->request.long_running_after_ms;

		if (due_ms > s->now_ms)
			delay_ms = MIN(delay_ms, end_of(due_ms - s->now_ms, REVIEW_MIN_MS));
		else
			delay_ms = MIN(delay_ms, MAX((s->now_ms - due_ms) / 2, REVIEW_MIN_MS));
		if (long_running_ms > s->now_ms &&
		    (s->tasks[i].is_estimated || due_ms <= s->now_ms))
			delay_ms = MIN(delay_ms, long_running_ms - s->now_ms);
	}
	return delay_ms < INT64_MAX / 4000 ? delay_ms : 0;
}

static bool is_current(const struct planner *planner, const struct fair_queue *queue)
{
	return planner->has_planned && planner->version == queue->version &&
	       planner->table_version == queue->workers->version;
}

bool planner_can_repeat(const struct planner *planner, const struct fair_queue *queue)
{
	return planner->has_noted_use && is_current(planner, queue);
}

bool planner_is_due(struct planner *planner, const struct fair_queue *queue, uint64_t now_us)
{
	planner->deadline_us = planner->review_us;
	if (is_current(planner, queue) && (planner->review_us == 0 || now_us < planner->review_us))
		return false;
	if (planner->charged_us <= now_us + BURST_US)
		return true;
	planner->deadline_us = planner->charged_us - BURST_US;
	return false;
}

void planner_charge(struct planner *planner, uint64_t work, uint64_t now_us)
{
	planner->charged_us = MAX(planner->charged_us, now_us) + work / WORK_PER_US;
}

static void mark_current(struct planner *planner, const struct fair_queue *queue)
{
	planner->has_planned = true;
	planner->version = queue->version;
	planner->table_version = queue->workers->version;
	planner->deadline_us = planner->review_us = 0;
}

void planner_skip(struct planner *planner, const struct plan_request *request)
{
	struct fair_queue *queue = &request->index->fair_queue;

	if (!is_current(planner, queue)) /* for explanations */
		window_note_running_jobs(request);
	if (planner->has_holds)
		clear_notes(queue);
	planner->has_holds = false;
	planner->has_noted_use = false;
	mark_current(planner, queue);
}

void planner_run(struct planner *planner, const struct plan_request *request, uint64_t now_us,
		 struct snapshot *snapshot, struct queue_plan *plan)
{
	const struct fair_queue *queue = &request->index->fair_queue;
	/* An idle worker must not leave while a multi-node job waits for it. */
	const uint64_t work = make_plan(request, queue->waiting_gang_count > 0, snapshot, plan);
	const int64_t delay_ms = review_delay_ms(snapshot, plan);

	mark_current(planner, queue);
	planner->has_holds = true;
	planner->has_noted_use = fair_share_is_on(&snapshot->share);
	for (uint32_t i = 0; planner->has_noted_use && i < snapshot->owner_count; i++)
		queue->owners.entries[i]->share.planned_use_s = snapshot->owners[i].use_s;
	if (delay_ms > 0)
		planner->deadline_us = planner->review_us = now_us + 1000 * (uint64_t)delay_ms;
	if (snapshot->lacks_flows)
		planner->deadline_us = planner->review_us = now_us;
	if (!plan->is_partial)
		planner_charge(planner, work, now_us);
}
