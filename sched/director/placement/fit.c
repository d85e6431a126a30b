/* Compares job sizes with the room on a worker. */
#include "sched/director/placement/fit.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "sched/director/model/slot_limit.h"

bool fit_is_possible(const struct worker_entry *worker, const struct job_size *size)
{
	if (!job_size_any(size))
		return true;
	const struct room all = room_of(&worker->capacity);
	return room_fits(&all, &worker->capacity, size);
}

struct job_need fit_need_on(const struct worker_entry *worker, const struct job_size *size)
{
	const struct room all = room_of(&worker->capacity);
	struct job_need need = {.size = *size,
				.alone = job_size_runs_alone(size, &worker->capacity)};

	need.size.cpu_percent = MIN(size->cpu_percent, all.cpu_percent);
	need.size.memory = MIN(size->memory, all.memory);
	return need;
}

static enum fit check_free(const struct worker_entry *worker, const struct job_need *need)
{
	if (worker->allocations.exclusive)
		return FIT_EXCLUSIVE;
	if (need->alone && worker->used_slots + worker->always_count > 0)
		return FIT_NOT_IDLE;
	if (need->size.nodes && worker->used_slots + need->size.tasks_per_node > worker->slots)
		return FIT_NO_ROOM;
	return room_fits(&worker->allocations.free, &worker->capacity, &need->size) ? FIT_OK
										    : FIT_NO_ROOM;
}

bool fit_exceeds_limit(const struct worker_entry *worker, const struct job_flow *flow, bool now)
{
	if (!flow || !job_size_runs_alone(&flow->job_class->size, &worker->capacity))
		return false;
	const struct owner_entry *owner = flow->submitter->owner;
	const struct job_size whole = job_size_of_worker(&flow->job_class->size, &worker->capacity);

	return owner_find_excess(flow->owners, owner, now ? &owner->running : NULL, &whole).bound >
	       BOUND_RUNNING;
}

static enum fit check_hold(const struct worker_entry *worker, const struct job_flow *flow)
{
	const bool preemptible = flow->job_class->size.preemptible;
	const struct worker_hold *hold = &worker->holds[preemptible];

	if (id_is_none(hold->job) || hold->level < flow->submitter->level ||
	    (flow->job_count > 0 && id_equal(hold->job, job_flow_first(flow)->id)))
		return FIT_OK;
	return preemptible && hold->level > JOB_PRIORITY_MAX ? FIT_CLAIMED : FIT_HELD;
}

static bool exceeds_slot_limit(const struct worker_entry *worker, const struct job_size *size,
			       const struct job_flow *flow)
{
	const struct slot_limit *limit = worker->slot_limit;
	uint32_t count = slot_limit_needed(limit, flow->submitter->owner->key, size,
					   MAX(size->tasks_per_node, 1));

	if (count == 0)
		return false;
	for (const struct job_entry *job = worker_jobs_first(worker); job;
	     job = worker_jobs_next(job))
		count += !job->has_vacated &&
			 slot_limit_counts(limit, job->flow->submitter->owner->key,
					   &job->flow->job_class->size, job->assigned_us);
	return count > limit->slots;
}

enum fit fit_check(const struct worker_entry *worker, const struct job_need *need,
		   const struct job_flow *flow)
{
	const enum fit fit = check_free(worker, need);

	if (fit != FIT_OK)
		return fit;
	if (worker->slot_limit && flow && exceeds_slot_limit(worker, &need->size, flow))
		return FIT_CROWDED;
	if (need->alone && fit_exceeds_limit(worker, flow, true))
		return FIT_LIMIT;
	if (worker->gang_wait_us)
		return FIT_GANG;
	return flow ? check_hold(worker, flow) : FIT_OK;
}

/* --- Explanations --- */

struct shortage {
	const char *name;
	struct text_short needed, left, total;
};

static struct text_short count_text(uint64_t count)
{
	struct text_short out;

	snprintf(out.s, sizeof(out.s), "%" PRIu64, count);
	return out;
}

static struct shortage shortage_of(const char *name, struct text_short (*format)(uint64_t),
				   int64_t needed, int64_t left, int64_t total)
{
	return (struct shortage){name, format((uint64_t)needed), format((uint64_t)MAX(left, 0)),
				 format((uint64_t)total)};
}

/* The first resource of which `room` has too little. */
static struct shortage find_shortage(const struct worker_entry *worker, const struct room *room,
				     const struct job_size *size)
{
	const struct room all = room_of(&worker->capacity);

	for (uint32_t i = 0; size->named && i < size->named->count; i++) {
		const struct resource *item = &size->named->items[i];
		const int64_t left = room_units(room, &worker->capacity, item->name);

		if (item->count > left)
			return shortage_of(item->name, count_text, item->count, left,
					   room_units(&all, &worker->capacity, item->name));
	}
	if (size->memory && size->memory > room->memory)
		return shortage_of("of memory", resources_memory_text, size->memory, room->memory,
				   all.memory);
	return shortage_of("CPU", resources_cpu_text, size->cpu_percent, room->cpu_percent,
			   all.cpu_percent);
}

struct fit_text fit_too_small_reason(const struct worker_entry *worker, const struct job_size *size)
{
	const struct room all = room_of(&worker->capacity);
	const struct shortage lack = find_shortage(worker, &all, size);
	struct fit_text out;

	snprintf(out.s, sizeof(out.s), "needs %s %s, has %s", lack.needed.s, lack.name,
		 lack.total.s);
	return out;
}

struct fit_text fit_held_reason(struct id holder)
{
	struct fit_text out;

	snprintf(out.s, sizeof(out.s), "keeping room for job %.8s", id_text(holder).s);
	return out;
}

struct fit_text fit_reason(const struct worker_entry *worker, const struct job_size *size,
			   enum fit fit)
{
	struct fit_text out = {""};

	if (fit == FIT_NO_ROOM && worker->used_slots + size->tasks_per_node > worker->slots &&
	    size->nodes) {
		snprintf(out.s, sizeof(out.s), "needs %u slots, %u of %u used",
			 size->tasks_per_node, worker->used_slots, worker->slots);
	} else if (fit == FIT_NO_ROOM) {
		const struct shortage lack = find_shortage(worker, &worker->allocations.free, size);

		snprintf(out.s, sizeof(out.s), "needs %s %s, %s of %s free", lack.needed.s,
			 lack.name, lack.left.s, lack.total.s);
	} else if (fit == FIT_EXCLUSIVE) {
		snprintf(out.s, sizeof(out.s), "%s job runs there alone",
			 LIST_FIRST(&worker->allocations.list)->size->exclusive ? "an exclusive"
										: "an oversized");
	} else if (fit == FIT_NOT_IDLE && size->exclusive) {
		snprintf(out.s, sizeof(out.s), "the job is exclusive, and others run there");
	} else if (fit == FIT_NOT_IDLE) {
		snprintf(out.s, sizeof(out.s), "%.80s; waits to run there alone",
			 fit_too_small_reason(worker, size).s);
	} else if (fit == FIT_CROWDED) {
		snprintf(out.s, sizeof(out.s),
			 "after a shortage of memory or disk, such jobs get only %u of %u slots",
			 worker->slot_limit->slots, worker->slots);
	} else if (fit == FIT_GANG) {
		snprintf(out.s, sizeof(out.s), "a multi-node job is ending there");
	} else if (fit == FIT_CLAIMED) {
		snprintf(out.s, sizeof(out.s), "making room for a job that is not preemptible");
	} else if (fit == FIT_LIMIT) {
		snprintf(
			out.s, sizeof(out.s),
			"the job would count as the whole worker, which is over its owner's limit");
	} else if (fit == FIT_HELD) {
		out = fit_held_reason(worker->holds[size->preemptible].job);
	}
	return out;
}
