/* Chooses the waiting job that a worker is held for. */
#include "sched/director/placement/backfill.h"

#include <sys/param.h>

#include "sched/director/placement/placement.h"

/* Waiting flows examined per submitter and assignment. Later ones move up as those start. */
#define HOLD_CANDIDATES_MAX 16u
/* The least time before a job holds one more worker, in case the first runs a job that never ends. */
#define NEXT_HOLD_MIN_US UINT64_C(10000000)
/* A held worker is partly idle, so beyond this share only the first waiting job gets one. */
#define WORKERS_PER_HOLD 8u
/* With fair share, a flow holds one more worker for each such lead of the passing job's owner. A
 * smaller value gives more exact shares, and leaves more idle. */
#define RANK_GAP_PER_HOLD 0.025

/* Jobs that were assigned later have passed the flow's first job. */
static uint64_t waiting_since_us(const struct job_flow *flow)
{
	return MAX(flow->node.stamp, flow->served_us);
}

/* Whether the job would fit if the jobs assigned after `from_us` had not been. */
static bool fits_without_newer(const struct worker_entry *worker, const struct job_need *need,
			       uint64_t from_us)
{
	struct room room = room_of(&worker->capacity);
	const struct allocation *allocation;

	for (const struct job_entry *entry = worker_jobs_first(worker); need->alone && entry;
	     entry = worker_jobs_next(entry))
		if (entry->submitted_us <= from_us)
			return false;
	LIST_FOREACH (allocation, &worker->allocations.list, link)
		if (allocation->assigned_us <= from_us)
			room_subtract(&room, &worker->capacity, allocation->size);
	return room_fits(&room, &worker->capacity, &need->size);
}

static uint64_t timeout_us(const struct allocation *allocation)
{
	return allocation->size->duration_us
		       ? allocation->assigned_us + allocation->size->duration_us
		       : UINT64_MAX;
}

/* The first timeout after which the job fits, or 0. */
static uint64_t find_ready_us(const struct worker_entry *worker, const struct job_size *size)
{
	const struct allocation *ending, *other;
	uint64_t ready_us = UINT64_MAX;

	LIST_FOREACH (ending, &worker->allocations.list, link) {
		if (timeout_us(ending) >= ready_us)
			continue;
		struct room room = room_of(&worker->capacity);
		LIST_FOREACH (other, &worker->allocations.list, link)
			if (timeout_us(other) > timeout_us(ending))
				room_subtract(&room, &worker->capacity, other->size);
		if (room_fits(&room, &worker->capacity, size))
			ready_us = timeout_us(ending);
	}
	return ready_us == UINT64_MAX ? 0 : ready_us;
}

static uint64_t hold_from_us(const struct job_flow *flow, const struct job_flow *passing)
{
	return submitter_outranks(flow->submitter, passing->submitter) ? 0 : waiting_since_us(flow);
}

/* Under fair share, owners of small jobs would otherwise take all the room that large jobs leave. */
static bool is_owed_another(const struct job_flow *flow, const struct job_flow *passing)
{
	const double own = flow->submitter->owner->share.rank;
	const double other = passing->submitter->owner->share.rank;

	return other > own * (1 + flow->hold_count * RANK_GAP_PER_HOLD) &&
	       flow->job_count > flow->hold_count;
}

/* The fewer jobs have to end, the less stays idle meanwhile. */
static bool is_quick_to_empty(const struct worker_table *table, const struct worker_entry *worker)
{
	return worker->used_slots * table->count <= table->groups[0]->active_jobs;
}

static bool may_hold_another(const struct fair_queue *queue, const struct worker_entry *worker,
			     const struct job_flow *flow, const struct job_flow *passing)
{
	return flow->hold_count == 0 || queue->workers->stamp_us >= flow->next_hold_us ||
	       (is_quick_to_empty(queue->workers, worker) && is_owed_another(flow, passing));
}

static bool could_hold(const struct flow_summary *summary, const void *context)
{
	const struct worker_entry *worker = context;

	return (summary->hold_mask & worker->wait_bit) != 0;
}

/* The submitter's first flow that `passing` must not delay on this worker, or NULL. */
static struct job_flow *find_candidate(const struct fair_queue *queue,
				       const struct submitter *submitter,
				       const struct worker_entry *worker,
				       const struct job_flow *passing)
{
	const bool few_holds = (queue->hold_count + 1) * WORKERS_PER_HOLD <= queue->workers->count;
	struct flow_node *node = NULL;

	for (uint32_t i = 0; i < HOLD_CANDIDATES_MAX; i++) {
		node = flow_tree_next(&submitter->blocked, node, could_hold, worker);
		if (!node || (submitter == passing->submitter && node->stamp > passing->node.stamp))
			break;
		struct job_flow *flow = (struct job_flow *)node;
		const struct placement_requirements req = placement_blocked_requirements(flow);
		if ((!few_holds || may_hold_another(queue, worker, flow, passing)) &&
		    !worker_group_is_full(req.group) && fair_queue_is_within_limits(queue, flow) &&
		    fits_without_newer(worker, &req.need, hold_from_us(flow, passing)) &&
		    placement_is_eligible(placement_check(queue->workers, worker, &req)))
			return flow;
	}
	return NULL;
}

static bool is_ahead(const struct job_flow *a, const struct job_flow *b)
{
	if (submitter_outranks(b->submitter, a->submitter))
		return false;
	return submitter_outranks(a->submitter, b->submitter) ||
	       waiting_since_us(a) < waiting_since_us(b);
}

bool backfill_hold_worker(struct fair_queue *queue, struct worker_entry *worker,
			  const struct job_flow *passing)
{
	const struct job_flow *holder = worker->allocations.hold.flow;
	const uint64_t now_us = queue->workers->stamp_us;
	const struct submitter *submitter;
	struct job_flow *best = NULL;

	LIST_FOREACH (submitter, &queue->blocked, blocked_link) {
		if (submitter_outranks(passing->submitter, submitter) ||
		    (holder && !submitter_outranks(submitter, holder->submitter)))
			continue;
		struct job_flow *flow = find_candidate(queue, submitter, worker, passing);
		if (flow && (!best || is_ahead(flow, best)))
			best = flow;
	}
	if (!best || !may_hold_another(queue, worker, best, passing))
		return false;
	const uint64_t waited_us = now_us - MIN(now_us, waiting_since_us(best));
	const struct worker_hold hold = {
		.flow = best,
		.from_us = hold_from_us(best, passing),
		.to_us = now_us,
		.ready_us = find_ready_us(worker, &best->job_class->block.need.size)};
	best->next_hold_us = now_us + MAX(waited_us, NEXT_HOLD_MIN_US);
	fair_queue_set_hold(queue, worker, &hold);
	return true;
}
