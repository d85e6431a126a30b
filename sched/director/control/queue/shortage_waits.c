/* The list of the waits of shortage_waits.h, which is checked every second. */
#include "sched/director/control/queue/shortage_waits.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_timers.h"
#include "sched/director/control/txn.h"

#define CHECK_INTERVAL_US SECOND_US

struct shortage_wait {
	struct id job, worker;
	uint64_t due_us;           /* if the job has another, this wait has ended */
	uint32_t neighbour_count;  /* 0: they are not known */
	uint64_t last_assigned_us; /* of those neighbours */
	uint64_t earliest_us;
};

struct shortage_waits_state {
	struct shortage_wait *items; /* at most one for each scheduled job */
	uint32_t count, capacity;
	bool has_inherited;
	uint64_t check_us;
};

static struct shortage_wait *add_wait(struct director *d, const struct job *job)
{
	struct shortage_waits_state *waits = d->shortage_waits;

	GROW(waits->items, waits->capacity, waits->count + 1, 8);
	waits->items[waits->count] = (struct shortage_wait){
		.job = job->id,
		.due_us = job->due_us,
		.earliest_us = d->now_us + job_shortages_least_delay_us(job->shortages)};
	return &waits->items[waits->count++];
}

static bool is_running(const struct job_entry *entry)
{
	return !entry->has_vacated && !job_entry_is_preassigned(entry);
}

void shortage_waits_observe(struct director *d, const struct job_entry *entry,
			    const struct job *job)
{
	if (!job_waits_for_neighbours(job))
		return;
	struct shortage_wait *wait = add_wait(d, job);

	if (!entry->worker)
		return;
	wait->worker = entry->worker->id;
	for (const struct job_entry *other = worker_jobs_first(entry->worker); other;
	     other = worker_jobs_next(other)) {
		if (other == entry || !is_running(other))
			continue;
		wait->neighbour_count++;
		if (other->assigned_us > wait->last_assigned_us)
			wait->last_assigned_us = other->assigned_us;
	}
}

static void inherit_waits(struct director *d)
{
	const struct timer_heap *timers = &d->jobs.timers;
	struct job job;

	for (uint32_t i = 1; i <= timers->count; i++) {
		const struct job_entry *entry = job_entry_from_timer(timers->nodes[i]);

		if (entry->is_retry && txn_read_job(d, entry, &job) == OK &&
		    job_waits_for_neighbours(&job))
			(void)add_wait(d, &job);
	}
}

static bool has_same_neighbours(const struct director *d, const struct shortage_wait *wait)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, wait->worker);
	uint32_t count = 0;

	if (!worker || wait->neighbour_count == 0)
		return false;
	for (const struct job_entry *job = worker_jobs_first(worker); job;
	     job = worker_jobs_next(job))
		count += is_running(job) && job->assigned_us <= wait->last_assigned_us;
	return count >= wait->neighbour_count;
}

static bool has_idle_worker(const struct worker_table *workers)
{
	for (uint32_t i = 0; i < workers->count; i++)
		if (worker_entry_job_count(workers->entries[i]) == 0 &&
		    worker_entry_has_free_slot(workers, workers->entries[i]))
			return true;
	return false;
}

/* Returns whether the wait goes on. */
static bool review(struct director *d, const struct shortage_wait *wait, bool is_any_worker_idle)
{
	struct job_entry *entry = job_index_find(&d->jobs, wait->job);

	if (entry && entry->pending_token != 0)
		return true;
	if (!entry || entry->state != JOB_SCHEDULED || entry->due_us != wait->due_us)
		return false;
	if (d->now_us < wait->earliest_us || !txn_has_capacity(d))
		return true;
	if (is_any_worker_idle || !has_same_neighbours(d, wait))
		job_timers_release(d, entry);
	return true; /* until the release has committed */
}

static uint64_t shortage_waits_deadline_us(const struct director *d)
{
	return d->shortage_waits->count > 0 ? d->shortage_waits->check_us : UINT64_MAX;
}

static void shortage_waits_turn(struct director *d)
{
	struct shortage_waits_state *waits = d->shortage_waits;

	if (!waits->has_inherited)
		inherit_waits(d);
	waits->has_inherited = true;
	if (d->now_us < shortage_waits_deadline_us(d))
		return;
	const bool is_any_worker_idle = has_idle_worker(&d->workers);

	for (uint32_t i = waits->count; i-- > 0;)
		if (!review(d, &waits->items[i], is_any_worker_idle))
			waits->items[i] = waits->items[--waits->count];
	waits->check_us = d->now_us + CHECK_INTERVAL_US;
}

static void shortage_waits_forget(struct director *d)
{
	free(d->shortage_waits->items);
	*d->shortage_waits = (struct shortage_waits_state){0};
}

const struct director_module shortage_waits_module = {
	.state = MODULE_STATE(shortage_waits),
	.close = shortage_waits_forget,
	.stop = shortage_waits_forget,
	.turn = shortage_waits_turn,
	.deadline_us = shortage_waits_deadline_us,
};
