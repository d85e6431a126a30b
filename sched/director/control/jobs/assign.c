/* The scheduling loop: takes jobs from the fair queue and assigns them to the workers that
 * placement selects. */
#include "sched/director/control/jobs/assign.h"

#include "core/base/must.h"
#include "sched/api/groups.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/arrays.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/placement/backfill.h"
#include "sched/director/placement/unblock.h"

struct placement_requirements assign_requirements(const struct director *d,
						  const struct job_entry *entry,
						  const struct job_spec *spec)
{
	const struct job_class *job_class = entry->flow->job_class;
	struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, entry->flow);

	requirements.allow_preassign = spec->on_lost == ON_LOST_RESTART && !entry->parent &&
				       job_events_allow_preassign(d, entry);
	requirements.affinity_key = bytes_str(spec->affinity);
	if (!spec->affinity[0])
		requirements.preferred = spec->exec_options.files.inputs.holder;
	if (!requirements.affinity_key.len && job_class->group->record.policy == POLICY_AFFINITY)
		requirements.affinity_key = bytes_str(spec->name);
	return requirements;
}

/* Place one job, or block its class until a worker can take it. Returns NULL if nothing was
 * staged. */
static struct pending_batch *assign_next(struct director *d, struct job_entry *entry,
					 uint32_t *free_workers)
{
	struct job_class *job_class = entry->flow->job_class;
	struct pending_batch *batch;
	struct placement_requirements requirements;
	struct worker_entry *worker;
	struct job job;

	if (fair_queue_update_class(&d->jobs.fair_queue, entry->flow))
		return NULL; /* it is still the first */
	enum err err = txn_read_job(d, entry, &job);

	must(err == OK); /* the entry was built from this record */
	/* An array's own record must be written before any of its elements. */
	if (job_is_array(&job) && entry->pending_submit) {
		batch = txn_stage_job(d, entry, &job);
		admission_accept(d, entry->pending_submit, batch);
		return batch;
	}
	if (job_spec_is_gang(&job.spec)) {
		batch = gangs_assign(d, entry, &job);
		/* Reservations may have changed, unless it only began to wait. */
		d->assign.has_backlog |= batch || !job_class->blocked;
		d->workers.stamp_us = batch ? d->txn.stamp_us : d->workers.stamp_us;
		return batch;
	}
	requirements = assign_requirements(d, entry, &job.spec);
	worker = worker_group_is_full(job_class->group)
			 ? NULL
			 : placement_select(&d->workers, &requirements);
	if (!worker) {
		const struct class_block block = placement_block(&d->workers, &requirements);

		fair_queue_block(&d->jobs.fair_queue, job_class, &block);
		return NULL;
	}
	if (gangs_reserve_before(d, worker, entry->flow) ||
	    backfill_hold_worker(&d->jobs.fair_queue, worker, entry->flow)) {
		d->assign.has_backlog = true; /* the holder may already fit */
		return NULL;
	}
	if (worker->allocations.hold.flow == entry->flow)
		fair_queue_set_hold(&d->jobs.fair_queue, worker, &(struct worker_hold){0});
	fair_queue_mark_served(&d->jobs.fair_queue, entry->flow);
	if (job_is_array(&job))
		batch = arrays_start_element(d, entry, (struct element_place){.worker = worker},
					     &job);
	else
		batch = job_attempts_assign(d, entry, worker, &job);
	if (!batch)
		return NULL;
	placement_record_choice(job_class->group, worker);
	d->workers.stamp_us = d->txn.stamp_us;
	*free_workers -= placement_availability(&d->workers, worker) == AVAILABLE_NONE;
	return batch;
}

void assign_turn(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct pending_batch *batch = NULL, *last = NULL;
	struct queue_node *first;
	uint32_t free_workers, misses_left = FAILED_PLACEMENTS_PER_TURN;

	d->assign.has_backlog = false;
	gangs_turn(d);
	if (queue->count == 0 || !failover_may_assign(d))
		return;
	/* Below the next stamp, and not below any earlier one. */
	d->workers.stamp_us = d->wall_us > d->txn.stamp_us ? d->wall_us - 1 : d->txn.stamp_us;
	const struct unblock_result unblocked = placement_unblock(queue);
	free_workers = unblocked.available_workers;
	while (free_workers > 0 && misses_left > 0 && !worker_group_is_full(d->workers.groups[0]) &&
	       (first = fair_queue_first(queue)) && txn_has_capacity(d)) {
		batch = assign_next(d, (struct job_entry *)first, &free_workers);
		last = batch ? batch : last;
		misses_left -= !batch;
	}
	if (misses_left == 0 || (unblocked.has_more && !fair_queue_first(queue)))
		d->assign.has_backlog = true;
	if (last)
		group_records_stage_cursors(d, last);
}
