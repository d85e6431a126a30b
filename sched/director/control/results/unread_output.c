/* Begins and ends the need for arrays' output. */
#include "sched/director/control/results/unread_output.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"

/* --- The need --- */

/* An array waits only once it has needed output, so the first elements of many arrays could exceed any
 * quota. They must fill neither the disk nor the state. */
static bool is_room_exhausted(const struct director *d, const struct array_state *array,
			      struct id worker)
{
	const struct full_quotas *full = &d->workers.full_quotas;

	for (uint32_t i = 0; i < full->count; i++)
		if (full->items[i].output_fills_disk && id_equal(full->items[i].worker, worker) &&
		    full->items[i].owner_hash == array->owner_hash)
			return true;
	return kv_size(d->map) > d->config.state_max / 4 * 3;
}

/* A record has the end of each stream, and only from the last step or task to report. */
static bool fits_record(const struct job *job, const struct attempt_report *report)
{
	const bool has_one_report =
		job_spec_step_count(&job->spec) == 1 && !job_spec_is_gang(&job->spec);
	const uint64_t size_max = has_one_report ? OUTPUT_TAIL_MAX : 0;

	return report->out_size <= size_max && report->err_size <= size_max;
}

uint64_t unread_output_record_report(const struct director *d, struct job *job, struct id worker,
				     const struct attempt_report *report)
{
	if (fits_record(job, report) || schema_upgrade_committed(d) < SCHEMA_TERMS)
		return 0;
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);
	const struct array_state *array = entry ? job_index_parent_array(&d->jobs, entry) : NULL;

	if (!array || array->results.is_output_unwanted || is_room_exhausted(d, array, worker))
		return 0;
	if (report->results_bytes > 0 && array->output_reader == OUTPUT_READER_NONE)
		return 0;
	job->results.output_bytes += report->out_size + report->err_size;
	job->results.keep_s = (uint32_t)max_u64(job->results.keep_s, report->results_keep_s);
	return report->out_size + report->err_size;
}

bool unread_output_may_grow(const struct director *d, const struct array_state *array)
{
	return file_is_needed(d, array->entry, FILE_UNREAD_OUTPUT) &&
	       !array->results.is_output_unwanted && array->output_reader != OUTPUT_READER_ACTIVE;
}

static struct pending_batch *stage_as_cache(struct director *d, struct job_entry *entry,
					    struct job *array)
{
	const bool was_needed = file_is_needed(d, entry, FILE_UNREAD_OUTPUT);

	if (schema_upgrade_committed(d) >= SCHEMA_TERMS) {
		array->results.output_released_us = txn_stamp(d);
		array->results.is_output_unwanted = true;
	}
	struct pending_batch *batch = txn_stage_job(d, entry, array);

	if (was_needed)
		pending_batch_on_commit(batch,
					&(struct commit_action){.kind = ON_COMMIT_RELEASE_RESULTS,
								.subject = array->id});
	return batch;
}

struct pending_batch *unread_output_stage_release(struct director *d, struct job_entry *entry,
						  struct job *array)
{
	array->progress.is_unread = false;
	return stage_as_cache(d, entry, array);
}

struct pending_batch *unread_output_stage_read(struct director *d, struct job_entry *entry,
					       struct job *array)
{
	if (array->spec.lines.count == 0)
		array->progress.is_unread = false;
	return stage_as_cache(d, entry, array);
}

/* --- Output in the records --- */

static bool has_room(const struct director *d)
{
	return kv_size(d->map) <= d->config.state_max / 2 && d->jobs.order.count <= JOBS_MAX / 2;
}

static bool is_unread(const struct array_state *array)
{
	return array && array->entry && array_state_is_unread(array);
}

bool unread_output_keeps_record(const struct director *d, const struct array_state *array)
{
	return is_unread(array) && d->jobs.history.counts[HISTORY_KEPT] < d->config.history_max;
}

static const struct array_state *find_largest(const struct director *d)
{
	const struct array_state *largest = NULL;
	uint32_t most = 0;

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (is_unread(array) &&
		    (!largest || array->ended[ELEMENT_SUCCEEDED].count > most)) {
			largest = array;
			most = array->ended[ELEMENT_SUCCEEDED].count;
		}
	}
	return largest;
}

void unread_output_make_room(struct director *d)
{
	const struct array_state *array = has_room(d) ? NULL : find_largest(d);
	struct job job;

	if (!array || !job_entry_is_committed(array->entry) || !txn_has_capacity(d) ||
	    !failover_may_commit(d) || txn_read_job(d, array->entry, &job) != OK)
		return;
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "the state is half full, so the history no longer keeps the elements of an "
		   "unread array that printed little: job=%s",
		   id_text(job.id).s);
	job.progress.is_unread = false;
	(void)txn_stage_job(d, array->entry, &job);
}
