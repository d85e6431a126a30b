/* The totals follow from the job index. Only a job whose files are in several places is decoded. */
#include "sched/director/control/results/result_usage.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"

/* Small archives run short of inodes first: an attempt's directory takes up to eight, and ext4 has one
 * for every 16 KiB by default. */
#define ATTEMPT_DISK_BYTES_MIN (8 * (UINT64_C(16) << 10))

/* Output that takes this many times the free space is about to fill the disk. */
#define OUTPUT_PER_FREE_SPACE 4u

struct amount {
	uint64_t bytes;
	uint64_t attempts;
};

struct owner_usage {
	struct id worker;
	uint32_t owner_hash;
	struct amount of_kind[USAGE_KIND_COUNT];
	bool has_packed;          /* some of it is from a packing job that has ended */
	bool has_uncopied_packed; /* and the schedulers have yet to copy that */
};

void result_usage_fini(struct result_usage *usage)
{
	free(usage->items);
	*usage = (struct result_usage){0};
}

/* --- Adding --- */

static bool precedes(const struct owner_usage *item, struct id worker, uint32_t owner_hash)
{
	const int order = id_compare(&item->worker, &worker);

	return order != 0 ? order < 0 : item->owner_hash < owner_hash;
}

static uint32_t position(const struct result_usage *usage, struct id worker, uint32_t owner_hash)
{
	uint32_t i;

	LOWER_BOUND(i, 0, usage->count, precedes(&usage->items[i], worker, owner_hash));
	return i;
}

static struct owner_usage *find_or_add(struct result_usage *usage, struct id worker,
				       uint32_t owner_hash)
{
	const uint32_t i = position(usage, worker, owner_hash);

	if (i == usage->count || !id_equal(usage->items[i].worker, worker) ||
	    usage->items[i].owner_hash != owner_hash) {
		const struct owner_usage first = {.worker = worker, .owner_hash = owner_hash};

		GROW(usage->items, usage->capacity, usage->count + 1, 8);
		INSERT_AT(usage->items, usage->count, i, first);
	}
	return &usage->items[i];
}

void result_usage_add(struct result_usage *usage, struct id worker, uint32_t owner_hash,
		      enum usage_kind kind, uint64_t bytes)
{
	struct amount *amount = &find_or_add(usage, worker, owner_hash)->of_kind[kind];

	amount->bytes += bytes;
	amount->attempts++;
}

void result_usage_mark_packed(struct result_usage *usage, struct id worker, uint32_t owner_hash,
			      bool has_copy)
{
	struct owner_usage *owner = find_or_add(usage, worker, owner_hash);

	owner->has_packed = true;
	owner->has_uncopied_packed |= !has_copy;
}

static enum usage_kind kind_of_results(const struct director *d, const struct job_entry *entry)
{
	const struct file_need need = file_need(d, entry, FILE_RESULTS);

	if (need.for_dependent)
		return USAGE_INPUT;
	if (!need.for_owner || entry->results_were_received ||
	    result_terms_expect_no_fetch(d, entry))
		return USAGE_OTHER;
	return USAGE_UNFETCHED;
}

/* A record's sizes include the output that its worker has dropped, which begins at spool_max. */
static uint64_t stored_output_bytes(const struct director *d, struct id worker_id, uint32_t kib)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, worker_id);
	const uint64_t bytes = kib * UINT64_C(1024);

	return worker && worker->spool.max_bytes > 0 ? min_u64(bytes, worker->spool.max_bytes)
						     : bytes;
}

/* The worker keeps the attempt's output with it. */
static void add_archive(struct result_usage *usage, const struct director *d,
			const struct job_entry *entry, struct attempt attempt, struct id worker)
{
	const enum usage_kind kind = kind_of_results(d, entry);
	const enum usage_kind kind_of_output = kind == USAGE_UNFETCHED ? USAGE_OTHER : kind;
	struct amount *of_kind = find_or_add(usage, worker, entry->owner_hash)->of_kind;

	of_kind[kind].attempts++;
	of_kind[kind].bytes += entry->results_kib * UINT64_C(1024);
	of_kind[kind_of_output].bytes += stored_output_bytes(d, worker, entry->output_kib);
	if (entry->is_packing_job && entry->ended)
		result_usage_mark_packed(
			usage, worker, entry->owner_hash,
			result_copy_find(d->map, attempt, &(struct result_copy){0}));
}

static void add_results(struct result_usage *usage, const struct director *d,
			const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->has_scattered_results) {
		add_archive(usage, d, entry, job_entry_attempt(entry), entry->worker_id);
		return;
	}
	if (txn_read_job(d, entry, &job) != OK)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;)
		if (result_sources_is_kept(&job, &sources[i]))
			add_archive(usage, d, entry, sources[i].attempt, sources[i].worker);
}

void result_usage_add_job(struct result_usage *usage, const struct director *d,
			  const struct job_entry *entry)
{
	struct job job;

	if (entry->results_kib > 0 && file_is_needed(d, entry, FILE_RESULTS))
		add_results(usage, d, entry);
	if (entry->unread_kib > 0 && file_need(d, entry, FILE_UNREAD_OUTPUT).for_owner)
		result_usage_add(usage, entry->worker_id, entry->owner_hash, USAGE_OUTPUT,
				 stored_output_bytes(d, entry->worker_id, entry->unread_kib));
	if (entry->has_unpacked && file_need(d, entry, FILE_UNPACKED).for_owner) /* size unknown */
		result_usage_add(usage, entry->worker_id, entry->owner_hash, USAGE_OTHER, 0);
	if (checkpoints_is_held(d, entry) && txn_read_job(d, entry, &job) == OK)
		result_usage_add(usage, checkpoint_holder(&job), entry->owner_hash,
				 USAGE_CHECKPOINT, job.checkpoint.blob.size);
}

/* --- The quotas --- */

enum applicant { FOR_RESULTS, FOR_DEPENDENT, FOR_OUTPUT };

/* What counts against a new job on one worker. */
struct quota_view {
	const struct owner_usage *owners;
	uint32_t owner_count;
	uint64_t spool_max, attempts_max;
	enum applicant applicant;
	bool is_disk_short;
	struct amount total;
	uint32_t holder_count; /* the owners who have some of the total's bytes */
};

static bool is_disk_short(const struct quota_view *view, uint64_t free_bytes)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < view->owner_count; i++) {
		for (enum usage_kind kind = USAGE_OTHER; kind < USAGE_KIND_COUNT; kind++) {
			const struct amount amount = view->owners[i].of_kind[kind];

			if (kind == USAGE_OUTPUT && view->applicant != FOR_OUTPUT)
				continue;
			bytes += max_u64(amount.bytes, amount.attempts * ATTEMPT_DISK_BYTES_MIN);
		}
	}
	return bytes > free_bytes;
}

static struct amount counted(const struct quota_view *view, const struct owner_usage *owner)
{
	struct amount sum = {0};

	for (enum usage_kind kind = 0; kind < USAGE_KIND_COUNT; kind++) {
		if (kind == USAGE_INPUT && view->applicant == FOR_DEPENDENT)
			continue;
		if ((kind == USAGE_OUTPUT) != (view->applicant == FOR_OUTPUT))
			continue;
		if (kind == USAGE_UNFETCHED || view->is_disk_short)
			sum.bytes += owner->of_kind[kind].bytes;
		sum.attempts += owner->of_kind[kind].attempts;
	}
	return sum;
}

static struct quota_view view_worker(const struct result_usage *usage,
				     const struct worker_entry *worker, enum applicant applicant,
				     uint32_t percent)
{
	const uint32_t first = position(usage, worker->id, 0);
	struct quota_view view = {.owners = usage->items + first,
				  .spool_max = percent == 100
						       ? worker->spool.max_bytes
						       : worker->spool.max_bytes / 100 * percent,
				  .attempts_max = OWNER_ATTEMPTS_MAX / 100 * percent,
				  .applicant = applicant};

	while (first + view.owner_count < usage->count &&
	       id_equal(view.owners[view.owner_count].worker, worker->id))
		view.owner_count++;
	view.is_disk_short = is_disk_short(&view, worker->spool.free_bytes);
	for (uint32_t i = 0; i < view.owner_count; i++) {
		const struct amount amount = counted(&view, &view.owners[i]);

		view.total.bytes += amount.bytes;
		view.total.attempts += amount.attempts;
		view.holder_count += amount.bytes > 0;
	}
	return view;
}

static enum result_shortage shortage_of(const struct quota_view *view,
					const struct owner_usage *owner)
{
	const struct amount own = counted(view, owner);
	const bool limits_size = view->spool_max > 0 && own.bytes > 0;

	if (own.attempts >= view->attempts_max ||
	    (limits_size && own.bytes >= view->spool_max / 100 * OWNER_SPOOL_PERCENT))
		return SHORTAGE_OWNER_QUOTA;
	if (limits_size && view->total.bytes >= view->spool_max &&
	    own.bytes >= view->spool_max / view->holder_count)
		return SHORTAGE_WORKER_QUOTA;
	if (view->total.attempts >= view->attempts_max && own.attempts > 0 &&
	    own.attempts >= view->attempts_max / view->owner_count)
		return SHORTAGE_WORKER_QUOTA;
	return SHORTAGE_NONE;
}

static bool is_mostly_checkpoints(const struct quota_view *view, const struct owner_usage *owner)
{
	return view->is_disk_short &&
	       owner->of_kind[USAGE_CHECKPOINT].bytes > counted(view, owner).bytes / 2;
}

static void list_quotas(const struct result_usage *usage, const struct worker_entry *worker,
			uint32_t percent, struct full_quotas *out)
{
	if (usage->count == 0 || worker->spool.admits_all_results)
		return;
	const struct quota_view view = view_worker(usage, worker, FOR_RESULTS, percent);
	const struct quota_view without_inputs = view_worker(usage, worker, FOR_DEPENDENT, percent);
	const struct quota_view output = view_worker(usage, worker, FOR_OUTPUT, percent);
	const uint64_t free_bytes = worker->spool.free_bytes; /* 0 if unknown */

	for (uint32_t i = 0; i < view.owner_count; i++) {
		const struct owner_usage *owner = &view.owners[i];
		struct full_quota full = {
			.worker = worker->id,
			.owner_hash = owner->owner_hash,
			.shortage = shortage_of(&view, owner),
			.admits_dependents = shortage_of(&without_inputs, owner) == SHORTAGE_NONE,
			.is_mostly_checkpoints = is_mostly_checkpoints(&view, owner),
			.is_output_full = shortage_of(&output, owner) != SHORTAGE_NONE,
			.output_fills_disk =
				free_bytes > 0 &&
				output.total.bytes / OUTPUT_PER_FREE_SPACE > free_bytes};

		if (full.shortage != SHORTAGE_NONE)
			full.blocks_packing = owner->has_packed;
		else /* a drain waits for the copy of each new result */
			full.blocks_packing =
				owner->has_uncopied_packed && worker_entry_is_draining(worker);
		if (full.shortage == SHORTAGE_NONE && !full.is_output_full && !full.blocks_packing)
			continue;
		GROW(out->items, out->capacity, out->count + 1, 8);
		out->items[out->count++] = full;
	}
}

void result_usage_list_full(const struct result_usage *usage, const struct worker_entry *worker,
			    struct full_quotas *out)
{
	list_quotas(usage, worker, 100, out);
}

void result_usage_list_nearly_full(const struct result_usage *usage,
				   const struct worker_entry *worker, struct full_quotas *out)
{
	list_quotas(usage, worker, QUOTA_WARNING_PERCENT, out);
}
