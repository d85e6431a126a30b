/* The room for results on the workers and in the state, and the arrays that fill it themselves. */
#include "sched/director/control/results/result_quota.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_originals.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/txn.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/result_room.h"
#include "sched/job/records/codec.h"

/* In a state that is nearly full, the records of an owner's needed results may take a quarter of
 * the room that those of other owners leave. Other records leave the history by themselves, or belong
 * to jobs that must be able to run.
 *
 * Enough owners would fill the state that way, and every submission would be refused. So in its last
 * eighth, that quarter is for all owners together, and only those without such records are exempt. */
#define ROOM_PER_OWNER    4u
#define STATE_PER_RESERVE 8u
/* The pause grows with the number of jobs, so that the checks' share of the CPU does not. */
#define PAUSE_US         UINT64_C(1000000)
#define PAUSE_PER_JOB_US UINT64_C(20)
/* Large records could fill the state during one pause, so growth by this fraction of it ends one. */
#define STATE_PER_CHECK 64u
/* How long an array waits for a client that has gone silent. Its results do not expire meanwhile. */
#define GATHERING_SILENCE_US UINT64_C(3600000000)
/* How long a new director gives clients to say again that they gather. */
#define GATHERING_RENEWAL_US UINT64_C(60000000)

#define REMEDY               "`job fetch` or `job delete-results` on those in `witan jobs --results` makes room"

/* Of the results that count on a worker whose whole quota is full. */
struct largest_result {
	struct id worker, job;
	uint64_t bytes;
};

struct result_quota_state {
	struct largest_result *largest; /* sorted by worker */
	uint32_t largest_count, largest_capacity;
	uint64_t next_check_us;
	uint64_t next_check_size; /* of the state */
	bool has_shortage;        /* perhaps */
};

/* --- The workers --- */

static uint32_t hash_owner_of(const struct director *d, struct id id)
{
	const struct job_entry *entry = id_is_none(id) ? NULL : job_index_find(&d->jobs, id);
	struct job job;

	if (!entry || txn_read_job(d, entry, &job) != OK)
		return 0;
	return owner_key_hash(OWNER_OF(d->map, &job).key);
}

static void find_shortages(struct director *d)
{
	bool has_full_owner = d->workers.full_record_count > 0, has_full_worker = false;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		for (uint32_t k = 0; k < FULL_OWNERS_MAX; k++)
			has_full_owner = has_full_owner || worker->full_owners[k] != 0;
		has_full_worker = has_full_worker || worker->results_are_full;
	}
	d->workers.has_full_owner = has_full_owner;
	d->result_quota->has_shortage = has_full_worker || has_full_owner;
}

static void admit_owners_to_full_workers(struct director *d, bool admits)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = 0; i < owners->count; i++)
		owners->entries[i]->may_use_full_workers = admits;
}

void result_quota_set_room(struct director *d, struct worker_entry *worker,
			   const struct result_room *room)
{
	bool has_changed = worker->admits_dependents != room->admits_dependents;
	bool is_full = room->is_full;

	worker->spool_max = room->spool_max;
	worker->exempt_results = room->exempt;
	worker->admits_dependents = room->admits_dependents;
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++) {
		const uint32_t hash = hash_owner_of(d, room->full_owners[i]);

		/* If the job's record is gone, the owner may be anybody. The worker's next check
		 * releases that archive, and it then names another. */
		is_full = is_full || (hash == 0 && !id_is_none(room->full_owners[i]));
		has_changed = has_changed || hash != worker->full_owners[i];
		worker->full_owners[i] = hash;
	}
	has_changed = has_changed || is_full != worker->results_are_full;
	if (is_full && !worker->results_are_full) /* until the next check */
		admit_owners_to_full_workers(d, false);
	worker->results_are_full = is_full;
	if (!has_changed)
		return;
	find_shortages(d);
	d->workers.version++;
}

/* --- The state --- */

/* Sorted by hash. */
struct record_tally {
	struct owner_records *owners;
	uint32_t count, capacity;
	uint64_t bytes;
};

static void add_record(struct record_tally *tally, const struct job_entry *entry)
{
	uint32_t i;

	LOWER_BOUND(i, 0, tally->count, tally->owners[i].owner_hash < entry->owner_hash);
	if (i == tally->count || tally->owners[i].owner_hash != entry->owner_hash) {
		const struct owner_records first = {.owner_hash = entry->owner_hash};

		GROW(tally->owners, tally->capacity, tally->count + 1, 8);
		INSERT_AT(tally->owners, tally->count, i, first);
	}
	tally->owners[i].bytes += entry->record_size;
	tally->bytes += entry->record_size;
}

/* Elements leave the history in order, so a needed one also keeps the confirmed ones behind it. */
static bool is_kept_for_owner(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (file_need(d, entry, FILE_RESULTS).for_owner)
		return true;
	return array && array->entry && file_need(d, array->entry, FILE_RESULTS).for_owner;
}

/* The caller frees `owners`. */
static struct record_tally count_needed_records(const struct director *d)
{
	const struct job_order *order = &d->jobs.order;
	struct record_tally tally = {0};

	for (uint32_t i = 0; i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry && is_kept_for_owner(d, entry))
			add_record(&tally, entry);
	}
	return tally;
}

static bool exceeds_shared_quota(const struct director *d, uint64_t record_bytes)
{
	const uint64_t state_max = d->config.state_max;

	return kv_size(d->map) > state_max - state_max / STATE_PER_RESERVE &&
	       record_bytes >= state_max / ROOM_PER_OWNER;
}

static void keep_full_owners(const struct director *d, struct record_tally *tally)
{
	const uint64_t state_max = d->config.state_max;
	const bool are_all_full = exceeds_shared_quota(d, tally->bytes);
	uint32_t kept = 0;

	for (uint32_t i = 0; i < tally->count; i++) {
		struct owner_records owner = tally->owners[i];
		const uint64_t others_bytes = min_u64(tally->bytes - owner.bytes, state_max);

		owner.bytes_max = (state_max - others_bytes) / ROOM_PER_OWNER;
		if (are_all_full || owner.bytes >= owner.bytes_max)
			tally->owners[kept++] = owner;
	}
	tally->count = kept;
}

static void find_full_records(struct director *d, bool is_state_nearly_full)
{
	struct worker_table *table = &d->workers;
	struct record_tally full = {0};

	if (is_state_nearly_full)
		full = count_needed_records(d);
	keep_full_owners(d, &full);
	bool has_changed = full.count != table->full_record_count;

	for (uint32_t i = 0; i < full.count && !has_changed; i++)
		has_changed = full.owners[i].owner_hash != table->full_records[i].owner_hash;
	free(table->full_records);
	table->full_records = full.owners;
	table->full_record_count = full.count;
	if (has_changed)
		table->version++;
}

/* --- Workers whose whole quota is full --- */

/* The position of the worker's item in `largest`, or where it belongs. */
static uint32_t largest_position(const struct result_quota_state *state, struct id worker)
{
	uint32_t i;

	LOWER_BOUND(i, 0, state->largest_count, id_compare(&state->largest[i].worker, &worker) < 0);
	return i;
}

static void consider_as_largest(struct director *d, const struct job_entry *entry)
{
	struct result_quota_state *state = d->result_quota;
	struct largest_result result = {.worker = entry->worker_id, .job = entry->id};
	const uint32_t i = largest_position(state, result.worker);
	/* Such results may be outside the quota, so any others come first. */
	const bool may_not_count = result_terms_expect_no_fetch(d, entry) || entry->has_copy;
	struct job job;

	if (!may_not_count && txn_read_job(d, entry, &job) == OK)
		result.bytes = job.results.bytes;
	if (i == state->largest_count || !id_equal(state->largest[i].worker, result.worker)) {
		GROW(state->largest, state->largest_capacity, state->largest_count + 1, 8);
		INSERT_AT(state->largest, state->largest_count, i, result);
	} else if (result.bytes > state->largest[i].bytes) {
		state->largest[i] = result;
	}
}

/* A worker also keeps a confirmed archive until the schedulers have its pinned copy. */
static bool may_use_quota(const struct director *d, const struct job_entry *entry)
{
	const struct file_need need = file_need(d, entry, FILE_RESULTS);

	return need.verdict == FILE_NEEDED || need.is_pinned || checkpoints_is_held(d, entry);
}

/* A job with several archives may have some on any worker. */
static void find_results_on_full_workers(struct director *d, struct record_tally *holders)
{
	d->result_quota->largest_count = 0;
	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry || !entry->ended || job_index_as_array(&d->jobs, entry))
			continue;
		const struct worker_entry *worker =
			worker_table_find(&d->workers, entry->worker_id);
		const bool is_full = worker && worker->results_are_full;

		if ((!is_full && results_are_in_last_attempt(entry)) || !may_use_quota(d, entry))
			continue;
		add_record(holders, entry);
		if (is_full)
			consider_as_largest(d, entry);
	}
}

static bool has_owner(const struct record_tally *tally, uint32_t hash)
{
	uint32_t i;

	LOWER_BOUND(i, 0, tally->count, tally->owners[i].owner_hash < hash);
	return i < tally->count && tally->owners[i].owner_hash == hash;
}

/* Results do not expire, so those of absent owners must not stop everybody for good. An owner who has
 * none on the full workers can still start jobs there, and go on by fetching their results. */
static void check_full_workers(struct director *d)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;
	struct record_tally holders = {0};

	if (!d->result_quota->has_shortage)
		return;
	find_results_on_full_workers(d, &holders);
	for (uint32_t i = 0; i < owners->count; i++) {
		struct owner_entry *owner = owners->entries[i];
		const bool admits =
			d->result_quota->largest_count > 0 && !has_owner(&holders, owner->key_hash);

		if (admits != owner->may_use_full_workers)
			d->workers.version++;
		owner->may_use_full_workers = admits;
	}
	free(holders.owners);
}

/* Returns false if it is not known yet. */
static bool read_largest(const struct director *d, const struct worker_entry *worker,
			 struct job *out)
{
	const struct result_quota_state *state = d->result_quota;
	const uint32_t i = largest_position(state, worker->id);

	return i < state->largest_count && id_equal(state->largest[i].worker, worker->id) &&
	       job_record_read(d->map, state->largest[i].job, out);
}

/* --- Waiting --- */

static bool has_shortage(const struct director *d)
{
	return d->result_quota->has_shortage;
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

/* The results may all be other owners'. */
static void describe_full_worker(const struct director *d, const struct worker_entry *worker,
				 char out[REASON_TEXT_MAX])
{
	char name[NAME_MAX_LEN + 1], example[48] = "";
	struct job job;

	if (read_largest(d, worker, &job)) {
		const struct owner owner = OWNER_OF(d->map, &job);

		snprintf(example, sizeof(example), ", such as %.24s,",
			 owner_text(d->map, &owner).s);
	}
	snprintf(out, REASON_TEXT_MAX,
		 "%s on %.26s; their owners%.35s can fetch or delete those in `witan jobs "
		 "--results`, or ask for more spool_max",
		 result_shortage_text(SHORTAGE_WORKER_QUOTA), worker_entry_name(worker, name),
		 example);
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
	else if (shortage == SHORTAGE_WORKER_QUOTA)
		describe_full_worker(d, worker, out);
	else /* neither command frees the input of a job that waits */
		snprintf(out, REASON_TEXT_MAX,
			 "%s on %.36s; " REMEDY ", as does a larger spool_max",
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	return true;
}

/* --- Arrays --- */

static void add_element(const struct director *d, const struct job_entry *entry,
			const struct worker_entry *worker, struct result_usage *usage)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!file_need(d, entry, FILE_RESULTS).for_owner)
		return;
	if (!worker) {
		usage->bytes += entry->record_size;
		return;
	}
	if (txn_read_job(d, entry, &job) != OK || job.results.bytes == 0)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;) {
		if (!id_equal(sources[i].worker, worker->id) ||
		    original_will_be_replaced(d, entry, sources[i].attempt))
			continue;
		usage->bytes += job.results.bytes;
		usage->count++;
	}
}

/* Add what the array's elements keep on `worker`, or with NULL in the state. */
static void add_array(const struct director *d, const struct array_state *array,
		      const struct worker_entry *worker, struct result_usage *usage)
{
	for (uint32_t i = 0; i < RESULTS_ELEMENT_LISTS; i++)
		for (const struct job_entry *entry = job_list_first(results_element_list(array, i));
		     entry; entry = job_list_next(entry))
			add_element(d, entry, worker, usage);
}

/* Whether a client gathers the array, and has yet to confirm what it can of the ended elements. */
static bool awaits_gathering(const struct director *d, const struct array_state *array)
{
	const uint32_t ended = array->progress.succeeded + array->progress.failed +
			       array_state_count_ended_records(array);
	const uint64_t serving_us = d->now_us - d->serving_since_us;
	const bool predates_director = array->started_us + serving_us < d->wall_us;

	if (array->awaited_end == 0)
		return predates_director && serving_us < GATHERING_RENEWAL_US;
	return array->awaited_end <= ended && d->now_us < array->awaited_us + GATHERING_SILENCE_US;
}

/* Of all unfinished arrays that do not await gathering, or only of one owner's. */
static struct result_usage count_unfinished(const struct director *d,
					    const struct owner_entry *owner,
					    const struct worker_entry *worker)
{
	struct result_usage usage = {0};

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];
		const struct job_flow *flow = array && array->entry ? array->entry->flow : NULL;

		if (flow && (!owner || flow->submitter->owner == owner) &&
		    !awaits_gathering(d, array))
			add_array(d, array, worker, &usage);
	}
	return usage;
}

/* Whether downloading the ended jobs would still leave no room for the flow's records. */
static bool is_state_filled_by_arrays(const struct director *d, const struct job_flow *flow)
{
	const struct owner_records *records = result_room_find_full_records(&d->workers, flow);

	if (!records)
		return false;
	return count_unfinished(d, flow->submitter->owner, NULL).bytes >= records->bytes_max ||
	       exceeds_shared_quota(d, count_unfinished(d, NULL, NULL).bytes);
}

/* The least that the arrays count towards the worker's quota: any of their results may be exempt. */
static struct result_usage count_in_quota(const struct director *d, const struct owner_entry *owner,
					  const struct worker_entry *worker)
{
	struct result_usage usage = count_unfinished(d, owner, worker);

	usage.bytes -= min_u64(usage.bytes, worker->exempt_results.bytes);
	usage.count -= (uint32_t)min_u64(usage.count, worker->exempt_results.count);
	return usage;
}

/* Whether downloading the ended jobs would still leave no room for the flow's files on that worker. */
static bool is_filled_by_arrays(const struct director *d, const struct worker_entry *worker,
				const struct job_flow *flow)
{
	if (!worker->results_are_full && !worker->full_owners[0] && !worker->full_owners[1])
		return false;
	if (result_usage_fills_owner(count_in_quota(d, flow->submitter->owner, worker),
				     worker->spool_max))
		return true;
	return worker->results_are_full &&
	       result_usage_fills_total(count_in_quota(d, NULL, worker), worker->spool_max);
}

/* A worker that is out of service may return, and the array then continues there. */
static bool would_wait_forever(const struct director *d, const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	const uint32_t wanted = req.need.size.nodes > 0 ? req.need.size.nodes : 1;
	uint32_t usable = 0;

	if (is_state_filled_by_arrays(d, flow))
		return true;
	for (uint32_t i = 0; i < req.group->member_count && usable < wanted; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const enum placement_reject reject =
			placement_check_attributes(&d->workers, worker, &req);

		if (!worker_entry_is_schedulable(&d->workers, worker) &&
		    !(worker->registered && worker->is_worker &&
		      !worker_entry_is_attached(worker) && worker_entry_is_live(worker)))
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

static bool is_check_due(const struct director *d)
{
	return d->now_us >= d->result_quota->next_check_us ||
	       kv_size(d->map) >= d->result_quota->next_check_size;
}

void result_quota_turn(struct director *d, bool is_state_nearly_full)
{
	if (!(is_state_nearly_full || has_shortage(d)) || !is_check_due(d))
		return;
	d->result_quota->next_check_size = kv_size(d->map) + d->config.state_max / STATE_PER_CHECK;
	d->result_quota->next_check_us = d->now_us + PAUSE_US + d->jobs.count * PAUSE_PER_JOB_US;
	find_full_records(d, is_state_nearly_full);
	find_shortages(d); /* a full worker may have been removed */
	check_full_workers(d);
	for (uint32_t i = 1; i < d->jobs.arrays.capacity && txn_has_capacity(d); i++)
		fail_if_blocked(d, d->jobs.arrays.slots[i]);
}

uint64_t result_quota_deadline_us(const struct director *d)
{
	return has_shortage(d) ? d->result_quota->next_check_us : UINT64_MAX;
}

bool result_quota_may_have_shortage(const struct director *d)
{
	return d->result_quota->has_shortage;
}

static void result_quota_fini(struct director *d)
{
	free(d->result_quota->largest);
}

const struct director_module result_quota_module = {
	.state = MODULE_STATE(result_quota),
	.close = result_quota_fini,
};
