/* One visit to each job with `always` in every turn. */
#include "sched/director/control/jobs/always_jobs.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/queue/plan_request.h"
#include "sched/director/control/queue/plan_starts.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/kept_room.h"
#include "sched/shared/job/spec/dependency.h"

/* A search for a worker visits them all, and an order to stop may be lost with a connection. */
#define REPEAT_US UINT64_C(100000)

struct always_jobs_state {
	uint64_t
		repeat_us; /* when to return to the entries with `awaits_repeat`; 0 if there is none */
};

struct job_entry *always_jobs_next_named(const struct director *d, const char *owner_key,
					 const char *name, uint32_t *position, struct job *out)
{
	const uint32_t hash = job_name_hash(name);

	while (*position < d->jobs.always.count) {
		struct job_entry *entry = d->jobs.always.entries[(*position)++];

		if (entry->name_hash == hash &&
		    strcmp(entry->flow->submitter->owner->key, owner_key) == 0 &&
		    txn_read_job(d, entry, out) == OK && strcmp(out->spec.name, name) == 0)
			return entry;
	}
	return NULL;
}

bool always_jobs_find_shared_name(const struct director *d, const char *owner_key,
				  const char *other_key, struct job *out)
{
	struct job job;

	for (uint32_t i = 0; i < d->jobs.always.count; i++) {
		const struct job_entry *entry = d->jobs.always.entries[i];
		uint32_t position = 0;

		if (strcmp(entry->flow->submitter->owner->key, owner_key) == 0 &&
		    txn_read_job(d, entry, &job) == OK &&
		    always_jobs_next_named(d, other_key, job.spec.name, &position, out))
			return true;
	}
	return false;
}

/* --- Starting --- */

/* It prefers a worker on which it has not just failed, but does not wait for one. */
static bool find_worker(const struct director *d, const struct job_entry *entry, uint32_t *member)
{
	struct placement_requirements req = placement_flow_requirements(&d->workers, entry->flow);
	struct job job;

	if (entry->has_affinity && txn_read_job(d, entry, &job) == OK)
		req.affinity_key = bytes_str(job.spec.affinity);
	req.avoidance = avoidance_wanted(entry->flow);
	while (!placement_select_member(&d->workers, &req, member)) {
		if (req.avoidance == AVOID_NONE)
			return false;
		req.avoidance--;
	}
	return true;
}

static void start(struct director *d, struct job_entry *entry)
{
	struct lone_start lone = {.job = entry};

	if (failover_may_assign(d) && always_limits_allow(&d->jobs, entry->flow, entry) &&
	    find_worker(d, entry, &lone.member) && kept_room_avoid(&d->jobs, entry, &lone.member))
		plan_starts_carry_out_lone(d, lone);
}

static bool save_room(void *context, struct job_entry *entry, struct id worker)
{
	struct director *d = context;
	struct job job;

	if (!job_entry_is_committed(entry) || !txn_has_capacity(d) ||
	    txn_read_job(d, entry, &job) != OK)
		return false;
	job.always.room = worker;
	(void)txn_stage_job(d, entry, &job);
	return true;
}

void always_jobs_update_rooms(struct director *d)
{
	const struct plan_request request = plan_request_of(d);

	kept_room_update(&request, save_room, d);
}

/* --- Replacing --- */

static void cancel(struct director *d, struct job_entry *entry, const struct job_entry *successor)
{
	char reason[JOB_REASON_MAX];
	struct job job;

	if (entry->ended || entry->state == JOB_CANCELLING || !job_entry_is_committed(entry) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	snprintf(reason, sizeof(reason), "replaced by job %.8s", id_text(successor->id).s);
	steps_cancel_job(d, &job, reason);
	txn_end_attempts_on_commit(txn_stage_job(d, entry, &job), entry);
}

static struct dependency_reader read_predecessors(const struct director *d,
						  const struct job_entry *successor)
{
	struct job job;
	const bool is_read = txn_read_job(d, successor, &job) == OK;

	return dependencies_read(is_read ? job.spec.dependencies : (struct bytes){0});
}

/* NULL at the end. */
static struct job_entry *next_predecessor(const struct director *d,
					  struct dependency_reader *reader)
{
	struct job_dependency dependency;
	struct id id;

	while (dependencies_next(reader, &dependency)) {
		struct job_entry *entry =
			id_parse(dependency.job, &id) == OK ? job_index_find(&d->jobs, id) : NULL;

		if (entry)
			return entry;
	}
	return NULL;
}

static void cancel_predecessors(struct director *d, const struct job_entry *successor)
{
	struct dependency_reader reader = read_predecessors(d, successor);
	struct job_entry *entry;

	while ((entry = next_predecessor(d, &reader)))
		cancel(d, entry, successor);
}

/* --- The turn --- */

static bool must_move(const struct director *d, const struct job_entry *entry)
{
	const struct worker_entry *worker = entry->worker;

	if (!worker || entry->state != JOB_EXECUTING || !worker_entry_is_reconciled(worker))
		return false;
	return worker_entry_awaits_idle(worker) || window_table_covers(&d->window_table, worker);
}

static bool needs_work(const struct director *d, const struct job_entry *entry)
{
	if (entry->state == JOB_QUEUED)
		return job_index_may_start(&d->jobs, entry);
	return job_entry_is_committed(entry) &&
	       (entry->state == JOB_PENDING || must_move(d, entry));
}

static void work_on(struct director *d, struct job_entry *entry)
{
	if (entry->state == JOB_QUEUED)
		start(d, entry);
	else if (entry->state == JOB_PENDING)
		cancel_predecessors(d, entry);
	else
		worker_command_drain(d, entry);
}

/* Backwards, because the last entry takes the place of one that is cancelled. */
static void work_on_all(struct director *d, bool awaits_repeat)
{
	const struct always_list *list = &d->jobs.always;

	for (uint32_t i = list->count; i > 0; i = (uint32_t)min_u64(i - 1, list->count)) {
		struct job_entry *entry = list->entries[i - 1];

		if (entry->awaits_repeat == awaits_repeat && needs_work(d, entry) &&
		    txn_has_capacity(d))
			work_on(d, entry);
	}
}

/* A job that has just become ready goes first, because the free room may be its own. */
static void always_jobs_turn(struct director *d)
{
	const struct always_list *list = &d->jobs.always;
	const bool repeats = d->now_us >= d->always_jobs->repeat_us;
	bool awaits_repeat = false;

	work_on_all(d, false);
	if (repeats)
		work_on_all(d, true);
	for (uint32_t i = 0; i < list->count; i++) {
		list->entries[i]->awaits_repeat = needs_work(d, list->entries[i]);
		awaits_repeat |= list->entries[i]->awaits_repeat;
	}
	if (!awaits_repeat)
		d->always_jobs->repeat_us = 0;
	else if (repeats)
		d->always_jobs->repeat_us = d->now_us + REPEAT_US;
}

static uint64_t always_jobs_deadline_us(const struct director *d)
{
	return d->always_jobs->repeat_us != 0 ? d->always_jobs->repeat_us : UINT64_MAX;
}

const struct director_module always_jobs_module = {
	.state = MODULE_STATE(always_jobs),
	.turn = always_jobs_turn,
	.deadline_us = always_jobs_deadline_us,
};
