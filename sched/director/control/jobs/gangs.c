/* Starts multi-node jobs, and reserves workers for those that wait. */
#include "sched/director/control/jobs/gangs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/arrays.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/placement/backfill.h"
#include "sched/director/placement/gang_fit.h"

/* The least time before a gang reserves one more worker, in case a job on the others never ends. */
#define EXTRA_WORKER_MIN_US UINT64_C(10000000)

/* --- Reservations --- */

static uint64_t waiting_since_us(const struct job_flow *flow)
{
	return MAX(flow->node.stamp, flow->served_us);
}

static bool is_ahead(const struct job_flow *a, const struct job_flow *b)
{
	if (a->submitter->priority != b->submitter->priority)
		return a->submitter->priority > b->submitter->priority;
	return waiting_since_us(a) < waiting_since_us(b);
}

static struct waiting_gang *find_waiting(struct director *d, const struct job_flow *flow)
{
	for (uint32_t i = 0; i < d->gangs.count; i++)
		if (d->gangs.waiting[i].flow == flow)
			return &d->gangs.waiting[i];
	return NULL;
}

static void release_workers(struct director *d, struct waiting_gang *gang)
{
	for (uint32_t i = 0; gang->has_reservation && i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker->allocations.gang == gang->flow) {
			worker->allocations.gang = NULL;
			worker_entry_room_changed(worker);
		}
	}
	gang->has_reservation = false;
}

static void reserve_worker(struct director *d, struct worker_entry *worker, struct job_flow *flow)
{
	const struct job_flow *holder = worker->allocations.hold.flow;

	if (worker->allocations.gang)
		release_workers(d, find_waiting(d, worker->allocations.gang));
	/* That job could no longer start here, and would keep the gang out. */
	if (holder && holder->submitter->priority <= flow->submitter->priority)
		fair_queue_set_hold(&d->jobs.fair_queue, worker, &(struct worker_hold){0});
	worker->allocations.gang = flow;
}

static bool may_reserve_more(const struct director *d, const struct waiting_gang *gang,
			     const struct worker_entry *worker)
{
	return gang->has_reservation
		       ? !worker->allocations.gang && d->workers.stamp_us >= gang->extra_us
		       : gang->may_reserve;
}

bool gangs_reserve_before(struct director *d, struct worker_entry *worker,
			  const struct job_flow *passing)
{
	struct worker_entry *workers[STEPS_MAX];
	struct waiting_gang *first = NULL;

	for (uint32_t i = 0; i < d->gangs.count; i++) {
		struct waiting_gang *gang = &d->gangs.waiting[i];

		if (gang->flow->job_class != passing->job_class && is_ahead(gang->flow, passing) &&
		    may_reserve_more(d, gang, worker) &&
		    (!first || is_ahead(gang->flow, first->flow)) &&
		    gang_fit(&d->workers, worker, gang->flow) != GANG_NEVER)
			first = gang;
	}
	if (!first)
		return false;
	const uint32_t nodes = first->flow->job_class->size.nodes;
	const uint64_t now_us = d->workers.stamp_us;

	first->may_reserve = false;
	if (first->has_reservation)
		reserve_worker(d, worker, first->flow);
	else if (gang_select(&d->workers, first->flow, true, workers) < nodes)
		return gangs_reserve_before(d, worker, passing); /* for the next gang */
	for (uint32_t i = 0; !first->has_reservation && i < nodes; i++)
		reserve_worker(d, workers[i], first->flow);
	first->has_reservation = true;
	first->extra_us = now_us + MAX(now_us - MIN(now_us, waiting_since_us(first->flow)),
				       EXTRA_WORKER_MIN_US);
	return true;
}

/* --- Waiting --- */

static void start_waiting(struct director *d, struct job_flow *flow)
{
	struct gangs_state *state = &d->gangs;

	fair_queue_block(&d->jobs.fair_queue, flow->job_class,
			 &(struct class_block){.avoidance = gang_avoidance(&d->workers, flow)});
	if (find_waiting(d, flow))
		return;
	GROW(state->waiting, state->capacity, state->count + 1, 4);
	state->waiting[state->count++] = (struct waiting_gang){.flow = flow, .may_reserve = true};
	flow->ref_count++;
}

/* Other submitters of its class have not been tried. */
static void stop_waiting(struct director *d, struct waiting_gang *gang)
{
	struct job_flow *flow = gang->flow;

	release_workers(d, gang);
	*gang = d->gangs.waiting[--d->gangs.count];
	fair_queue_unblock(&d->jobs.fair_queue, flow->job_class);
	fair_queue_unref_flow(&d->jobs.fair_queue, flow);
}

void gangs_stop(struct director *d)
{
	while (d->gangs.count > 0)
		stop_waiting(d, d->gangs.waiting);
	free(d->gangs.waiting);
	d->gangs = (struct gangs_state){0};
}

static bool select_workers(const struct director *d, const struct job_flow *flow,
			   struct worker_entry *workers[STEPS_MAX])
{
	flow->job_class->block.avoidance = gang_avoidance(&d->workers, flow);
	return !worker_group_is_full(flow->job_class->group) &&
	       gang_select(&d->workers, flow, false, workers) == flow->job_class->size.nodes;
}

static bool reservation_suffices(const struct director *d, const struct job_flow *flow)
{
	uint32_t count = 0;

	flow->job_class->block.avoidance = gang_avoidance(&d->workers, flow);
	for (uint32_t i = 0; i < d->workers.count; i++)
		count += d->workers.entries[i]->allocations.gang == flow &&
			 gang_fit(&d->workers, d->workers.entries[i], flow) != GANG_NEVER;
	return count >= flow->job_class->size.nodes;
}

void gangs_turn(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct worker_entry *workers[STEPS_MAX];

	for (uint32_t i = d->gangs.count; i-- > 0;) {
		struct waiting_gang *gang = &d->gangs.waiting[i];

		gang->may_reserve = true;
		(void)fair_queue_update_class(queue, gang->flow);
		if (TAILQ_EMPTY(&gang->flow->jobs) ||
		    !fair_queue_is_within_limits(queue, gang->flow))
			stop_waiting(d, gang);
		else if (gang->has_reservation && !reservation_suffices(d, gang->flow))
			release_workers(d, gang);
	}
	for (uint32_t i = 0; i < d->gangs.count; i++)
		if (select_workers(d, d->gangs.waiting[i].flow, workers))
			fair_queue_unblock(queue, d->gangs.waiting[i].flow->job_class);
}

/* --- Starting --- */

/* Divide the devices of a worker's tasks among them. */
static void place_tasks(const struct worker_entry *worker, const struct job_size *size,
			struct parallel_step *tasks)
{
	struct resource_set named;
	const struct job_size total = job_size_times(size, size->tasks_per_node, &named);
	struct device_masks left =
		allocations_pick_devices(&worker->allocations, &worker->capacity, &total);

	for (uint32_t i = 0; i < size->tasks_per_node; i++) {
		tasks[i] =
			(struct parallel_step){.worker = worker->id, .worker_boot = worker->boot};
		for (uint32_t k = 0; size->named && k < size->named->count; k++) {
			tasks[i].devices.masks[k] =
				device_mask_lowest(left.masks[k], size->named->items[k].count);
			left.masks[k] &= ~tasks[i].devices.masks[k];
		}
	}
}

struct pending_batch *gangs_assign(struct director *d, struct job_entry *entry, struct job *job)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct worker_entry *workers[STEPS_MAX];
	struct parallel_step tasks[STEPS_MAX];
	struct job_flow *flow = entry->flow;
	const struct job_size *size = &flow->job_class->size;

	if (!select_workers(d, flow, workers)) {
		start_waiting(d, flow);
		return NULL;
	}
	for (uint32_t i = 0; i < size->nodes; i++) {
		if (!workers[i]->allocations.gang &&
		    (gangs_reserve_before(d, workers[i], flow) ||
		     backfill_hold_worker(queue, workers[i], flow)))
			return NULL;
		place_tasks(workers[i], size, &tasks[(size_t)i * size->tasks_per_node]);
	}
	if (find_waiting(d, flow))
		stop_waiting(d, find_waiting(d, flow));
	fair_queue_mark_served(queue, flow);
	if (job_is_array(job))
		return arrays_start_element(d, entry, (struct element_place){.tasks = tasks}, job);
	return job_attempts_assign_gang(d, entry, job, tasks);
}
