/* Stages, postpones or drops each start, and records the turns. */
#include "sched/director/control/queue/plan_starts.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/queue/gangs.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/choice.h"
#include "sched/shared/job/gang.h"

struct starter {
	struct director *d;
	const struct snapshot *snapshot;
	const struct queue_plan *plan;
	uint64_t eligibility_version; /* for which the plan was made */
	struct pending_batch *batch;  /* of the last start that was staged */
};

static struct worker_entry *worker_of(const struct starter *s, const struct plan_start *start,
				      uint32_t node)
{
	return s->snapshot->workers[s->plan->workers[start->first_worker + node]].entry;
}

/* --- What can happen now --- */

/* A start can outdate the plan: a worker that is paused for an owner gets only one job as a trial. */
static bool can_continue(const struct starter *s)
{
	return txn_has_capacity(s->d) &&
	       s->d->jobs.fair_queue.eligibility_version == s->eligibility_version;
}

static bool has_room(const struct starter *s, const struct plan_start *start)
{
	if (start->job->is_always &&
	    !always_limits_allow(&s->d->jobs, start->job->flow, start->job))
		return false;
	for (uint32_t i = 0; i < start->nodes; i++) {
		const struct worker_entry *worker = worker_of(s, start, i);

		if (worker->gang_wait_us ||
		    (start->job->is_always && worker->always_count >= WORKER_ALWAYS_JOBS_MAX))
			return false;
		/* A start before this one has not happened, and it would get that one's slot. */
		if (start->is_preassigned && worker->used_slots < worker->slots)
			return false;
	}
	return !start->awaits_room;
}

/* An element that is queued as a job of its own has starts of its own. Its array's start needs no
 * room, and would go before those if it were postponed. */
static bool needs_room(const struct starter *s, const struct plan_start *start)
{
	const struct array_state *array = job_index_as_array(&s->d->jobs, start->job);

	return !array || !arrays_queues_elements(s->d, array);
}

/* Whether the start is certain, but has to wait. One that stops no job may wait for ever. */
static bool must_wait(const struct starter *s, const struct plan_start *start)
{
	const struct plan_flow *flow = &s->snapshot->flows[start->flow];

	if (start->was_postponed)
		return true;
	if (!can_continue(s) || start->is_preassigned || flow->size->never_preempts)
		return false;
	return start->awaits_room || (flow->is_array && start->job->pending_submit);
}

/* --- Turns --- */

static void record_turn(const struct starter *s, const struct plan_start *start)
{
	const struct job_flow *flow = s->snapshot->flows[start->flow].flow;
	struct worker_group *group = flow->job_class->group;

	turn_record_start(&flow->submitter->turn, start->stamp, txn_last_stamp(s->d));
	if (start->member == NO_INDEX)
		return;
	if (flow->job_class->size.preemptible) {
		group->next_preemptible_member = start->member + 1;
		return;
	}
	choice_record(group, group->members[start->member].worker);
	group->last_selected_index = start->member;
}

/* The job has its turn as if it started, and the start remembers the place that it had. */
static void take_turn_early(const struct starter *s, struct plan_start *start)
{
	struct array_state *array = job_index_as_array(&s->d->jobs, start->job);
	const uint64_t place_us = start->job->queue_node.stamp, stamp_us = txn_stamp(s->d);

	if (array)
		job_index_requeue_array(&s->d->jobs, array, stamp_us);
	record_turn(s, start);
	start->stamp = place_us;
}

/* --- Staging --- */

/* These return NULL if nothing was staged. */
static struct pending_batch *stage_job(const struct starter *s, const struct plan_start *start,
				       bool takes_room)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_RECORD_MAX);
	struct worker_entry *workers[STEPS_MAX] = {NULL};
	struct job job;

	must_ok(txn_read_job(s->d, start->job, &job)); /* the entry was built from this record */
	if (!takes_room)
		return arrays_start_element(s->d, start->job, (struct element_place){0}, &job);
	for (uint32_t i = 0; i < start->nodes; i++)
		workers[i] = worker_of(s, start, i);
	job_layouts_apply(&job, start->nodes, &command);
	if (job_spec_is_gang(&job.spec))
		return gangs_assign(s->d, start->job, &job, workers);
	if (job_is_array(&job))
		return arrays_start_element(s->d, start->job,
					    (struct element_place){.worker = workers[0]}, &job);
	return job_attempts_assign(s->d, start->job, workers[0], &job);
}

static struct pending_batch *stage_start(const struct starter *s, const struct plan_start *start,
					 bool takes_room)
{
	struct array_state *array = job_index_as_array(&s->d->jobs, start->job);

	if (!array || !start->was_postponed)
		return stage_job(s, start, takes_room);
	/* The element gets the place that its array had then, and the array stays where it is now. */
	const uint64_t served_us = array->served_us;

	job_index_requeue_array(&s->d->jobs, array, start->stamp);
	struct pending_batch *batch = stage_job(s, start, takes_room);

	job_index_requeue_array(&s->d->jobs, array, served_us);
	return batch;
}

/* Returns true if the start is to be postponed. */
static bool try_start(struct starter *s, struct plan_start *start)
{
	const bool takes_room = has_room(s, start);

	if (can_continue(s) && job_index_may_start(&s->d->jobs, start->job) &&
	    (takes_room || !needs_room(s, start))) {
		struct pending_batch *batch = stage_start(s, start, takes_room);

		if (!batch)
			return false;
		s->batch = batch;
		if (!start->was_postponed)
			record_turn(s, start);
		return false;
	}
	if (!must_wait(s, start) || !needs_room(s, start))
		return false;
	if (!start->was_postponed)
		take_turn_early(s, start);
	return true;
}

static void postpone(const struct starter *s, const struct plan_start *start)
{
	if (!start->job->queue_node.linked)
		return;
	const struct postponed_start postponed = {
		.flow = start->job->flow,
		.job = start->job->id,
		.stamp = start->stamp,
		.nodes = start->nodes,
		.awaits_room = start->awaits_room,
		.workers = must_calloc(start->nodes, sizeof(struct id))};

	for (uint32_t i = 0; i < start->nodes; i++)
		postponed.workers[i] = worker_of(s, start, i)->id;
	postponed_starts_add(&s->d->jobs.fair_queue, postponed);
}

void plan_starts_carry_out(struct director *d, const struct snapshot *snapshot,
			   struct queue_plan *plan)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct starter s = {d, snapshot, plan, queue->eligibility_version, NULL};

	/* Staging a job can move it and its parallel steps to other flows. So the old flows need a
	 * reference, and the postponed starts learn theirs only after all staging. */
	for (uint32_t i = 0; i < plan->start_count; i++)
		snapshot->flows[plan->starts[i].flow].flow->ref_count++;
	postponed_starts_clear(queue);
	for (uint32_t i = 0; i < plan->start_count; i++)
		plan->starts[i].was_postponed = try_start(&s, &plan->starts[i]);
	for (uint32_t i = 0; i < plan->start_count; i++)
		if (plan->starts[i].was_postponed)
			postpone(&s, &plan->starts[i]);
	for (uint32_t i = 0; i < plan->start_count; i++) {
		struct job_flow *flow = snapshot->flows[plan->starts[i].flow].flow;

		submitter_update_places(flow->submitter);
		fair_queue_unref_flow(queue, flow);
	}
	if (s.batch)
		group_records_stage_cursors(d, s.batch);
}

/* As a plan of one start, whose snapshot has only that flow and that worker. */
void plan_starts_carry_out_lone(struct director *d, struct lone_start lone)
{
	const struct job_class *job_class = lone.job->flow->job_class;
	struct plan_worker worker = {.entry = job_class->group->members[lone.member].worker};
	struct plan_flow flow = {.flow = lone.job->flow, .size = &job_class->size};
	struct plan_start start = {.job = lone.job,
				   .stamp = lone.job->queue_node.stamp,
				   .nodes = 1,
				   .member = lone.member};
	uint32_t worker_index = 0;
	const struct snapshot snapshot = {.workers = &worker, .flows = &flow};
	struct queue_plan plan = {.starts = &start, .workers = &worker_index, .start_count = 1};

	plan_starts_carry_out(d, &snapshot, &plan);
}
