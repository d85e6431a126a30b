/* Lowers and raises the limits of slot_limits.h. */
#include "sched/director/control/workers/slot_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/model/slot_limit.h"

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

static void remove_owner(struct slot_limit *limit, uint32_t index)
{
	limit->owner_count--;
	memmove(&limit->owners[index], &limit->owners[index + 1],
		(limit->owner_count - index) * sizeof(*limit->owners));
}

/* Moves the owner to the end, if it is listed already. */
static struct limited_owner *add_owner(struct slot_limit *limit, const char *key, uint64_t now_us)
{
	struct limited_owner owner = {0};

	for (uint32_t i = limit->owner_count; i-- > 0;) {
		const bool is_same = strcmp(limit->owners[i].key, key) == 0;

		if (is_same)
			owner = limit->owners[i];
		if (is_same || now_us >= limit->owners[i].stopped_us + WAIT_MAX_US)
			remove_owner(limit, i);
	}
	if (limit->owner_count == LIMITED_OWNERS_MAX)
		remove_owner(limit, 0);
	snprintf(owner.key, sizeof(owner.key), "%s", key);
	owner.stopped_us = now_us;
	limit->owners[limit->owner_count] = owner;
	return &limit->owners[limit->owner_count++];
}

/* One job may be a leak, which says nothing about the owner's other jobs. */
static void note_single_job(struct limited_owner *owner, struct id job)
{
	if (!id_is_none(owner->single_job) && !id_equal(owner->single_job, job))
		owner->limits_all_jobs = true;
	owner->single_job = job;
}

void slot_limits_observe_shortage(struct director *d, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;
	const struct array_state *array = job_index_parent_array(&d->jobs, job_entry_root(entry));
	const uint32_t neighbours = slot_limits_count_neighbours(entry);
	const uint64_t ran_us = d->wall_us - min_u64(entry->assigned_us, d->wall_us);

	if (neighbours == 0)
		return; /* another program has the room, so fewer jobs would not help */
	if (!worker->slot_limit)
		worker->slot_limit = must_calloc(1, sizeof(*worker->slot_limit));
	struct slot_limit *limit = worker->slot_limit;
	const bool has_risen = limit->step > 1;

	if (has_risen && limit->doublings < DOUBLINGS_MAX)
		limit->doublings++;
	limit->slots = neighbours;
	limit->step = 1;
	struct limited_owner *owner =
		add_owner(limit, entry->flow->submitter->owner->key, d->now_us);

	if (!array)
		note_single_job(owner, entry->id);
	for (const struct job_entry *job = worker_jobs_first(worker); job;
	     job = worker_jobs_next(job))
		limit->last_assigned_us = max_u64(limit->last_assigned_us, job->assigned_us);
	limit->wait_us = min_u64(max_u64(2 * ran_us, WAIT_MIN_US), WAIT_MAX_US);
	limit->rise_us = d->now_us + min_u64(limit->wait_us << limit->doublings, WAIT_MAX_US);
	limit->is_for_array = array && array->entry;
	limit->job = limit->is_for_array ? array->entry->id : entry->id;
	fair_queue_reconsider(&d->jobs.fair_queue);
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

static void remove_limit(struct worker_entry *worker)
{
	free(worker->slot_limit);
	worker->slot_limit = NULL;
}

/* A stopped job may need a moment to return to the queue. */
static void release_idle_owners(const struct director *d, struct slot_limit *limit)
{
	for (uint32_t i = limit->owner_count; i-- > 0;)
		if (d->now_us >= limit->owners[i].stopped_us + WAIT_MIN_US &&
		    !has_waiting_job(d, limit->owners[i].key))
			remove_owner(limit, i);
}

static void review(struct director *d, struct worker_entry *worker)
{
	struct slot_limit *limit = worker->slot_limit;
	const uint32_t owner_count = limit->owner_count;
	const bool load_has_changed = !id_is_none(limit->job) && has_ended(d, limit->job);
	const bool rises = load_has_changed || d->now_us >= limit->rise_us;

	release_idle_owners(d, limit);
	if (!rises && limit->owner_count == owner_count)
		return;
	if (rises) {
		limit->slots += limit->step;
		limit->step *= 2;
		limit->rise_us = d->now_us + limit->wait_us;
	}
	if (load_has_changed)
		limit->job = id_none;
	if (limit->owner_count == 0 || limit->slots >= worker->slots ||
	    (load_has_changed && limit->is_for_array))
		remove_limit(worker);
	fair_queue_reconsider(&d->jobs.fair_queue);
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

		if (!worker->slot_limit)
			continue;
		review(d, worker);
		d->slot_limits->check_us = d->now_us + CHECK_INTERVAL_US;
	}
}

static void slot_limits_stop(struct director *d)
{
	d->slot_limits->check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++)
		remove_limit(d->workers.entries[i]);
}

const struct director_module slot_limits_module = {
	.state = MODULE_STATE(slot_limits),
	.stop = slot_limits_stop,
	.turn = slot_limits_turn,
	.deadline_us = slot_limits_deadline_us,
};
