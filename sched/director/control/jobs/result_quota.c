/* The room for results on the workers and in the state, and the arrays that fill it themselves. */
#include "sched/director/control/jobs/result_quota.h"

#include <inttypes.h>
#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/result_room.h"

/* The records of promised results may take this part of a state that is nearly full. The others
 * leave the history by themselves, or belong to jobs that must be able to run. */
#define STATE_PER_RESULT_RECORDS 4u
/* The pause grows with the number of jobs, so that the checks' share of the CPU does not. */
#define PAUSE_US         UINT64_C(1000000)
#define PAUSE_PER_JOB_US UINT64_C(20)

#define REMEDY           "`witan job fetch` or `witan job delete-results` on earlier jobs makes room"

/* --- The workers --- */

static uint32_t hash_owner_of(const struct director *d, struct id id)
{
	const struct job_entry *entry = id_is_none(id) ? NULL : job_index_find(&d->jobs, id);
	struct job job;

	if (!entry || txn_read_job(d, entry, &job) != OK)
		return 0;
	return result_room_hash_owner(OWNER_OF(d->map, &job).key);
}

static void find_full_workers(struct director *d)
{
	bool has_full_owner = false, has_full_worker = false;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		for (uint32_t k = 0; k < FULL_OWNERS_MAX; k++)
			has_full_owner = has_full_owner || worker->full_owners[k] != 0;
		has_full_worker = has_full_worker || worker->results_are_full;
	}
	d->workers.has_full_owner = has_full_owner;
	d->result_quota.has_full_worker = has_full_worker || has_full_owner;
}

void result_quota_set_room(struct director *d, struct worker_entry *worker,
			   const struct result_room *room)
{
	bool has_changed = worker->results_are_full != room->is_full ||
			   worker->admits_dependents != room->admits_dependents;

	worker->spool_max = room->spool_max;
	worker->results_are_full = room->is_full;
	worker->admits_dependents = room->admits_dependents;
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++) {
		const uint32_t hash = hash_owner_of(d, room->full_owners[i]);

		has_changed = has_changed || hash != worker->full_owners[i];
		worker->full_owners[i] = hash;
	}
	if (!has_changed)
		return;
	find_full_workers(d);
	d->workers.version++;
}

/* --- The state --- */

static uint64_t records_max(const struct director *d)
{
	return d->config.state_max / STATE_PER_RESULT_RECORDS;
}

static uint64_t count_promised_records(const struct director *d)
{
	const struct job_order *order = &d->jobs.order;
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry && results_await_owner(d, entry))
			bytes += entry->record_size;
	}
	return bytes;
}

/* --- Waiting --- */

static bool has_shortage(const struct director *d)
{
	return d->result_quota.has_full_worker || d->workers.result_records_are_full;
}

/* A worker that has no room for the flow, if too few others are in service. Otherwise NULL. */
static const struct worker_entry *find_blocking_worker(const struct director *d,
						       const struct job_flow *flow)
{
	if (!(flow->job_class->required_capabilities & NEEDS_RESULT_ROOM) || !has_shortage(d))
		return NULL;
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	const uint32_t wanted = req.need.size.nodes > 0 ? req.need.size.nodes : 1;
	const struct worker_entry *full = NULL;
	uint32_t usable = 0;

	worker_group_refresh(&d->workers, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const enum placement_reject reject =
			placement_check_attributes(&d->workers, worker, &req);

		if (!worker_entry_is_schedulable(&d->workers, worker))
			continue;
		usable += reject == PLACEMENT_OK;
		if (reject == PLACEMENT_NO_RESULT_ROOM)
			full = worker;
	}
	return usable < wanted ? full : NULL;
}

bool result_quota_wait_reason(const struct director *d, const struct job_flow *flow,
			      char out[REASON_TEXT_MAX])
{
	const struct worker_entry *worker = find_blocking_worker(d, flow);
	char name[NAME_MAX_LEN + 1];

	if (!worker)
		return false;
	const enum result_shortage shortage = result_room_check(&d->workers, worker, flow);

	if (shortage == SHORTAGE_RECORDS)
		snprintf(out, REASON_TEXT_MAX, "%s; " REMEDY, result_shortage_text(shortage));
	else /* neither command frees the input of a job that waits */
		snprintf(out, REASON_TEXT_MAX,
			 "%s on %.40s; " REMEDY ", as does a larger spool_max",
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	return true;
}

/* --- Arrays --- */

static void add_element(const struct director *d, const struct job_entry *entry,
			const struct worker_entry *worker, struct result_usage *usage)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!results_await_owner(d, entry))
		return;
	if (!worker) {
		usage->bytes += entry->record_size;
		return;
	}
	if (txn_read_job(d, entry, &job) != OK || job.results.bytes == 0)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;) {
		if (!id_equal(sources[i].worker, worker->id) ||
		    result_copies_will_replace(d, entry, sources[i].attempt))
			continue;
		usage->bytes += job.results.bytes;
		usage->count++;
	}
}

/* Add what the array's elements keep on `worker`, or with NULL in the state. */
static void add_array(const struct director *d, const struct array_state *array,
		      const struct worker_entry *worker, struct result_usage *usage)
{
	const struct job_list *const lists[] = {&array->ended[ELEMENT_SUCCEEDED],
						&array->ended[ELEMENT_FAILED], &array->to_retry};

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		for (const struct job_entry *entry = job_list_first(lists[i]); entry;
		     entry = job_list_next(entry))
			add_element(d, entry, worker, usage);
}

/* Of all unfinished arrays, or only of one owner's. */
static struct result_usage count_unfinished(const struct director *d,
					    const struct owner_entry *owner,
					    const struct worker_entry *worker)
{
	struct result_usage usage = {0};

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];
		const struct job_flow *flow = array && array->entry ? array->entry->flow : NULL;

		if (flow && (!owner || flow->submitter->owner == owner))
			add_array(d, array, worker, &usage);
	}
	return usage;
}

/* Whether a download of every ended job would still leave no room there. */
static bool is_filled_by_arrays(const struct director *d, const struct worker_entry *worker,
				const struct job_flow *flow)
{
	if (d->workers.result_records_are_full &&
	    count_unfinished(d, NULL, NULL).bytes >= records_max(d))
		return true;
	if (!worker->results_are_full && !worker->full_owners[0] && !worker->full_owners[1])
		return false;
	return result_usage_fills_owner(count_unfinished(d, flow->submitter->owner, worker),
					worker->spool_max) ||
	       result_usage_fills_total(count_unfinished(d, NULL, worker), worker->spool_max);
}

/* A worker that is out of service may return, and the array then continues there. */
static bool would_wait_forever(const struct director *d, const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	const uint32_t wanted = req.need.size.nodes > 0 ? req.need.size.nodes : 1;
	uint32_t usable = 0;

	for (uint32_t i = 0; i < req.group->member_count && usable < wanted; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const enum placement_reject reject =
			placement_check_attributes(&d->workers, worker, &req);

		if (!worker_entry_is_schedulable(&d->workers, worker) &&
		    !(worker->registered && worker->is_worker && !worker->attached &&
		      worker_entry_is_live(worker)))
			continue;
		usable += reject == PLACEMENT_OK || (reject == PLACEMENT_NO_RESULT_ROOM &&
						     !is_filled_by_arrays(d, worker, flow));
	}
	return usable < wanted;
}

static bool is_idle(const struct array_state *array)
{
	return array && array->entry && array->entry->state == JOB_QUEUED &&
	       job_entry_is_committed(array->entry) && array->active.count == 0 &&
	       array->pending_writes == 0 && array_state_can_start(array);
}

static bool holds_results(const struct director *d, const struct array_state *array)
{
	struct result_usage records = {0};

	add_array(d, array, NULL, &records);
	return records.bytes > 0;
}

static void fail_if_blocked(struct director *d, const struct array_state *array)
{
	char reason[JOB_REASON_MAX];
	struct job job;

	if (!is_idle(array) || !find_blocking_worker(d, array->entry->flow) ||
	    !holds_results(d, array) || !would_wait_forever(d, array->entry->flow) ||
	    txn_read_job(d, array->entry, &job) != OK)
		return;
	snprintf(reason, sizeof(reason),
		 "its results fill the quota, which kept %" PRIu32
		 " from starting; fetch or delete them, then `witan job retry`",
		 array_state_count_remaining(array));
	job_fail(&job, reason, txn_stamp(d));
	(void)txn_stage_job(d, array->entry, &job);
}

/* --- Turns --- */

void result_quota_turn(struct director *d, bool is_state_nearly_full)
{
	if (d->now_us < d->result_quota.next_check_us || !(is_state_nearly_full || has_shortage(d)))
		return;
	const bool is_full = is_state_nearly_full && count_promised_records(d) >= records_max(d);

	d->result_quota.next_check_us = d->now_us + PAUSE_US + d->jobs.count * PAUSE_PER_JOB_US;
	if (is_full != d->workers.result_records_are_full) {
		d->workers.result_records_are_full = is_full;
		d->workers.version++;
	}
	find_full_workers(d); /* one may have been removed */
	for (uint32_t i = 1; i < d->jobs.arrays.capacity && txn_has_capacity(d); i++)
		fail_if_blocked(d, d->jobs.arrays.slots[i]);
}

uint64_t result_quota_deadline_us(const struct director *d)
{
	return has_shortage(d) ? d->result_quota.next_check_us : UINT64_MAX;
}
