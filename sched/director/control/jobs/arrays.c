/* Job arrays: starting elements, ending the array, and pruning element records. */
#include "sched/director/control/jobs/arrays.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/job/launch.h"
#include "sched/job/state_key.h"

/* Records deleted per batch: about 2 ms of work, and more than a full window of batches can end. */
#define PRUNE_BATCH_MAX 2048u
/* The specs in the three histories of elements take at most half of the state together. */
#define STATE_PER_HISTORY 6u

_Static_assert(JOB_SIZE_MAX + LINE_LENGTH_MAX + STEP_RESULTS_SIZE_MAX + PARALLEL_STEPS_SIZE_MAX +
			       2 * OUTPUT_TAIL_MAX + 4096 <=
		       JOB_RECORD_MAX,
	       "the largest element must fit a record");

/* --- Starting elements --- */

/* The array's environment, after WITAN_LINE if there is a line, WITAN_ARRAY and WITAN_INDEX. */
static struct bytes element_environment(const struct job *array, uint32_t index, struct bytes line,
					struct buffer *scratch)
{
	struct launch_variables added = {.count = 0};

	if (line.len > 0)
		launch_add(&added, LINE_VARIABLE "%.*s", BYTES_ARG(line));
	launch_add(&added, "WITAN_ARRAY=%s", id_text(array->id).s);
	launch_add(&added, "WITAN_INDEX=%" PRIu32, index);
	return launch_environment(array, &added, scratch);
}

/* An element that starts with parallel steps or returns to its workdir cannot simply take
 * the worker. It is queued itself, in the array's place, and the array pauses until that commits. */
static struct pending_batch *start_or_queue(struct director *d, struct array_state *elements,
					    struct job_entry *entry, struct element_place place,
					    struct job *job)
{
	/* If it has to wait, now or after a preemption, it goes before the rest of its array. */
	entry->queue_us = MIN(entry->queue_us, elements->entry->queue_node.stamp - 1);
	if (place.tasks)
		return job_attempts_assign_gang(d, entry, job, place.tasks);
	if (place.worker && !job_in_parallel_block(job) &&
	    (job->attempt == 0 || !job_has_shared_workdir(job)))
		return job_attempts_assign(d, entry, place.worker, job);
	elements->paused = true;
	return txn_stage_job(d, entry, job);
}

static struct pending_batch *retry_element(struct director *d, struct array_state *elements,
					   const struct job *array, struct element_place place)
{
	struct job_entry *entry = job_list_first(&elements->to_retry);
	AUTO_BUFFER command = BUFFER_INIT(JOB_RECORD_MAX);
	struct job job;

	/* Pass over elements that an operator action is changing. */
	while (entry && !job_entry_is_committed(entry))
		entry = job_list_next(entry);
	if (!entry) {
		elements->paused = true;
		return NULL;
	}
	must_ok(txn_read_job(d, entry, &job));
	steps_replace_upload(d, &job, &array->spec.exec_options.files.upload);
	steps_retry_job(d, &job);
	/* It was placed with these, which `job set` may have changed. */
	job.spec.timeout_ms = array->spec.timeout_ms;
	job.spec.priority = array->spec.priority;
	job_layouts_apply(&job, job_spec_task_count(&array->spec), &command);
	return start_or_queue(d, elements, entry, place, &job);
}

/* With a `cancel_reason`, the element needs no place. */
static struct pending_batch *create_element(struct director *d, struct array_state *elements,
					    const struct job *array, uint32_t index,
					    struct element_place place, const char *cancel_reason)
{
	struct job job = {.id = job_array_element_id(array->id, index),
			  .uid = array->uid,
			  .submitted_us = txn_stamp(d),
			  .spec = array->spec,
			  .array_id = array->id,
			  .array_index = index};
	struct pending_batch *batch;
	AUTO_BUFFER env = BUFFER_INIT(JOB_RECORD_MAX);
	struct bytes line = {0};
	const bool lacks_line =
		array->spec.lines.count > 0 && !line_records_find(d, elements->lines, index, &line);

	memcpy(job.owner, array->owner, sizeof(job.owner));
	memcpy(job.account, array->account, sizeof(job.account));
	if (schema_upgrade_reached(d, SCHEMA_USAGE))
		job.ready_us = array->ready_us ? array->ready_us : array->submitted_us;
	job.spec.env = element_environment(array, index, line, &env);
	job.spec.array = (struct job_array){0};
	job.spec.lines = (struct job_lines){0};
	job.spec.not_before_us = 0;
	job.spec.dependencies = (struct bytes){0};
	job.spec.keep = false;
	job.spec.max_failures = 0;
	job.state = JOB_QUEUED;
	struct job_entry *entry = job_index_update(&d->jobs, &job);

	if (lacks_line)
		cancel_reason = "its line is missing from the cluster state";
	if (cancel_reason) {
		job_cancel(&job, cancel_reason, txn_stamp(d));
		batch = txn_stage_job(d, entry, &job);
	} else {
		batch = start_or_queue(d, elements, entry, place, &job);
	}
	return batch;
}

struct pending_batch *arrays_start_element(struct director *d, struct job_entry *entry,
					   struct element_place place, const struct job *array)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct pending_batch *batch = NULL;
	uint32_t index;

	must(elements);
	if (elements->to_retry.count > 0)
		batch = retry_element(d, elements, array, place);
	else if (job_index_next_element(&d->jobs, elements, &index))
		batch = create_element(d, elements, array, index, place, NULL);
	/* After its last element, an array must not reserve or preempt for a further one. */
	(void)job_index_next_element(&d->jobs, elements, &index);
	job_index_requeue_array(&d->jobs, elements, txn_stamp(d));
	if (!batch)
		array_index_mark_dirty(&d->jobs.arrays, elements);
	return batch;
}

bool arrays_queues_elements(const struct director *d, const struct array_state *elements)
{
	struct job array;

	if (elements->paused)
		return true;
	must_ok(txn_read_job(d, elements->entry, &array));
	if (elements->to_retry.count > 0)
		return job_has_shared_workdir(&array);
	return job_in_parallel_block(&array);
}

bool arrays_may_cancel_element(const struct director *d, const struct array_state *elements)
{
	return array_state_count_cancelled_early(elements) < EARLY_CANCELS_MAX &&
	       d->jobs.arrays.history[ELEMENT_FAILED].spec_bytes <= d->config.state_max / 4;
}

struct pending_batch *arrays_cancel_element(struct director *d, struct array_state *elements,
					    const struct job *array, uint32_t index,
					    const char *reason)
{
	struct pending_batch *batch =
		create_element(d, elements, array, index, (struct element_place){0}, reason);

	(void)job_index_next_element(&d->jobs, elements, &index); /* it may have been the last */
	return batch;
}

/* --- The array as a whole --- */

/* Elements with an uncommitted change are left for a later turn. */
static void cancel_elements(struct director *d, const struct array_state *elements)
{
	for (struct job_entry *entry = job_list_first(&elements->active), *next; entry;
	     entry = next) {
		struct job job;

		next = job_list_next(entry);
		if (entry->state == JOB_CANCELLING || !job_entry_is_committed(entry) ||
		    txn_read_job(d, entry, &job) != OK)
			continue;
		steps_cancel_job(d, &job, "its array was cancelled");
		txn_end_attempts_on_commit(txn_stage_job(d, entry, &job), entry);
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

const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX])
{
	struct array_counts counts = arrays_count_elements(d, entry, array);

	snprintf(out, REASON_TEXT_MAX,
		 "%" PRIu32 " wait, %" PRIu32 " run, %" PRIu32 " done, %" PRIu32 " failed",
		 counts.waiting, counts.running, counts.succeeded, counts.failed);
	return out;
}

static void finish_array(struct director *d, struct job_entry *entry, struct job *job)
{
	struct array_counts counts = arrays_count_elements(d, entry, job);
	char reason[JOB_REASON_MAX];

	if (job->progress.cancelled) {
		job_cancel(job, "cancelled", txn_stamp(d));
	} else if (counts.failed == 0) {
		job_complete_array(job, txn_stamp(d));
	} else if (counts.waiting > 0) {
		snprintf(reason, sizeof(reason),
			 "%" PRIu32 " of %" PRIu32 " failed; max_failures kept %" PRIu32
			 " from starting",
			 counts.failed, counts.total, counts.waiting);
		job_fail(job, reason, txn_stamp(d));
	} else {
		snprintf(reason, sizeof(reason), "%" PRIu32 " of %" PRIu32 " failed", counts.failed,
			 counts.total);
		job_fail(job, reason, txn_stamp(d));
	}
	(void)txn_stage_job(d, entry, job);
}

void arrays_job_committed(struct director *d, const struct job_entry *entry)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);

	if (elements)
		array_index_mark_dirty(&d->jobs.arrays, elements);
}

void arrays_turn(struct director *d)
{
	struct array_state *elements;

	while (txn_has_capacity(d) && (elements = array_index_pop_dirty(&d->jobs.arrays))) {
		struct job_entry *entry = elements->entry;
		struct job job;
		uint32_t index;

		if (!entry || !job_entry_is_committed(entry) || entry->ended ||
		    txn_read_job(d, entry, &job) != OK)
			continue; /* its next commit marks it dirty again */
		if (elements->progress.cancelled)
			cancel_elements(d, elements);
		else if (entry->state != JOB_QUEUED || elements->to_retry.count > 0 ||
			 (!array_state_has_failed(elements) &&
			  job_index_next_element(&d->jobs, elements, &index)))
			continue;
		if (elements->active.count == 0 && elements->pending_writes == 0)
			finish_array(d, entry, &job);
		else
			job_index_requeue_array(&d->jobs, elements, elements->served_us);
	}
}

/* --- Pruning --- */

uint32_t arrays_first_uncommitted(const struct director *d, const struct array_state *elements)
{
	uint32_t next = elements->progress.next_index;
	struct bytes record;

	for (; next <= elements->range.last; next = job_array_next(&elements->range, next)) {
		if (!state_find(d->map, state_key_job(job_array_element_id(elements->job, next)),
				&record))
			break;
	}
	return next;
}

/* Without its record, an element from next_index on would start again, and one that was cancelled
 * early would count as started and failed. */
static bool needs_record(const struct job *array, const struct job *element)
{
	if (element->array_index >= array->progress.next_index)
		return true;
	return element->attempt == 0 && !job_state_is_ended(array->state);
}

/* Prune up to `max` of the oldest elements with this outcome. Returns NULL if none can go. */
static struct pending_batch *prune_elements(struct director *d, struct array_state *elements,
					    enum element_outcome kind, uint32_t max, bool is_purge)
{
	struct job_entry *pruned[PRUNE_BATCH_MAX];
	uint32_t count = 0;
	struct job array, job;

	if (!elements->entry || !job_entry_is_committed(elements->entry) ||
	    txn_read_job(d, elements->entry, &array) != OK)
		return NULL;
	array.progress.next_index = arrays_first_uncommitted(d, elements);
	for (struct job_entry *entry = job_list_first(&elements->ended[kind]);
	     entry && count < max && !results_await_owner(d, entry); entry = job_list_next(entry))
		if (job_entry_is_committed(entry) && txn_read_job(d, entry, &job) == OK &&
		    (is_purge || !needs_record(&array, &job)) && !inputs_retain_job(d, entry))
			pruned[count++] = entry;
	if (count == 0)
		return NULL;
	if (is_purge && array_state_count_cancelled_early(elements) > 0)
		array.progress.cancelled = true; /* or a last-minute retry would run them */
	*(kind == ELEMENT_SUCCEEDED ? &array.progress.succeeded : &array.progress.failed) += count;
	for (uint32_t i = 0; i < count; i++)
		array.results.released_count += results_are_released(d, pruned[i]);
	struct pending_batch *batch = txn_stage_job(d, elements->entry, &array);

	elements->prune_token = batch->token;
	job_index_requeue_array(&d->jobs, elements, elements->served_us);
	for (uint32_t i = 0; i < count; i++) {
		stage_delete(d, batch, state_key_job(pruned[i]->id));
		pending_batch_add_job(batch, pruned[i]->id);
		job_index_set_pending(&d->jobs, pruned[i], batch->token);
	}
	return batch;
}

/* How many of the array's elements have to go for the history to be within its limits. */
static uint32_t excess_elements(const struct director *d, const struct array_history *history,
				const struct array_state *elements, uint32_t max_count)
{
	const uint64_t max_bytes = d->config.state_max / STATE_PER_HISTORY;
	const uint64_t by_count = history->element_count - MIN(history->element_count, max_count);
	/* Only arrays of at least average size pay for the bytes. */
	const bool is_heavy =
		history->spec_bytes > max_bytes &&
		(uint64_t)elements->spec_size * history->element_count >= history->spec_bytes;
	const uint64_t by_size =
		is_heavy ? (history->spec_bytes - max_bytes) / elements->spec_size + 1 : 0;
	const uint64_t excess = MAX(by_count, by_size);

	return (uint32_t)MIN(excess, PRUNE_BATCH_MAX);
}

static struct pending_batch *sweep_elements(struct director *d, const struct array_history *history,
					    enum element_outcome kind, struct retention_rule rule)
{
	struct pending_batch *batch = NULL;
	/* The heavy array can be anywhere in the list. */
	uint32_t left = history->spec_bytes > d->config.state_max / STATE_PER_HISTORY
				? UINT32_MAX
				: SWEEP_PER_TURN;

	for (struct array_state *elements = array_history_first(history);
	     elements && !batch && left > 0;
	     elements = array_history_next(elements, kind), left--) {
		const struct job_entry *oldest = job_list_first(&elements->ended[kind]);

		if (results_await_owner(d, oldest))
			continue;
		while (oldest->attempt == 0 && job_list_next(oldest)) /* see needs_record() */
			oldest = job_list_next(oldest);
		const bool expired =
			oldest->ended_us + rule.keep_us < clock_step_expiry_us(&d->wall_clock.step);
		const uint32_t count =
			expired ? PRUNE_BATCH_MAX
				: excess_elements(d, history, elements, rule.max_count);

		if (count > 0 && (kind == ELEMENT_FAILED ||
				  !dependency_index_has_dependents(&d->jobs.inputs, elements->job)))
			batch = prune_elements(d, elements, kind, count, false);
	}
	return batch;
}

uint64_t arrays_sweep(struct director *d, const struct retention_rule rules[ELEMENT_OUTCOME_COUNT],
		      struct retention_rule kept_rule)
{
	struct pending_batch *batch =
		sweep_elements(d, &d->jobs.arrays.kept, ELEMENT_SUCCEEDED, kept_rule);

	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT && !batch;
	     kind++)
		batch = sweep_elements(d, &d->jobs.arrays.history[kind], kind, rules[kind]);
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
			batch = prune_elements(d, elements, kind, PRUNE_BATCH_MAX, true);
	*token = batch ? batch->token : *token;
	return false;
}
