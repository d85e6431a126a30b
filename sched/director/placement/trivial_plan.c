/* Rules out waiting jobs by class, and finds the one start that needs no reservations. */
#include "sched/director/placement/trivial_plan.h"

#include "sched/director/model/constraint.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/kept_room.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/worker_set.h"

/* With more classes than this, the caches of a real plan make it the cheaper one. */
#define CLASSES_MAX 256u

struct search {
	struct fair_queue *queue;
	uint64_t *with_room; /* owned; see has_slot_beside() */
	/* Once a job is assumed to have started: the job, its worker, and the room that is left there. */
	const struct job_entry *started;
	const struct worker_entry *worker;
	struct room left;
	uint64_t work;
};

static bool needs_real_plan(const struct job_index *index)
{
	const struct fair_queue *queue = &index->fair_queue;

	return queue->workers->windows || queue->preemptible_running > 0 ||
	       queue->postponed.count > 0 || kept_room_exists(index) ||
	       always_limits_has_kept_place(index);
}

/* NULL if several of the class's jobs wait, or an array. */
static struct job_entry *only_job_of(const struct job_class *job_class)
{
	const struct job_flow *flow = LIST_FIRST(&job_class->placeable_flows);

	if (flow->job_count > 1 || LIST_NEXT(flow, class_link) || !id_is_none(flow->array))
		return NULL;
	return job_flow_first(flow);
}

/* --- The room that is free --- */

/* For a job that is neither pinned nor an admin's exec, after so many other starts there. */
static bool has_slot_beside(const struct worker_entry *worker, uint32_t starts)
{
	if (!(worker->planned.state & WORKER_READY) || worker->allocations.exclusive)
		return false;
	return worker->planned.state & WORKER_PREASSIGNS ||
	       worker->used_slots + starts < worker->slots;
}

/* The caller owns the set. */
static uint64_t *find_workers_with_room(const struct worker_table *table)
{
	uint64_t *workers = worker_set_new(table->count);

	for (uint32_t i = 0; i < table->count; i++)
		worker_set_put(workers, i, has_slot_beside(table->entries[i], 0));
	return workers;
}

static bool any_has_room(const struct search *s, const uint64_t *workers)
{
	const uint32_t count = s->queue->workers->count;

	return worker_set_next(workers, s->with_room, 0, count) < count;
}

static void assume_start(struct search *s, struct lone_start start)
{
	const struct job_class *job_class = start.job->flow->job_class;
	const struct worker_table *table = s->queue->workers;
	const struct worker_entry *worker = job_class->group->members[start.member].worker;

	s->started = start.job;
	s->worker = worker;
	s->left = worker->allocations.free;
	room_subtract(&s->left, &worker->capacity, &job_class->size);
	/* Its table_index is only that of the last snapshot. */
	worker_set_put(s->with_room, worker_table_upper_bound(table, worker->id) - 1,
		       has_slot_beside(worker, 1));
}

/* --- The jobs that might start --- */

static bool can_be_ruled_out(const struct job_class *job_class)
{
	if (job_class->size.preemptible || job_class->size.is_admin_exec)
		return false;
	return eligibility_is_bounded_by_selector(job_class);
}

static bool class_may_fit(struct search *s, const struct job_class *job_class)
{
	const struct worker_table *table = s->queue->workers;

	if (s->started && only_job_of(job_class) == s->started)
		return false;
	if (!can_be_ruled_out(job_class))
		return true;
	WORKER_SET_FOREACH(i, job_class->selector->eligible.bits, s->with_room, table->count)
	{
		const struct worker_entry *worker = table->entries[i];
		const struct room *left =
			worker == s->worker ? &s->left : &worker->allocations.free;

		s->work++;
		if (room_fits(left, &worker->capacity, &job_class->node_size))
			return true;
	}
	return false;
}

static bool any_job_may_fit(struct search *s)
{
	const struct job_class *job_class;
	uint32_t visited = 0;

	LIST_FOREACH (job_class, &s->queue->placeable_classes, placeable_link)
		if (++visited > CLASSES_MAX || class_may_fit(s, job_class))
			return true;
	return false;
}

/* The job that no reservation can be in the way of, wherever it is in the order, or NULL. */
static struct job_entry *find_uncontested_job(const struct search *s)
{
	const struct job_class *job_class;
	struct job_entry *job = NULL;
	uint32_t visited = 0;

	LIST_FOREACH (job_class, &s->queue->placeable_classes, placeable_link) {
		if (++visited > CLASSES_MAX)
			return NULL;
		if (can_be_ruled_out(job_class) &&
		    !any_has_room(s, job_class->selector->eligible.bits))
			continue;
		if (job || !only_job_of(job_class))
			return NULL;
		job = only_job_of(job_class);
	}
	return job && !job_flow_has_limits(s->queue->workers, job->flow) ? job : NULL;
}

static struct job_entry *find_candidate(struct search *s)
{
	struct job_entry *uncontested = find_uncontested_job(s);

	if (uncontested)
		return uncontested;
	const struct job_flow *first = submitter_heap_first_flow(s->queue, &s->work);

	return first ? job_flow_first(first) : NULL;
}

/* --- The start --- */

static bool is_one_ordinary_task(const struct job_class *job_class)
{
	const struct job_size *size = &job_class->size;

	if (size->nodes > 0 || size->layouts.processes > 0)
		return false;
	return !size->preemptible && !size->is_admin_exec && id_is_none(job_class->pinned_worker);
}

static bool is_within_limits(const struct worker_table *table, const struct job_flow *flow)
{
	const struct owner_entry *owner = flow->submitter->owner;
	const struct limit_excess excess =
		owner_find_excess(flow->owners, owner, &owner->running, &flow->job_class->size);

	return excess.bound == BOUND_NONE && !job_flow_full_group(table, flow);
}

/* Returns false if the job needs a plan. Its submitter decides how long its constraints take to
 * evaluate, so that is left to a plan, which has a budget for it and caches the result. */
static bool find_requirements(const struct worker_table *table, const struct job_flow *flow,
			      struct placement_requirements *out)
{
	const struct job_class *job_class = flow->job_class;
	const uint64_t *matching = NULL;

	if (eligibility_is_bounded_by_selector(job_class))
		matching = job_class->selector->eligible.bits;
	if (!matching && constraints_any(job_class->constraints))
		return false;
	*out = placement_flow_requirements_among(table, flow, matching);
	return !out->need.alone;
}

/* For a job that no reservation is in the way of. Returns false if it needs a plan. */
static bool find_start(const struct plan_request *request, struct job_entry *job,
		       struct lone_start *out)
{
	const struct job_index *index = request->index;
	struct placement_requirements req;
	struct job_hints hints;

	if (!job || !is_one_ordinary_task(job->flow->job_class) ||
	    !is_within_limits(index->workers, job->flow) || !job_index_may_start(index, job))
		return false;
	if (!find_requirements(index->workers, job->flow, &req))
		return false;
	request->read_hints(request->context, job, &hints);
	req.affinity_key = bytes_str(hints.affinity);
	req.preferred = hints.preferred;
	req.passes_holds = true; /* those of an earlier plan */
	out->job = job;
	return placement_select_member(index->workers, &req, &out->member);
}

struct trivial_plan trivial_plan_find(const struct plan_request *request)
{
	struct fair_queue *queue = &request->index->fair_queue;
	struct trivial_plan plan = {.kind = TRIVIAL_PLAN_UNKNOWN};

	/* For a multi-node job, even a plan without starts keeps idle workers from leaving. */
	if (needs_real_plan(request->index) || queue->waiting_gang_count > 0 ||
	    queue->marks_version != fair_queue_workers_version(queue))
		return plan;
	struct search s = {.queue = queue, .with_room = find_workers_with_room(queue->workers)};

	if (!any_job_may_fit(&s)) {
		plan.kind = TRIVIAL_PLAN_EMPTY;
	} else if (find_start(request, find_candidate(&s), &plan.start)) {
		assume_start(&s, plan.start);
		if (!any_job_may_fit(&s))
			plan.kind = TRIVIAL_PLAN_ONE_START;
	}
	free(s.with_room);
	plan.work = s.work;
	return plan;
}

struct trivial_plan trivial_plan_find_for_one(const struct plan_request *request)
{
	const struct fair_queue *queue = &request->index->fair_queue;
	const struct job_class *job_class = LIST_FIRST(&queue->placeable_classes);
	struct trivial_plan plan = {.kind = TRIVIAL_PLAN_UNKNOWN};

	must(queue->count == 1);
	if (job_class && !needs_real_plan(request->index) &&
	    find_start(request, only_job_of(job_class), &plan.start))
		plan.kind = TRIVIAL_PLAN_ONE_START;
	return plan;
}
