/* Lowers and raises the limits of slot_limits.h. */
#include "sched/director/control/workers/slot_limits.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"

#define WAIT_MIN_US       (10 * SECOND_US)
#define WAIT_MAX_US       (3600 * SECOND_US)
#define DOUBLINGS_MAX     9u
#define CHECK_INTERVAL_US SECOND_US

struct slot_limits_state {
	uint64_t check_us; /* 0 if no worker has a limit */
};

uint32_t slot_limits_count_neighbours(const struct job_entry *entry)
{
	uint32_t count = 0;

	for (const struct job_entry *other = worker_jobs_first(entry->worker); other;
	     other = worker_jobs_next(other))
		count += other != entry && !other->has_vacated && !job_entry_is_preassigned(other);
	return count;
}

void slot_limits_observe_shortage(struct director *d, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;
	const struct array_state *array = job_index_parent_array(&d->jobs, job_entry_root(entry));
	struct slot_limit limit = worker->slot_limit;
	const uint32_t neighbours = slot_limits_count_neighbours(entry);
	const uint64_t ran_us = d->wall_us - min_u64(entry->assigned_us, d->wall_us);
	const bool has_risen = limit.step > 1;

	if (neighbours == 0)
		return; /* another program has the room, so fewer jobs would not help */
	if (has_risen && limit.doublings < DOUBLINGS_MAX)
		limit.doublings++;
	limit.slots = neighbours;
	limit.step = 1;
	limit.lowered_us = d->now_us;
	snprintf(limit.owner, sizeof(limit.owner), "%s", entry->flow->submitter->owner->key);
	limit.wait_us = min_u64(max_u64(2 * ran_us, WAIT_MIN_US), WAIT_MAX_US);
	limit.rise_us = d->now_us + min_u64(limit.wait_us << limit.doublings, WAIT_MAX_US);
	limit.is_for_array = array && array->entry;
	limit.job = limit.is_for_array ? array->entry->id : entry->id;
	worker_entry_set_slot_limit(worker, limit);
	if (d->slot_limits->check_us == 0)
		d->slot_limits->check_us = d->now_us + CHECK_INTERVAL_US;
}

static bool has_ended(const struct director *d, struct id job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	return !entry || entry->ended;
}

static bool has_waiting_job(const struct director *d, const char *owner_key)
{
	const struct owner_entry *owner = owner_table_find(&d->jobs.fair_queue.owners, owner_key);
	const struct submitter *submitter;

	if (!owner)
		return false;
	LIST_FOREACH (submitter, &owner->submitters, owner_link) {
		if (!TAILQ_EMPTY(&submitter->waiting_flows))
			return true;
	}
	return false;
}

static void review(const struct director *d, struct worker_entry *worker)
{
	struct slot_limit limit = worker->slot_limit;
	const bool load_has_changed = !id_is_none(limit.job) && has_ended(d, limit.job);

	/* The stopped job may need a moment to return to the queue. */
	if (d->now_us >= limit.lowered_us + WAIT_MIN_US && !has_waiting_job(d, limit.owner)) {
		worker_entry_set_slot_limit(worker, (struct slot_limit){0});
		return;
	}
	if (!load_has_changed && d->now_us < limit.rise_us)
		return;
	limit.slots += limit.step;
	limit.step *= 2;
	limit.rise_us = d->now_us + limit.wait_us;
	if (load_has_changed)
		limit.job = id_none;
	if (limit.slots >= worker->offered_slots || (load_has_changed && limit.is_for_array))
		limit = (struct slot_limit){0};
	worker_entry_set_slot_limit(worker, limit);
}

static uint64_t slot_limits_deadline_us(const struct director *d)
{
	return d->slot_limits->check_us ? d->slot_limits->check_us : UINT64_MAX;
}

static void slot_limits_turn(struct director *d)
{
	if (d->now_us < slot_limits_deadline_us(d))
		return;
	d->slot_limits->check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker->slot_limit.slots == 0)
			continue;
		review(d, worker);
		d->slot_limits->check_us = d->now_us + CHECK_INTERVAL_US;
	}
}

static void slot_limits_stop(struct director *d)
{
	d->slot_limits->check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++)
		worker_entry_set_slot_limit(d->workers.entries[i], (struct slot_limit){0});
}

const struct director_module slot_limits_module = {
	.state = MODULE_STATE(slot_limits),
	.stop = slot_limits_stop,
	.turn = slot_limits_turn,
	.deadline_us = slot_limits_deadline_us,
};
