/* Carries out one plan after another on a snapshot. */
#include "sched/director/placement/forecast.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/model/window_table.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/pass.h"
#include "sched/director/placement/planner.h"

/* About 40 ms. */
#define FORECAST_WORK_MAX 2000000u
/* This gives forecasts at most about a tenth of the time. */
#define WORK_PER_REUSE_US 5u
#define CHEAP_WORK_MAX    50000u
/* Sums of timeouts end here, long before they overflow. */
#define HORIZON_MS (INT64_C(3650) * 86400 * 1000)

struct run {
	struct forecast *forecast;
	struct snapshot snapshot;
	struct plan_layout **layouts; /* owned; the started tasks borrow their sizes */
	uint32_t layout_count;
	uint64_t work;
	int64_t first_ms; /* the present */
	bool is_estimate; /* from here on */
};

/* Ranks change all the time, so the plan that follows a step's end can start other jobs. */
static bool hides_plans(const struct snapshot *s, const struct job_entry *job)
{
	return fair_share_is_on(&s->share) && job->has_steps &&
	       job->flow->job_class->size.nodes == 0 && !job->parent;
}

/* Until a first job without a timeout has ended, the plan's estimates are no basis for a time. */
static void add_task(struct snapshot *s, struct plan_task task)
{
	if (task.is_estimated && run_estimates_are_empty(&s->request.index->estimates))
		task.duration_ms = NEVER_MS;
	s->tasks[s->task_count++] = task;
}

/* Fix each task's end, so that an overdue one does not move away as the time advances. */
static void prepare(struct run *run)
{
	struct snapshot *s = &run->snapshot;
	const uint32_t count = s->task_count;

	run->first_ms = s->now_ms;
	run->is_estimate = s->has_preemptible_tasks ||
			   s->submitter_count > s->ordinary_submitters || s->lacks_flows;
	s->task_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		struct plan_task task = s->tasks[i];
		const int64_t end_ms = plan_task_end_ms(&task, s->now_ms);

		if (task.is_preemptible)
			continue;
		task.is_extended = end_ms != end_of(task.start_ms, task.duration_ms);
		run->is_estimate |=
			task.is_estimated || task.is_extended || hides_plans(s, task.entry);
		task.duration_ms = end_ms == NEVER_MS ? NEVER_MS : end_ms - task.start_ms;
		add_task(s, task);
	}
	for (uint32_t i = 0; i < s->worker_count; i++) {
		struct plan_worker *worker = &s->workers[i];

		run->is_estimate |= (worker->state & WORKER_AWAITED) != 0;
		worker->state &= WORKER_IN_SERVICE | WORKER_RUNS_PINNED;
		worker->state |= worker->state & WORKER_IN_SERVICE ? WORKER_READY : 0;
		worker->extra_slots = 0;
	}
	free(s->awaited);
	s->awaited = NULL;
}

static void record_start(struct run *run, const struct plan_start *start)
{
	const struct snapshot *s = &run->snapshot;
	struct forecast *forecast = run->forecast;
	enum forecast_result result = run->is_estimate ? FORECAST_ESTIMATE : FORECAST_EXACT;

	/* A job that could start at once would have, unless preemptible jobs still have its room. */
	if (s->has_preemptible_tasks && s->now_ms == run->first_ms)
		result = FORECAST_PREEMPTING;
	GROW(forecast->starts, forecast->capacity, forecast->count + 1, 64);
	forecast->starts[forecast->count++] =
		(struct forecast_start){start->job->id, s->now_ms, result};
}

static const struct plan_flow *keep_layout(struct run *run, const struct plan_flow *flow,
					   uint32_t nodes)
{
	if (nodes == flow->nodes)
		return flow;
	struct plan_layout *storage = must_malloc(sizeof(*storage));

	run->layouts =
		grow_resize(run->layouts, run->layout_count + 1, sizeof(struct plan_layout *));
	run->layouts[run->layout_count++] = storage;
	return layout_with_nodes(flow, nodes, storage);
}

static void start_job(struct run *run, const struct plan_start *start, const uint32_t *workers)
{
	struct snapshot *s = &run->snapshot;
	struct plan_flow *flow = &s->flows[start->flow];
	const struct plan_flow *layout = keep_layout(run, flow, start->nodes);

	record_start(run, start);
	run->is_estimate |= flow->is_estimated || hides_plans(s, start->job);
	GROW(s->tasks, s->task_capacity, s->task_count + layout->nodes, 16);
	for (uint32_t i = 0; i < layout->nodes; i++)
		add_task(s, snapshot_task_of(s, layout, i, workers[i]));
	if (start->was_postponed) {
		job_cursor_advance(&flow->next, flow, flow->next.stamp);
		return;
	}
	if (start->member != NO_INDEX)
		s->groups[flow->group].next_member[0] = start->member + 1;
	job_cursor_advance(&flow->next, flow, ++s->request.stamp_us);
	turn_record_start(&s->submitters[flow->submitter].turn, start->stamp, s->request.stamp_us);
}

/* Also drops the flows that have no job left. */
static void update_places(struct snapshot *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->ordinary_submitters; i++) {
		struct plan_submitter *submitter = &s->submitters[i];
		struct plan_flow *flows = &s->flows[submitter->first_flow];

		submitter->first_flow = count;
		for (struct plan_flow *flow = flows; flow < flows + submitter->flow_count; flow++) {
			turn_update_place(&submitter->turn, flow->next.stamp, &flow->kept);
			if (flow->next.count > 0)
				s->flows[count++] = *flow;
		}
		submitter->flow_count = count - submitter->first_flow;
		submitter->turn.has_starts = false;
	}
	s->flow_count = count;
}

/* Returns true if any job started. */
static bool plan_once(struct run *run)
{
	struct snapshot *s = &run->snapshot;
	const struct pass_options options = {.starts_max = STARTS_PER_PLAN};
	struct timeline timeline;
	struct queue_plan plan = {0};

	timeline_init(&timeline, s);
	pass_run(&timeline, &options, &plan);
	run->work += timeline.work + 2 * (uint64_t)(s->flow_count + s->task_count) + 32;
	timeline_fini(&timeline);
	for (uint32_t i = 0; i < plan.start_count; i++)
		start_job(run, &plan.starts[i], &plan.workers[plan.starts[i].first_worker]);
	s->postponed = NULL;
	update_places(s);
	const bool has_started = plan.start_count > 0;

	plan_fini(&plan);
	return has_started;
}

static void charge_owners(struct snapshot *s)
{
	struct resource_total *totals = snapshot_owner_totals(s);

	for (uint32_t i = 0; i < s->owner_count; i++) {
		fair_share_charge(&s->share, &s->owners[i].account, &totals[i]);
		resource_total_fini(&totals[i]);
	}
	free(totals);
}

static bool has_running_task(const struct snapshot *s)
{
	for (uint32_t i = 0; i < s->task_count; i++)
		if (!plan_task_is_kept_room(&s->tasks[i]))
			return true;
	return false;
}

/* The end of a task, or the start or end of a window. */
static int64_t next_event_ms(const struct snapshot *s)
{
	int64_t next_ms =
		s->windows ? window_table_next_change_ms(s->windows, s->now_ms) : NEVER_MS;

	for (uint32_t i = 0; i < s->task_count; i++)
		next_ms = MIN(next_ms, plan_task_end_ms(&s->tasks[i], s->now_ms));
	return next_ms;
}

static void advance(struct snapshot *s, int64_t to_ms)
{
	uint32_t count = 0;

	if (fair_share_is_on(&s->share)) {
		charge_owners(s);
		fair_share_advance(&s->share,
				   s->share.now_us + 1000 * (uint64_t)(to_ms - s->now_ms));
		for (uint32_t i = 0; i < s->owner_count; i++)
			s->owners[i].use_s = fair_share_use_s(&s->share, &s->owners[i].account);
	}
	for (uint32_t i = 0; i < s->task_count; i++)
		if (plan_task_end_ms(&s->tasks[i], s->now_ms) > to_ms)
			s->tasks[count++] = s->tasks[i];
	s->task_count = count;
	s->now_ms = to_ms;
	s->request.stamp_us = MAX(s->request.stamp_us, 1000 * (uint64_t)to_ms);
}

/* Returns the result for the jobs that have not started. */
static enum forecast_result run_forward(struct run *run)
{
	struct snapshot *s = &run->snapshot;
	const int64_t horizon_ms = s->now_ms + HORIZON_MS;

	while (s->flow_count > 0) {
		/* Ranks grow exponentially with the time. */
		if (run->work > FORECAST_WORK_MAX || s->share.scale > 1e200)
			return FORECAST_TOO_FAR;
		if (plan_once(run))
			continue;
		const int64_t next_ms = next_event_ms(s);

		if (next_ms > horizon_ms && s->flow_count > 0)
			return has_running_task(s) ? FORECAST_ENDLESS : FORECAST_NONE;
		advance(s, next_ms);
	}
	return s->lacks_flows ? FORECAST_TOO_FAR : FORECAST_NONE;
}

static int compare_starts(const void *a, const void *b)
{
	const struct forecast_start *x = a, *y = b;
	const int order = id_cmp(x->job, y->job);

	return order ? order : (x->start_ms > y->start_ms) - (x->start_ms < y->start_ms);
}

void forecast_fini(struct forecast *forecast)
{
	free(forecast->starts);
	*forecast = (struct forecast){0};
}

void forecast_make(struct forecast *forecast, const struct plan_request *request)
{
	struct run run = {.forecast = forecast};

	forecast->count = 0;
	snapshot_take(&run.snapshot, request);
	prepare(&run);
	forecast->rest = run_forward(&run);
	forecast->reuse_us = run.work < CHEAP_WORK_MAX ? 0 : run.work / WORK_PER_REUSE_US;
	if (forecast->count > 1)
		qsort(forecast->starts, forecast->count, sizeof(*forecast->starts), compare_starts);
	snapshot_fini(&run.snapshot);
	for (uint32_t i = 0; i < run.layout_count; i++)
		free(run.layouts[i]);
	free((void *)run.layouts);
}

enum forecast_result forecast_find(const struct forecast *forecast, const struct job_entry *job,
				   uint64_t *start_us)
{
	uint32_t i;

	*start_us = 0;
	if (job->flow->job_class->size.preemptible)
		return FORECAST_PREEMPTIBLE;
	LOWER_BOUND(i, 0, forecast->count, id_cmp(forecast->starts[i].job, job->id) < 0);
	if (i == forecast->count || !id_equal(forecast->starts[i].job, job->id))
		return forecast->rest;
	if (forecast->starts[i].result != FORECAST_PREEMPTING)
		*start_us = 1000 * (uint64_t)forecast->starts[i].start_ms;
	return forecast->starts[i].result;
}
