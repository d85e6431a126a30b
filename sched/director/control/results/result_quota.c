/* The room for results on the workers and in the state, and the arrays that fill it themselves. */
#include "sched/director/control/results/result_quota.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_usage.h"
#include "sched/director/control/results/unread_output.h"
#include "sched/director/control/txn.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/result_room.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/launch.h"

/* In a state that is nearly full, the records of an owner's needed results may take a quarter of
 * the room that those of other owners leave. Other records leave the history by themselves, or belong
 * to jobs that must be able to run.
 *
 * Enough owners would fill the state that way, and every submission would be refused. So in its last
 * eighth, that quarter is for all owners together, and only those without such records go on. */
#define ROOM_PER_OWNER    4u
#define STATE_PER_RESERVE 8u
/* The records of elements with unread output may take this much of the state, in equal shares. */
#define OUTPUT_RECORDS_PERCENT 40u
/* The pause grows with the number of jobs, so that the checks' share of the CPU does not. */
#define PAUSE_US         UINT64_C(1000000)
#define PAUSE_PER_JOB_US UINT64_C(20)
/* The pause after a change that may have made room. */
#define SHORT_PAUSE_PER_JOB_US UINT64_C(5)
/* Large records could fill the state during one pause, so growth by this fraction of it ends one. */
#define STATE_PER_CHECK 64u
/* How long an array waits for a client that has gone silent. Its results do not expire meanwhile. */
#define GATHERING_SILENCE_US UINT64_C(3600000000)
/* How long a new director gives clients to say again that they gather. */
#define GATHERING_RENEWAL_US UINT64_C(60000000)

#define REMEDY               "`job fetch` or `job delete-results` on those in `witan jobs --results` makes room"
#define OUTPUT_REMEDY        "`job fetch --results DIR` or `job delete-results` on ended arrays makes room"
#define CHECKPOINT_REMEDY                                                                          \
	"failed jobs keep checkpoints there; `witan job archive` on those in `witan jobs "         \
	"--results` makes room"

struct result_quota_state {
	/* As of the last check, plus the reports since. It may be too high. */
	struct result_usage usage;
	/* As of the last check. Those for records have no worker. */
	struct full_quotas nearly_full;
	bool is_outdated;          /* a job with files has changed since */
	bool lacks_output_records; /* some array's flow does */
	uint64_t checked_us, next_array_check_us;
	uint64_t next_check_size; /* of the state */
};

static bool has_shortage(const struct director *d)
{
	return d->workers.full_quotas.count > 0 || d->workers.full_record_count > 0 ||
	       d->result_quota->lacks_output_records;
}

/* --- The workers --- */

/* The caller frees `items`. */
static struct full_quotas list_full_quotas(const struct director *d,
					   const struct result_usage *usage)
{
	struct full_quotas full = {0};

	for (uint32_t i = 0; i < d->workers.count; i++)
		result_usage_list_full(usage, d->workers.entries[i], &full);
	return full;
}

static bool full_quotas_equal(const struct full_quotas *a, const struct full_quotas *b)
{
	if (a->count != b->count)
		return false;
	for (uint32_t i = 0; i < a->count; i++) {
		const struct full_quota *x = &a->items[i], *y = &b->items[i];

		if (!id_equal(x->worker, y->worker) || x->owner_hash != y->owner_hash ||
		    x->shortage != y->shortage || x->admits_dependents != y->admits_dependents ||
		    x->is_output_full != y->is_output_full ||
		    x->blocks_packing != y->blocks_packing)
			return false;
	}
	return true;
}

static void find_full_quotas(struct director *d)
{
	const struct full_quotas full = list_full_quotas(d, &d->result_quota->usage);

	if (!full_quotas_equal(&full, &d->workers.full_quotas))
		d->workers.version++;
	free(d->workers.full_quotas.items);
	d->workers.full_quotas = full;
}

static bool has_full_quota(const struct director *d, struct id worker)
{
	for (uint32_t i = 0; i < d->workers.full_quotas.count; i++)
		if (id_equal(d->workers.full_quotas.items[i].worker, worker))
			return true;
	return false;
}

/* Visits the other workers only if this one has or had a full quota. */
static void review_worker(struct director *d, const struct worker_entry *worker)
{
	struct full_quotas full = {0};

	result_usage_list_full(&d->result_quota->usage, worker, &full);
	if (full.count > 0 || has_full_quota(d, worker->id))
		find_full_quotas(d);
	free(full.items);
}

static void count_usage(struct director *d)
{
	struct result_quota_state *state = d->result_quota;
	const struct job_order *order = &d->jobs.order;

	result_usage_fini(&state->usage);
	for (uint32_t i = 0; i < order->count; i++)
		if (order->slots[i].entry)
			result_usage_add_job(&state->usage, d, order->slots[i].entry);
	state->is_outdated = false;
	find_full_quotas(d);
}

void result_quota_set_room(struct director *d, struct worker_entry *worker,
			   const struct result_room *room)
{
	worker->spool.max_bytes = room->spool_max;
	worker->spool.free_bytes = room->free_bytes;
	worker->spool.admits_all_results = quota_verdict_admits_all(&room->verdict);
	review_worker(d, worker);
}

void result_quota_add_report(struct director *d, const struct job *job, struct id worker_id,
			     const struct attempt_report *report)
{
	if (report->results_bytes == 0)
		return;
	const struct worker_entry *worker = worker_table_find(&d->workers, worker_id);
	const uint32_t owner_hash = owner_key_hash(OWNER_OF(d->map, job).key);

	result_usage_add(&d->result_quota->usage, worker_id, owner_hash, USAGE_UNFETCHED,
			 report->results_bytes);
	if (launch_is_packing_job(&job->spec))
		result_usage_mark_packed(&d->result_quota->usage, worker_id, owner_hash, false);
	d->result_quota->is_outdated = true;
	if (worker)
		review_worker(d, worker);
}

/* Placement caches its answers, which these change only during a shortage. */
static void set_output_needs(struct director *d, struct job_flow *flow, bool needs_room,
			     bool lacks_records)
{
	if (flow->lacks_output_records != lacks_records ||
	    (flow->needs_output_room != needs_room && has_shortage(d)))
		d->workers.version++;
	flow->needs_output_room = needs_room;
	flow->lacks_output_records = lacks_records;
}

void result_quota_add_output(struct director *d, const struct job *element, struct id worker_id,
			     uint64_t bytes)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, worker_id);
	const struct job_entry *array = job_index_find(&d->jobs, element->array_id);

	result_usage_add(&d->result_quota->usage, worker_id,
			 owner_key_hash(OWNER_OF(d->map, element).key), USAGE_OUTPUT, bytes);
	d->result_quota->is_outdated = true;
	if (array && array->flow)
		set_output_needs(d, array->flow, true, array->flow->lacks_output_records);
	if (worker)
		review_worker(d, worker);
}

void result_quota_job_changed(struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (entry->unread_kib > 0 || (array && array->last_output_us > 0))
		d->result_quota->is_outdated = true;
	if (entry->results_kib > 0 || entry->results_fate != RESULTS_ABSENT || entry->has_inputs ||
	    entry->had_checkpoint_holder || entry->has_unpacked)
		d->result_quota->is_outdated = true;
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

/* The caller frees `owners`. */
static struct record_tally count_needed_records(const struct director *d, enum file_kind kind)
{
	const struct job_order *order = &d->jobs.order;
	struct record_tally tally = {0};

	for (uint32_t i = 0; i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry && file_need(d, entry, kind).for_owner)
			add_record(&tally, entry);
	}
	return tally;
}

static bool exceeds_shared_quota(const struct director *d, uint64_t state_max,
				 uint64_t record_bytes)
{
	return kv_size(d->map) > state_max - state_max / STATE_PER_RESERVE &&
	       record_bytes >= state_max / ROOM_PER_OWNER;
}

static void keep_full_owners(const struct director *d, uint64_t state_max,
			     struct record_tally *tally)
{
	const bool are_all_full = exceeds_shared_quota(d, state_max, tally->bytes);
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
		full = count_needed_records(d, FILE_RESULTS);
	keep_full_owners(d, d->config.state_max, &full);
	bool has_changed = full.count != table->full_record_count;

	for (uint32_t i = 0; i < full.count && !has_changed; i++)
		has_changed = full.owners[i].owner_hash != table->full_records[i].owner_hash;
	free(table->full_records);
	table->full_records = full.owners;
	table->full_record_count = full.count;
	if (has_changed)
		table->version++;
}

static bool fills_output_records(uint64_t state_max, const struct record_tally *tally,
				 uint32_t owner_hash)
{
	const uint64_t bytes_max = state_max / 100 * OUTPUT_RECORDS_PERCENT;

	for (uint32_t i = 0; i < tally->count && tally->bytes >= bytes_max; i++)
		if (tally->owners[i].owner_hash == owner_hash)
			return tally->owners[i].bytes >= bytes_max / tally->count;
	return false;
}

static void find_output_needs(struct director *d)
{
	struct record_tally records = {0};
	bool is_counted = false, any_lacks_records = false;

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (!array || !array->entry || !array->entry->flow)
			continue;
		const bool needs_room = unread_output_may_grow(d, array);

		if (needs_room && !is_counted) {
			records = count_needed_records(d, FILE_UNREAD_OUTPUT);
			is_counted = true;
		}
		const bool lacks_records =
			needs_room &&
			fills_output_records(d->config.state_max, &records, array->owner_hash);

		set_output_needs(d, array->entry->flow, needs_room, lacks_records);
		any_lacks_records = any_lacks_records || lacks_records;
	}
	d->result_quota->lacks_output_records = any_lacks_records;
	free(records.owners);
}

/* --- Warnings --- */

static void add_record_warning(struct full_quotas *list, uint32_t owner_hash,
			       enum result_shortage shortage)
{
	GROW(list->items, list->capacity, list->count + 1, 8);
	list->items[list->count++] =
		(struct full_quota){.owner_hash = owner_hash, .shortage = shortage};
}

/* These are the quotas that would be full in a smaller state. */
static void list_nearly_full_records(const struct director *d, struct full_quotas *out)
{
	const uint64_t state_max = d->config.state_max / 100 * QUOTA_WARNING_PERCENT;
	struct record_tally results = {0}, output = {0};

	if (retention_is_nearly_full(kv_size(d->map), state_max))
		results = count_needed_records(d, FILE_RESULTS);
	keep_full_owners(d, state_max, &results);
	for (uint32_t i = 0; i < results.count; i++)
		add_record_warning(out, results.owners[i].owner_hash, SHORTAGE_RECORDS);
	if (kv_size(d->map) >= state_max / 100 * OUTPUT_RECORDS_PERCENT)
		output = count_needed_records(d, FILE_UNREAD_OUTPUT);
	for (uint32_t i = 0; i < output.count; i++)
		if (fills_output_records(state_max, &output, output.owners[i].owner_hash))
			add_record_warning(out, output.owners[i].owner_hash,
					   SHORTAGE_OUTPUT_RECORDS);
	free(results.owners);
	free(output.owners);
}

static void find_nearly_full(struct director *d)
{
	struct result_quota_state *state = d->result_quota;

	state->nearly_full.count = 0;
	if (state->usage.count == 0)
		return;
	for (uint32_t i = 0; i < d->workers.count; i++)
		result_usage_list_nearly_full(&state->usage, d->workers.entries[i],
					      &state->nearly_full);
	list_nearly_full_records(d, &state->nearly_full);
}

/* Returns false if the owner has no job any more. */
static bool find_owner_name(const struct director *d, uint32_t owner_hash, struct owner_text *out)
{
	struct job job;

	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry || entry->owner_hash != owner_hash || txn_read_job(d, entry, &job) != OK)
			continue;
		const struct owner owner = OWNER_OF(d->map, &job);

		*out = owner_text(d->map, &owner);
		return true;
	}
	return false;
}

static bool is_listed(const struct problem_list *list, const char *owner)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (list->items[i].kind == PROBLEM_RESULTS_FULL &&
		    strcmp(list->items[i].subject, owner) == 0)
			return true;
	return false;
}

/* Otherwise it only makes packing jobs wait for a drain. */
static bool has_reached_limit(const struct full_quota *quota)
{
	return quota->shortage != SHORTAGE_NONE || quota->is_output_full;
}

static bool is_first_of_owner(const struct full_quotas *quotas, uint32_t index)
{
	for (uint32_t i = 0; i < index; i++)
		if (quotas->items[i].owner_hash == quotas->items[index].owner_hash &&
		    has_reached_limit(&quotas->items[i]))
			return false;
	return true;
}

void result_quota_list_problems(const struct director *d, struct problem_list *list)
{
	const struct full_quotas *quotas = &d->result_quota->nearly_full;

	for (uint32_t i = 0; i < quotas->count; i++) {
		const struct full_quota *quota = &quotas->items[i];
		const struct worker_entry *worker = worker_table_find(&d->workers, quota->worker);
		const bool is_output = quota->shortage == SHORTAGE_NONE ||
				       quota->shortage == SHORTAGE_OUTPUT_RECORDS;
		char place[NAME_MAX_LEN + 1] = "the cluster state";
		struct owner_text owner;

		if (!has_reached_limit(quota) || !is_first_of_owner(quotas, i) ||
		    !find_owner_name(d, quota->owner_hash, &owner) || is_listed(list, owner.s))
			continue;
		if (worker)
			worker_entry_name(worker, place);
		problem_add(list, PROBLEM_RESULTS_FULL, owner.s,
			    "the owner's quota for %s %s %s is at least %u%% full, and new jobs "
			    "wait once it is full; %s",
			    is_output ? "arrays' unread output" : "results", worker ? "on" : "in",
			    place, QUOTA_WARNING_PERCENT, is_output ? OUTPUT_REMEDY : REMEDY);
	}
}

/* --- Waiting --- */

/* A worker that has no room for the flow, if too few others are in service. Otherwise NULL. */
static const struct worker_entry *find_blocking_worker(const struct director *d,
						       const struct job_flow *flow)
{
	if (!result_room_is_needed(flow) || !has_shortage(d))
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

/* Whether a client gathers the array, and has yet to take or confirm what it can of the ended elements. */
static bool awaits_gathering(const struct director *d, const struct array_state *array)
{
	const uint32_t ended = array->progress.succeeded + array->progress.failed +
			       array_state_count_ended_records(array);
	const uint64_t serving_us = d->now_us - d->serving_since_us;
	const bool predates_director = array->started_us + serving_us < d->wall_us;

	if (array->output_reader == OUTPUT_READER_SILENT)
		return true;
	if (array->awaited_end == 0)
		return predates_director && serving_us < GATHERING_RENEWAL_US;
	return array->awaited_end <= ended && d->now_us < array->awaited_us + GATHERING_SILENCE_US;
}

static bool holds_results(const struct director *d, const struct array_state *array)
{
	for (uint32_t i = 0; i < RESULTS_ELEMENT_LISTS; i++)
		for (const struct job_entry *entry = job_list_first(results_element_list(array, i));
		     entry; entry = job_list_next(entry))
			if (file_need(d, entry, FILE_RESULTS).for_owner)
				return true;
	return false;
}

/* Whether the flow is that of an array whose own client could make room. */
static bool awaits_own_client(const struct director *d, const struct job_flow *flow)
{
	const struct job_entry *entry = job_index_find(&d->jobs, flow->array);
	const struct array_state *array = entry ? job_index_as_array(&d->jobs, entry) : NULL;

	if (!array || array->awaited_end == 0 || !awaits_gathering(d, array))
		return false;
	return flow->needs_output_room || holds_results(d, array);
}

bool result_quota_wait_reason(const struct director *d, const struct job_flow *flow,
			      char out[REASON_TEXT_MAX])
{
	const struct worker_entry *worker = find_blocking_worker(d, flow);
	char name[NAME_MAX_LEN + 1];

	if (!worker)
		return false;
	const enum result_shortage shortage = result_room_check(&d->workers, worker, flow);

	if (shortage == SHORTAGE_PACKING_PAUSE)
		return false; /* it ends by itself */
	if (shortage == SHORTAGE_PACKED_RESULTS)
		snprintf(out, REASON_TEXT_MAX,
			 "%s on %.36s; fetch or delete those, which `witan jobs --results` lists",
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	else if (awaits_own_client(d, flow))
		snprintf(out, REASON_TEXT_MAX,
			 "%s; if the command that follows the array is stopped or gone, `witan job "
			 "fetch %.8s --results DIR` makes room",
			 result_shortage_text(shortage), id_text(flow->array).s);
	else if (shortage == SHORTAGE_RECORDS)
		snprintf(out, REASON_TEXT_MAX, "%s; " REMEDY, result_shortage_text(shortage));
	else if (shortage == SHORTAGE_OUTPUT_RECORDS)
		snprintf(out, REASON_TEXT_MAX, "%s; " OUTPUT_REMEDY,
			 result_shortage_text(shortage));
	else if (shortage == SHORTAGE_OUTPUT)
		snprintf(out, REASON_TEXT_MAX, "%s on %.36s; " OUTPUT_REMEDY,
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	else if (result_room_find_full_quota(&d->workers.full_quotas, worker->id, flow)
			 ->is_mostly_checkpoints)
		snprintf(out, REASON_TEXT_MAX, "%s on %.36s; " CHECKPOINT_REMEDY,
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	else /* neither command frees the input of a job that waits */
		snprintf(out, REASON_TEXT_MAX,
			 "%s on %.36s; " REMEDY ", as does a larger spool_max",
			 result_shortage_text(shortage), worker_entry_name(worker, name));
	return true;
}

/* --- Arrays --- */

/* What the elements of unfinished arrays keep for their owners. */
struct array_usage {
	struct record_tally records, output_records;
	struct full_quotas full; /* those that their results alone would fill */
};

static void add_array(const struct director *d, const struct array_state *array,
		      struct array_usage *usage, struct result_usage *results)
{
	for (uint32_t i = 0; i < RESULTS_ELEMENT_LISTS; i++) {
		for (const struct job_entry *entry = job_list_first(results_element_list(array, i));
		     entry; entry = job_list_next(entry)) {
			const bool has_results = file_need(d, entry, FILE_RESULTS).for_owner;
			const bool has_output = file_need(d, entry, FILE_UNREAD_OUTPUT).for_owner;

			if (has_results)
				add_record(&usage->records, entry);
			if (has_output)
				add_record(&usage->output_records, entry);
			if (has_results || has_output)
				result_usage_add_job(results, d, entry);
		}
	}
}

/* Leaves out those that await gathering. */
static struct array_usage count_unfinished(const struct director *d)
{
	struct array_usage usage = {0};
	struct result_usage results = {0};

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (array && array->entry && array->entry->flow && !awaits_gathering(d, array))
			add_array(d, array, &usage, &results);
	}
	usage.full = list_full_quotas(d, &results);
	result_usage_fini(&results);
	return usage;
}

/* Whether downloading the ended jobs would still leave no room for the flow's records. */
static bool is_state_filled_by_arrays(const struct director *d, const struct record_tally *arrays,
				      const struct job_flow *flow)
{
	const struct owner_records *full = result_room_find_full_records(&d->workers, flow);

	if (!full)
		return false;
	for (uint32_t i = 0; i < arrays->count; i++)
		if (arrays->owners[i].owner_hash == full->owner_hash &&
		    arrays->owners[i].bytes >= full->bytes_max)
			return true;
	return exceeds_shared_quota(d, d->config.state_max, arrays->bytes);
}

/* A worker that is out of service may return, and the array then continues there. */
static bool would_wait_forever(const struct director *d, const struct array_usage *arrays,
			       const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	const uint32_t wanted = req.need.size.nodes > 0 ? req.need.size.nodes : 1;
	uint32_t usable = 0;

	if (flow->lacks_output_records)
		return fills_output_records(d->config.state_max, &arrays->output_records,
					    flow->submitter->owner->key_hash);
	if ((flow->job_class->required_capabilities & NEEDS_RESULT_ROOM) &&
	    is_state_filled_by_arrays(d, &arrays->records, flow))
		return true;
	for (uint32_t i = 0; i < req.group->member_count && usable < wanted; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const enum placement_reject reject =
			placement_check_attributes(&d->workers, worker, &req);

		if (!worker_entry_is_schedulable(&d->workers, worker) &&
		    !(worker->registered && worker->is_worker &&
		      !worker_entry_is_attached(worker) && worker_entry_is_live(worker)))
			continue;
		const bool is_filled_by_arrays =
			result_room_check_quotas(&arrays->full, worker->id, flow) != SHORTAGE_NONE;

		usable += reject == PLACEMENT_OK ||
			  (reject == PLACEMENT_NO_RESULT_ROOM && !is_filled_by_arrays);
	}
	return usable < wanted;
}

static bool is_idle(const struct array_state *array)
{
	return array && array->entry && array->entry->state == JOB_QUEUED &&
	       job_entry_is_committed(array->entry) && array->active.count == 0 &&
	       array->pending_writes == 0 && array_state_can_start(array);
}

static void fail_array(struct director *d, const struct array_state *array,
		       enum result_shortage shortage)
{
	char reason[JOB_REASON_MAX];
	struct job job;

	if (txn_read_job(d, array->entry, &job) != OK)
		return;
	if (shortage == SHORTAGE_OUTPUT || shortage == SHORTAGE_OUTPUT_RECORDS)
		snprintf(reason, sizeof(reason),
			 "its unread output fills the quota, which kept %" PRIu32
			 " from starting; `witan job fetch --results DIR`, then `witan job retry`",
			 array_state_count_remaining(array));
	else
		snprintf(reason, sizeof(reason),
			 "its results fill the quota, which kept %" PRIu32
			 " from starting; fetch or delete them, then `witan job retry`",
			 array_state_count_remaining(array));
	job_fail(&job, reason, txn_stamp(d));
	(void)txn_stage_job(d, array->entry, &job);
}

static void fail_blocked_arrays(struct director *d)
{
	struct array_usage usage = {0};
	bool is_counted = false;

	for (uint32_t i = 1; i < d->jobs.arrays.capacity && txn_has_capacity(d); i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (!is_idle(array))
			continue;
		const struct job_flow *flow = array->entry->flow;
		const struct worker_entry *worker = find_blocking_worker(d, flow);

		if (!worker || !(flow->needs_output_room || holds_results(d, array)))
			continue;
		if (!is_counted)
			usage = count_unfinished(d);
		is_counted = true;
		if (!would_wait_forever(d, &usage, flow))
			continue;
		fail_array(d, array, result_room_check(&d->workers, worker, flow));
		break; /* its owner can fetch it now, which may leave room for the others */
	}
	free(usage.records.owners);
	free(usage.output_records.owners);
	free(usage.full.items);
}

/* --- Turns --- */

/* A term may end without any change to a job. */
static bool needs_check(const struct director *d)
{
	return has_shortage(d) || d->result_quota->is_outdated ||
	       d->result_quota->nearly_full.count > 0;
}

static uint64_t next_check_us(const struct director *d)
{
	const struct result_quota_state *state = d->result_quota;

	if (state->is_outdated && d->workers.full_quotas.count > 0)
		return state->checked_us + d->jobs.count * SHORT_PAUSE_PER_JOB_US;
	return state->checked_us + PAUSE_US + d->jobs.count * PAUSE_PER_JOB_US;
}

void result_quota_turn(struct director *d, bool is_state_nearly_full)
{
	struct result_quota_state *state = d->result_quota;

	if (!is_state_nearly_full && !needs_check(d))
		return;
	if (d->now_us < next_check_us(d) && kv_size(d->map) < state->next_check_size)
		return;
	state->next_check_size = kv_size(d->map) + d->config.state_max / STATE_PER_CHECK;
	state->checked_us = d->now_us;
	find_full_records(d, is_state_nearly_full);
	count_usage(d);
	find_output_needs(d);
	find_nearly_full(d);
	if (has_shortage(d) && d->now_us >= state->next_array_check_us) {
		state->next_array_check_us = d->now_us + PAUSE_US;
		fail_blocked_arrays(d);
	}
}

uint64_t result_quota_deadline_us(const struct director *d)
{
	return needs_check(d) ? next_check_us(d) : UINT64_MAX;
}

bool result_quota_may_have_shortage(const struct director *d)
{
	return has_shortage(d);
}

static void result_quota_start(struct director *d)
{
	count_usage(d);
	find_output_needs(d);
	find_nearly_full(d);
}

static void result_quota_fini(struct director *d)
{
	result_usage_fini(&d->result_quota->usage);
	free(d->result_quota->nearly_full.items);
}

const struct director_module result_quota_module = {
	.state = MODULE_STATE(result_quota),
	.close = result_quota_fini,
	.start = result_quota_start,
};
