/* The director and arrays.
 *
 * An array waits for its turn like a job. When it has it, its next element is made and assigned, in one record; the array's own
 * record does not change. So an element begins once, whoever directs: it has begun exactly if its record is there, or
 * the array's `next` is beyond it. Records of ended elements that history has no room for go into the array's tally, in one
 * batch with their deletion. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define FAILED_INDEXES_MAX 1000u /* indexes looked at for a table */
#define FOLD_MAX           2048u /* records that one batch deletes, 2 ms: above what four batches can end */

/* --- an element begins --- */

/* What it finds in its environment beside the array's own. */
static void encode_element_env(const struct job *array, uint32_t index, struct buffer *out)
{
	char array_var[64], index_var[32];
	struct bytes inherited = {0};
	struct unpack u;
	struct pack p;
	uint32_t n = 0;

	if (array->spec.env.len > 0) {
		unpack_init(&u, array->spec.env);
		n = unpack_array(&u, 0);
		inherited = u.remaining;
	}
	snprintf(array_var, sizeof(array_var), "WITAN_ARRAY=%s", id_text(array->id).s);
	snprintf(index_var, sizeof(index_var), "WITAN_INDEX=%" PRIu32, index);
	pack_init(&p, out);
	pack_array(&p, n + ARRAY_ENV_COUNT);
	pack_str(&p, array_var);
	pack_str(&p, index_var);
	if (inherited.len > 0)
		pack_raw(&p, inherited);
	must(pack_err(&p) == OK);
}

/* On `h`; or it waits for its turn itself, where several of its steps begin together, or where it was before. */
static struct pending_batch *start_or_queue(struct director *d, struct array_state *elements,
					    struct job_entry *entry, struct worker_entry *worker,
					    struct job *job)
{
	if (!job_in_parallel_block(job) && (job->attempt == 0 || !job_has_shared_workdir(job)))
		return attempts_assign(d, entry, worker, job);
	elements->paused = true;
	return txn_stage_job(d, entry, job);
}

/* One that failed begins again. */
static struct pending_batch *retry_element(struct director *d, struct array_state *elements,
					   struct worker_entry *worker)
{
	struct job_entry *entry = elements->to_retry.oldest;
	struct job job;
	enum err err;

	while (entry &&
	       !job_entry_is_committed(entry)) /* a person skips one of its steps just now */
		entry = entry->newer;
	if (!entry) {
		elements->paused = true;
		return NULL;
	}
	err = txn_read_job(d, entry, &job);
	must(err == OK);
	steps_retry_job(d, &job);
	return start_or_queue(d, elements, entry, worker, &job);
}

static struct pending_batch *create_element(struct director *d, struct array_state *elements,
					    const struct job *array, uint32_t index,
					    struct worker_entry *worker)
{
	struct job job = {.id = job_array_element_id(array->id, index),
			  .uid = array->uid,
			  .submitted_us = txn_stamp(d),
			  .spec = array->spec,
			  .array_id = array->id,
			  .array_index = index};
	struct pending_batch *batch;
	struct buffer env;

	buffer_init(&env, JOB_TEXT_MAX + 256); /* the array's own, and two short ones */
	encode_element_env(array, index, &env);
	job.spec.env = buffer_bytes(&env);
	job.spec.array = (struct job_array){0};
	job.spec.not_before_us = 0;
	job.spec.keep = false;
	job.state = JOB_QUEUED;
	batch = start_or_queue(d, elements, job_index_update(&d->jobs, &job), worker, &job);
	buffer_fini(&env);
	return batch;
}

struct pending_batch *arrays_start_element(struct director *d, struct job_entry *entry,
					   struct worker_entry *worker, const struct job *array)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct pending_batch *batch = NULL;
	uint32_t index;

	must(elements);
	if (elements->to_retry.count > 0)
		batch = retry_element(d, elements, worker);
	else if (job_index_next_element(&d->jobs, elements, &index))
		batch = create_element(d, elements, array, index, worker);
	job_index_requeue_array(&d->jobs, elements, txn_stamp(d));
	if (!batch)
		array_index_mark_dirty(&d->jobs.arrays, elements);
	return batch;
}

/* --- the whole --- */

/* Who of them is under way is ended, as far as that can be said now. */
static void cancel_elements(struct director *d, const struct array_state *elements)
{
	for (struct job_entry *entry = elements->active.oldest, *next; entry; entry = next) {
		struct job job;

		next = entry->newer;
		if (entry->state == JOB_CANCELLING || !job_entry_is_committed(entry) ||
		    txn_read_job(d, entry, &job) != OK)
			continue;
		if (job.parallel_steps.len > 0)
			parallel_apply_action(&job, JOB_ACTION_CANCEL, txn_stamp(d),
					      txn_step_buffers(d));
		else
			job_cancel(&job, "its array was cancelled", txn_stamp(d));
		attempts_cancel_on_commit(txn_stage_job(d, entry, &job), entry);
	}
}

struct array_counts arrays_count_elements(const struct director *d, const struct job_entry *entry,
					  const struct job *array)
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct array_counts counts = {.total = job_array_count(&array->spec.array)};

	must(elements);
	counts.running = elements->active.count;
	counts.succeeded = array->progress.succeeded + elements->ended[ELEMENT_SUCCEEDED].count;
	counts.failed = array->progress.failed + elements->ended[ELEMENT_FAILED].count;
	counts.waiting = counts.total - counts.succeeded - counts.failed - counts.running;
	return counts;
}

static void finish_array(struct director *d, struct job_entry *entry, struct job *job)
{
	struct array_counts counts = arrays_count_elements(d, entry, job);
	char reason[JOB_REASON_MAX];

	if (job->progress.cancelled) {
		job_cancel(job, "cancelled", txn_stamp(d));
	} else if (counts.failed == 0) {
		job_complete_array(job, "", txn_stamp(d));
	} else {
		snprintf(reason, sizeof(reason), "%" PRIu32 " of %" PRIu32 " failed", counts.failed,
			 counts.total);
		job_fail(job, reason, txn_stamp(d));
	}
	(void)txn_stage_job(d, entry, job);
}

void arrays_turn(struct director *d)
{
	struct array_state *elements;

	while (d->batches.unsent_bytes < PENDING_BATCHES_MAX * BATCH_FLUSH_BYTES &&
	       (elements = array_index_pop_dirty(&d->jobs.arrays))) {
		struct job_entry *entry = elements->entry;
		struct job job;
		uint32_t index;

		if (!entry || !job_entry_is_committed(entry) || entry->ended ||
		    txn_read_job(d, entry, &job) != OK)
			continue; /* it is due again when it is settled */
		if (elements->progress.cancelled)
			cancel_elements(d, elements);
		else if (entry->state != JOB_QUEUED || elements->to_retry.count > 0 ||
			 job_index_next_element(&d->jobs, elements, &index))
			continue;
		if (elements->active.count == 0 && elements->pending_writes == 0)
			finish_array(d, entry, &job);
		else
			job_index_requeue_array(&d->jobs, elements, elements->served_us);
	}
}

/* --- what history has no room for --- */

/* The first index from which on an element may not have begun, as the store has it. */
static uint32_t first_uncommitted_index(const struct director *d,
					const struct array_state *elements)
{
	uint32_t next = elements->progress.next_index;
	struct bytes record;

	for (; next <= elements->range.last; next += elements->range.step) {
		struct state_key key = state_key_job(job_array_element_id(elements->job, next));

		if (kv_get(d->map, state_key_bytes(&key), &record) != OK)
			break;
	}
	return next;
}

/* The oldest of this kind go into the tally. NULL: none can now. */
static struct pending_batch *fold_into_tally(struct director *d, struct array_state *elements,
					     enum element_outcome kind, uint32_t max)
{
	struct job_entry *folded[FOLD_MAX];
	struct pending_batch *batch;
	uint32_t count = 0;
	struct job array, job;

	if (!elements->entry || !job_entry_is_committed(elements->entry) ||
	    txn_read_job(d, elements->entry, &array) != OK)
		return NULL;
	array.progress.next_index = first_uncommitted_index(d, elements);
	for (struct job_entry *entry = elements->ended[kind].oldest; entry && count < max;
	     entry = entry->newer)
		if (job_entry_is_committed(entry) && txn_read_job(d, entry, &job) == OK &&
		    job.array_index < array.progress.next_index)
			folded[count++] = entry;
	if (count == 0)
		return NULL;
	*(kind == ELEMENT_SUCCEEDED ? &array.progress.succeeded : &array.progress.failed) += count;
	batch = txn_stage_job(d, elements->entry, &array);
	elements->prune_token = batch->token;
	job_index_requeue_array(&d->jobs, elements, elements->served_us);
	for (uint32_t i = 0; i < count; i++) {
		struct state_key key = state_key_job(folded[i]->id);

		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		pending_batch_add_job(batch, folded[i]->id);
		job_index_set_pending(&d->jobs, folded[i], batch->token);
	}
	return batch;
}

uint64_t arrays_sweep(struct director *d)
{
	struct pending_batch *batch = NULL;

	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT && !batch;
	     kind++) {
		const struct array_history *retained = &d->jobs.arrays.history[kind];
		uint32_t excess = retained->element_count > d->config.elements_max
					  ? retained->element_count - d->config.elements_max
					  : 0;
		uint32_t left = SWEEP_PER_TURN;

		for (struct array_state *elements = retained->first; elements && !batch && left > 0;
		     elements = elements->after[kind], left--) {
			bool expired = elements->ended[kind].oldest->ended_us +
					       d->config.history_keep_s * UINT64_C(1000000) <
				       d->wall_us;

			if (expired || excess > 0)
				batch = fold_into_tally(d, elements, kind,
							expired || excess > FOLD_MAX ? FOLD_MAX
										     : excess);
		}
	}
	return batch ? batch->token : 0;
}

bool arrays_purge_elements(struct director *d, struct job_entry *entry, uint64_t *token)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct pending_batch *batch = NULL;

	if (!elements || elements->active.count + elements->to_retry.count +
					 elements->ended[ELEMENT_SUCCEEDED].count +
					 elements->ended[ELEMENT_FAILED].count ==
				 0)
		return true;
	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT && !batch;
	     kind++)
		if (elements->ended[kind].count > 0)
			batch = fold_into_tally(d, elements, kind, FOLD_MAX);
	*token = batch ? batch->token : *token;
	return false;
}

/* --- clients --- */

const char *check_array_action(const struct director *d, const struct job_entry *entry,
			       const struct job *job, enum job_action action)
{
	const bool active = !job_state_is_ended(job->state);

	if (!job_is_array(job))
		return NULL;
	if (action == JOB_ACTION_SKIP || (action == JOB_ACTION_ABORT && active))
		return "an array is stopped or cancelled as a whole; abort or skip one of its "
		       "elements: ID.INDEX";
	if (action == JOB_ACTION_RETRY && active && arrays_count_elements(d, entry, job).failed > 0)
		return "the array has not ended: retry all that failed when it has, or one of them "
		       "now: ID.INDEX";
	return NULL;
}

const char *check_element_action(const struct director *d, const struct job_entry *entry,
				 enum job_action action)
{
	const struct array_state *elements = job_index_parent_array(&d->jobs, entry);

	if (elements && entry->ended &&
	    (action == JOB_ACTION_ARCHIVE || !elements->entry || elements->entry->ended))
		return "it is an element of an array that has ended: do that with the whole array";
	return NULL;
}

void cancel_array(struct director *d, struct job_entry *entry, struct job *job,
		  const struct reply_target *reply, struct outbox *outbox)
{
	struct pending_batch *batch;

	must(job_is_array(job));
	if (job->progress.cancelled) {
		reply_send(outbox, reply, EXIT_OK, (struct bytes){0}, "");
		return;
	}
	job->progress.cancelled = true;
	batch = txn_stage_job(d, entry, job);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK,
							       .subject = job->id,
							       .reply = *reply});
}

const char *array_state_text(const struct director *d, const struct job_entry *entry,
			     const struct job *array)
{
	struct array_counts counts = arrays_count_elements(d, entry, array);

	if (!job_state_is_ended(array->state) && array->progress.cancelled)
		return job_state_name(JOB_CANCELLING);
	return job_state_name(array->state == JOB_QUEUED && counts.waiting < counts.total
				      ? JOB_EXECUTING
				      : array->state);
}

const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX])
{
	struct array_counts counts = arrays_count_elements(d, entry, array);

	snprintf(out, REASON_TEXT_MAX,
		 "%" PRIu32 " wait, %" PRIu32 " run, %" PRIu32 " done, %" PRIu32 " failed",
		 counts.waiting, counts.running, counts.succeeded, counts.failed);
	return out;
}

static int compare_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* `3, 17-19`: of those whose records are there, the first ones. */
const char *failed_indexes_text(const struct director *d, const struct job_entry *entry,
				const struct job *array, char out[REASON_TEXT_MAX])
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	uint32_t indexes[FAILED_INDEXES_MAX], count = 0, step = array->spec.array.step;
	size_t len = 0;
	struct job job;

	for (const struct job_entry *element = elements->ended[ELEMENT_FAILED].oldest;
	     element && count < FAILED_INDEXES_MAX; element = element->newer)
		if (txn_read_job(d, element, &job) == OK)
			indexes[count++] = job.array_index;
	if (count > 1)
		qsort(indexes, count, sizeof(indexes[0]), compare_u32);
	out[0] = '\0';
	for (uint32_t i = 0, last; i < count; i = last + 1) {
		for (last = i; last + 1 < count && indexes[last + 1] == indexes[last] + step;)
			last++;
		if (len > REASON_TEXT_MAX - 32) {
			snprintf(out + len, REASON_TEXT_MAX - len, ", …");
			break;
		}
		len += (size_t)snprintf(out + len, REASON_TEXT_MAX - len, "%s%" PRIu32,
					i ? ", " : "", indexes[i]);
		if (last > i)
			len += (size_t)snprintf(out + len, REASON_TEXT_MAX - len, "-%" PRIu32,
						indexes[last]);
	}
	return out;
}
