/* The planning pass, how often it runs, and the order of backfilling. */
#include "sched/director/placement/planner.h"

#include <sys/param.h>

#include "sched/director/placement/gang_fit.h"
#include "sched/director/placement/reservation.h"

#define CANDIDATES_PER_SUBMITTER 16u
#define CANDIDATES_PER_FLOW      6u /* with fair share; otherwise one */
/* This gives passes about a tenth of the time. */
#define WORK_PER_US 5u
/* How far passes may exceed their share. After a reserved job has started, twice as far. */
#define BURST_US UINT64_C(500000)
/* How often a job lets a smaller one be backfilled first. */
#define PASSES_MAX 32u

struct pass {
	struct job_index *index;
	struct fair_queue *queue;
	struct timeline timeline;
	struct victims *victims;
	const struct job_flow *limited[PLAN_DEPTH]; /* claimants that are near a limit */
	uint32_t limited_count;
	uint64_t review_us;
};

static bool can_start(struct pass *pass, const struct placement_requirements *req)
{
	struct worker_entry *workers[STEPS_MAX];
	struct placement_requirements in_slot = *req;

	if (!fair_queue_allows(pass->queue, req->flow, 1))
		return false;
	pass->timeline.work += 2 * (uint64_t)req->group->member_count;
	in_slot.allow_preassign = false;
	return placement_select_all(pass->queue->workers, &in_slot, workers) > 0;
}

static uint32_t count_startable_elements(const struct array_state *array)
{
	const struct job_array *range = &array->range;
	const uint32_t count = array_state_count_remaining(array);

	return range->max_parallel ? MIN(count, range->max_parallel - array->active.count) : count;
}

/* How many of the flow's jobs could start together, given the room. */
static uint32_t count_startable(const struct pass *pass, const struct job_flow *flow)
{
	const struct array_state *array = job_index_as_array(pass->index, job_flow_first(flow));
	const uint32_t waiting =
		flow->job_count - 1 + (array ? count_startable_elements(array) : 1);
	uint32_t count = 1;

	while (count < MIN(waiting, VICTIMS_MAX) && fair_queue_allows(pass->queue, flow, count + 1))
		count++;
	return count;
}

static bool shares_limit(const struct pass *pass, const struct job_flow *a,
			 const struct job_flow *b)
{
	const struct worker_group *group = a->job_class->group;

	return a->submitter->owner == b->submitter->owner ||
	       pass->queue->workers->groups[0]->record.max_active > 0 ||
	       (group == b->job_class->group && group->record.max_active > 0);
}

/* Claims are not added up against a limit, so only one flow that is near it claims in a pass. */
static void preempt_for(struct pass *pass, const struct placement_requirements *req)
{
	const struct job_flow *flow = req->flow;
	const bool counts_worker =
		req->need.alone && owner_has_size_limits(flow->owners, flow->submitter->owner);

	for (uint32_t i = 0; i < pass->limited_count; i++)
		if (shares_limit(pass, pass->limited[i], flow))
			return;
	if (!preemption_claim(&pass->timeline, flow,
			      counts_worker ? 1 : count_startable(pass, flow), pass->victims))
		return;
	if (counts_worker || !fair_queue_allows(pass->queue, flow, VICTIMS_MAX))
		pass->limited[pass->limited_count++] = flow;
}

static void plan_candidate(struct pass *pass, const struct candidate *candidate)
{
	struct fair_queue *queue = pass->queue;
	struct job_flow *flow = candidate->flow;
	struct job_class *job_class = flow->job_class;
	const struct placement_requirements req = placement_flow_requirements(queue->workers, flow);
	const bool is_first = candidate->job == TAILQ_FIRST(&flow->jobs);

	/* Positions fall, so that a class which this plan has not reached is behind all its holds. */
	queue->plan_position--;
	flow->plan_position = MAX(flow->plan_position, queue->plan_position);
	if (flow->state != FLOW_ACTIVE && fair_queue_is_within_limits(queue, flow))
		fair_queue_recheck_limits(queue, flow);
	const bool is_allowed = fair_queue_allows(queue, flow, 1);

	if (is_allowed)
		job_class->plan_position = MAX(job_class->plan_position, queue->plan_position);
	const bool starts = can_start(pass, &req);

	job_class->has_waited |= !starts || job_class->blocked;
	timeline_list_choices(&pass->timeline, &req);
	if (is_first && is_allowed && queue->preemptible_running > 0 &&
	    !job_class->size.preemptible && !pass->timeline.lacks_awaited)
		preempt_for(pass, &req);
	if (starts && (!is_first || !job_class->has_waited))
		return;
	pass->timeline.lacks_awaited &= !starts;
	const uint64_t review_us =
		reservation_make(queue, &pass->timeline, candidate, queue->plan_position);

	pass->review_us = MIN(pass->review_us, review_us);
	if (starts)
		fair_queue_unblock(queue, job_class);
	if (starts && flow->hold_count > 0 && !queue->due_flow)
		queue->due_flow = flow;
}

/* No single worker can tell that a multi-node job fits, so their classes are tried in rotation. */
static void unblock_gangs(struct planner *planner, struct pass *pass)
{
	struct fair_queue *queue = pass->queue;
	const uint64_t work_max = pass->timeline.work + PASS_WORK_MAX;
	uint32_t free_workers = 0;

	for (uint32_t i = 0; i < queue->workers->count; i++)
		free_workers +=
			worker_entry_has_free_slot(queue->workers, queue->workers->entries[i]);
	planner->unchecked_gangs =
		free_workers ? MIN(planner->unchecked_gangs, queue->blocked_gang_count) : 0;
	for (; planner->unchecked_gangs > 0 && pass->timeline.work < work_max;
	     planner->unchecked_gangs--) {
		struct job_class *job_class = TAILQ_FIRST(&queue->blocked_gangs);
		const struct job_flow *flow;

		TAILQ_REMOVE(&queue->blocked_gangs, job_class, gang_link);
		TAILQ_INSERT_TAIL(&queue->blocked_gangs, job_class, gang_link);
		pass->timeline.work += 4;
		if (job_class->size.nodes > free_workers)
			continue;
		LIST_FOREACH (flow, &job_class->active, class_link) {
			const struct placement_requirements req =
				placement_flow_requirements(queue->workers, flow);

			/* A flow that has reached a limit must make way for those in the overflow. */
			if (!fair_queue_is_within_limits(queue, flow) || can_start(pass, &req))
				break;
		}
		if (flow)
			fair_queue_unblock(queue, job_class);
	}
}

static bool may_preempt(const struct fair_queue *queue)
{
	return queue->count > queue->preemptible_count || worker_table_first_pinned(queue->workers);
}

static void run_pass(struct planner *planner, struct pass *pass)
{
	struct fair_queue *queue = pass->queue;
	struct timeline *timeline = &pass->timeline;
	struct candidate candidates[PLAN_DEPTH];
	const uint32_t per_flow = fair_share_is_on(&queue->owners.share) ? CANDIDATES_PER_FLOW : 1;
	const uint32_t count =
		candidates_list(queue, CANDIDATES_PER_SUBMITTER, per_flow, candidates);

	timeline_init(timeline, queue->workers, queue->workers->stamp_us);
	fair_queue_clear_plan(queue);
	queue->plan_position += UINT64_C(2) * PLAN_DEPTH;
	for (uint32_t i = 0; i < queue->owners.count; i++)
		if (queue->owners.entries[i]->queued > 0)
			timeline->highest_rank =
				MAX(timeline->highest_rank, queue->owners.entries[i]->share.rank);
	if (queue->preemptible_running > 0)
		preemption_begin(timeline, pass->victims);
	/* However many jobs run, there is time for a few reservations. */
	const uint64_t work_max =
		timeline->work +
		MAX(PASS_WORK_MAX, UINT64_C(4) * queue->workers->groups[0]->active_jobs);

	for (uint32_t i = 0; i < count && timeline->work < work_max; i++)
		plan_candidate(pass, &candidates[i]);
	const uint64_t claim_end_us =
		may_preempt(queue) ? preemption_keep_claims(timeline) : TIME_UNKNOWN;

	planner->keeps_claims = claim_end_us != TIME_UNKNOWN;
	pass->review_us = MIN(pass->review_us, claim_end_us);
	if (planner->version != queue->version)
		planner->unchecked_gangs = queue->blocked_gang_count;
	unblock_gangs(planner, pass);
	timeline->work += 16 * (uint64_t)(queue->owners.count + count);
	timeline_fini(timeline);
}

static bool needs_plan(const struct fair_queue *queue)
{
	return (queue->large_flows > 0 && queue->waiting_flows > 1) ||
	       queue->blocked_gang_count > 0 ||
	       (queue->preemptible_running > 0 && may_preempt(queue));
}

bool planner_update(struct planner *planner, struct job_index *index, uint64_t now_us,
		    struct victims *victims)
{
	struct fair_queue *queue = &index->fair_queue;
	struct pass pass = {
		.index = index, .queue = queue, .victims = victims, .review_us = TIME_UNKNOWN};

	victims->count = 0;
	if (!needs_plan(queue) && !(planner->keeps_claims && may_preempt(queue))) {
		const bool had_plan = planner->has_plan;

		if (had_plan)
			fair_queue_clear_plan(queue);
		*planner = (struct planner){.charged_us = planner->charged_us,
					    .turn_work = planner->turn_work};
		return had_plan;
	}
	planner->deadline_us = planner->review_us;
	if (planner->version == queue->version && now_us < planner->review_us)
		return false;
	const uint64_t burst_us = queue->has_lost_hold ? 2 * BURST_US : BURST_US;

	if (planner->charged_us > now_us + burst_us) {
		planner->deadline_us = planner->charged_us - burst_us;
		return false;
	}
	run_pass(planner, &pass);
	planner->has_plan = true;
	planner->version = queue->version;
	planner->charged_us = MAX(planner->charged_us, now_us) + pass.timeline.work / WORK_PER_US;
	if (planner->unchecked_gangs > 0)
		planner->review_us = planner->charged_us;
	else if (pass.review_us == TIME_UNKNOWN)
		planner->review_us = UINT64_MAX;
	else
		planner->review_us = now_us + (pass.review_us - pass.timeline.now_us);
	planner->deadline_us = planner->review_us;
	planner->turn_work += pass.timeline.work;
	return true;
}

void planner_preview(struct planner *planner, struct job_index *index)
{
	struct victims none = {0}; /* preemption needs a plan anyway */
	struct pass pass = {.index = index, .queue = &index->fair_queue, .victims = &none};

	if (planner->has_plan || pass.queue->large_flows == 0 || needs_plan(pass.queue))
		return;
	run_pass(planner, &pass);
	planner->has_plan = true;
}

/* --- The order of backfilling --- */

static bool passes_reservation(const struct worker_table *table, const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(table, flow);

	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		if (fit_hold_applies(worker, flow) &&
		    placement_check_attributes(table, worker, &req) == PLACEMENT_OK)
			return true;
	}
	return false;
}

struct job_flow *planner_choose(const struct fair_queue *queue, struct job_flow *first)
{
	struct job_flow *due = queue->due_flow;

	if (due && fair_queue_is_ready(queue, due) &&
	    !submitter_outranks(first->submitter, due->submitter))
		return due;
	if (queue->hold_count == 0 || first->hold_count > 0 || first->passed_count >= PASSES_MAX ||
	    first->job_class->size.duration_us == 0)
		return first;
	struct job_flow *smallest = fair_queue_smallest(queue, first);

	return smallest != first && passes_reservation(queue->workers, first) ? smallest : first;
}
