/* Job arrays: starting elements, ending the array, and pruning element records. */
#include "sched/director/control/arrays/arrays.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/result_records.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/txn.h"
#include "sched/director/model/attempt_state.h"
#include "sched/shared/job/output_verdict.h"
#include "sched/shared/job/records/state_key.h"

/* Records deleted per batch: about 2 ms of work, and more than a full window of batches can end. */
#define PRUNE_BATCH_MAX 2048u
/* After a search behind needed elements has found none to prune. */
#define SEARCH_PAUSE_US             UINT64_C(10000000)
#define SEARCH_PAUSE_PER_ELEMENT_US UINT64_C(100)
/* The specs in the three histories of elements take at most half of the state together. */
#define STATE_PER_HISTORY 6u

static_assert(ELEMENT_SIZE_MAX + STEP_RESULTS_BASE_SIZE_MAX + PATTERN_SET_SIZE_MAX +
			      PARALLEL_STEPS_SIZE_MAX + 2 * OUTPUT_TAIL_MAX + 4096 <=
		      JOB_RECORD_MAX,
	      "the largest element must fit a record");

/* --- Starting elements --- */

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

/* Passes over elements that a request is changing. */
static struct job_entry *first_committed(const struct job_list *list)
{
	struct job_entry *entry = job_list_first(list);

	while (entry && !job_entry_is_committed(entry))
		entry = job_list_next(entry);
	return entry;
}

/* The changed element with the highest priority, if that has to go before all others. */
static struct job_entry *find_changed(const struct array_state *elements)
{
	const bool has_others = array_state_count_startable(elements) > elements->changed.count;
	struct job_entry *best = first_committed(&elements->changed);

	if (array_state_has_failed(elements))
		return NULL;
	return best && (!has_others || best->priority >= elements->entry->priority) ? best : NULL;
}

static void end_wait(struct job *job)
{
	job->awaits_turn = false;
	job->spec.dependencies = (struct bytes){0};
	job_transition(job, JOB_QUEUED);
}

static bool has_same_settings(const struct job_spec *a, const struct job_spec *b)
{
	return a->timeout_ms == b->timeout_ms && a->priority == b->priority;
}

static void copy_settings(struct job_spec *to, const struct job_spec *from)
{
	to->timeout_ms = from->timeout_ms;
	to->priority = from->priority;
}

/* Start an element that has a record, and awaits its turn or a retry of the whole array. */
static struct pending_batch *start_recorded(struct director *d, struct array_state *elements,
					    struct job_entry *entry, const struct job *array,
					    struct element_place place)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_RECORD_MAX);
	AUTO_JOB_VIEW derived = {0};
	struct job job;

	if (!entry) {
		elements->paused = elements->pending_writes > 0;
		return NULL;
	}
	must_ok(txn_read_job(d, entry, &job));
	if (job.attempt == 0 && job.awaits_turn) {
		/* The array may have got its inputs or its image's digest since. */
		elements_derive(d, elements, array, job.array_index, &derived);
		elements_inherit_settings(&job, array);
		copy_settings(&derived.job.spec, &job.spec);
		job.spec = derived.job.spec;
	}
	if (job.awaits_turn) {
		end_wait(&job);
		steps_prepare_resize(d, &job, &job.spec, &array->spec);
		elements_inherit_limits(&job, array);
	} else {
		steps_replace_upload(d, &job, &array->spec.exec_options.files.upload);
		steps_prepare_resize(d, &job, &job.spec, &array->spec);
		steps_retry_job(d, &job);
		elements_inherit_settings(&job, array);
	}
	job_layouts_apply(&job, job_spec_task_count(&array->spec), &command);
	/* The place was planned with the array's settings. */
	if (!has_same_settings(&job.spec, &array->spec) || entry->element_wait == ELEMENT_CHANGED)
		place = (struct element_place){0};
	return start_or_queue(d, elements, entry, place, &job);
}

static struct pending_batch *start_derived(struct director *d, struct array_state *elements,
					   const struct job *array, uint32_t index,
					   struct element_place place)
{
	AUTO_JOB_VIEW view = {0};

	elements_derive(d, elements, array, index, &view);
	if (job_state_is_ended(view.job.state))
		return arrays_stage_new_element(d, elements, &view.job);
	end_wait(&view.job);
	view.job.submitted_us = txn_stamp(d);
	return start_or_queue(d, elements, job_index_update(&d->jobs, &view.job), place, &view.job);
}

static bool next_derived(struct director *d, struct array_state *elements, uint32_t *index)
{
	return job_index_next_element(&d->jobs, elements, index) &&
	       !elements->progress.rest_cancelled &&
	       (!elements->follows || *index < elements->cleared_index);
}

struct pending_batch *arrays_start_element(struct director *d, struct job_entry *entry,
					   struct element_place place, const struct job *array)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct pending_batch *batch;
	uint32_t index;

	must(elements);
	const bool has_derived = next_derived(d, elements, &index);
	struct job_entry *changed = find_changed(elements);

	if (changed)
		batch = start_recorded(d, elements, changed, array, place);
	else if (elements->to_retry.count > 0)
		batch = start_recorded(d, elements, first_committed(&elements->to_retry), array,
				       place);
	else if (has_derived && !first_committed(&elements->ready))
		batch = start_derived(d, elements, array, index, place);
	else
		batch = start_recorded(d, elements, first_committed(&elements->ready), array,
				       place);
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

	if (elements->paused || find_changed(elements))
		return true;
	must_ok(txn_read_job(d, elements->entry, &array));
	if (elements->to_retry.count > 0)
		return job_has_shared_workdir(&array);
	return job_in_parallel_block(&array);
}

/* --- Elements that do not start --- */

/* The history cannot drop these records while their array has yet to reach them. */
bool arrays_has_room_for_record(const struct director *d, const struct array_state *elements)
{
	const uint64_t count = (uint64_t)elements->ready.count + elements->changed.count +
			       elements->blocked.count + elements->ended[ELEMENT_UNSTARTED].count;

	return count < EARLY_CANCELS_MAX &&
	       count * elements->spec_size <= d->config.state_max / 4 &&
	       kv_size(d->map) <= d->config.state_max / 4 * 3;
}

struct pending_batch *arrays_stage_new_element(struct director *d, struct array_state *elements,
					       struct job *element)
{
	uint32_t index;

	if (job_state_is_ended(element->state))
		element->spec.dependencies = (struct bytes){0};
	struct pending_batch *batch = txn_stage_job(d, elements_add_entry(d, element), element);

	(void)job_index_next_element(&d->jobs, elements, &index); /* it may have been the next */
	return batch;
}

/* Elements with an uncommitted change are left for a later turn. */
static void cancel_list(struct director *d, const struct job_list *list)
{
	for (struct job_entry *entry = job_list_first(list), *next; entry; entry = next) {
		struct job job;

		next = job_list_next(entry);
		if (entry->element_wait != ELEMENT_NOT_WAITING && !txn_has_capacity(d))
			break;
		if (entry->state == JOB_CANCELLING || entry->ended ||
		    !job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
			continue;
		steps_cancel_job(d, &job, "its array was cancelled");
		txn_end_attempts_on_commit(txn_stage_job(d, entry, &job), entry);
	}
}

static void cancel_elements(struct director *d, struct array_state *elements)
{
	const struct job_list *const lists[] = {&elements->active, &elements->to_retry,
						&elements->ready, &elements->changed,
						&elements->blocked};

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		cancel_list(d, lists[i]);
	if (!txn_has_capacity(d))
		array_index_mark_dirty(&d->jobs.arrays, elements);
}

/* --- The array as a whole --- */

/* Of a job with tasks or parallel steps, the state is that of the furthest. */
static bool is_running(const struct job_entry *entry)
{
	return job_state_is_assigned(entry->state) && !job_entry_is_preassigned(entry);
}

struct array_counts arrays_count_elements(const struct director *d, const struct job_entry *entry,
					  const struct job *array)
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	const struct array_progress *pruned = &array->progress;
	struct array_counts counts = {.total = job_array_count(&array->spec.array),
				      .failed = pruned->failed - pruned->cancelled_count};
	const struct job_entry *element;

	must(elements);
	TAILQ_FOREACH (element, &elements->active.entries, link)
		counts.running += is_running(element);
	TAILQ_FOREACH (element, &elements->ended[ELEMENT_FAILED].entries, link)
		counts.failed += element->state != JOB_CANCELLED;
	counts.succeeded = pruned->succeeded + elements->ended[ELEMENT_SUCCEEDED].count;
	const uint32_t ended =
		pruned->succeeded + pruned->failed + array_state_count_ended_records(elements);

	if (elements_are_cancelled(array))
		counts.waiting = elements->active.count - counts.running +
				 array_state_count_waiting_records(elements);
	else
		counts.waiting = counts.total - ended - counts.running;
	counts.cancelled =
		counts.total - counts.waiting - counts.running - counts.succeeded - counts.failed;
	if (!array->progress.rest_cancelled)
		counts.unreached = counts.total - ended - counts.running - counts.waiting;
	return counts;
}

static void uncount_if_pending(const struct director *d, const struct job_entry *element,
			       enum element_outcome outcome, struct array_counts *counts)
{
	struct job stored;
	const bool has_record = txn_read_job(d, element, &stored) == OK;

	if (has_record && job_state_is_ended(stored.state))
		return;
	if (outcome == ELEMENT_SUCCEEDED)
		counts->succeeded--;
	else if (outcome == ELEMENT_FAILED && element->state != JOB_CANCELLED)
		counts->failed--;
	else
		counts->cancelled--;
	if (has_record && job_state_is_assigned(stored.state))
		counts->running++;
	else
		counts->waiting++;
}

/* Batches commit in order, so the ends that have not are the last of their lists. */
struct array_counts arrays_count_for_clients(const struct director *d,
					     const struct job_entry *entry, const struct job *array)
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	struct array_counts counts = arrays_count_elements(d, entry, array);

	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		for (const struct job_entry *element = job_list_last(&elements->ended[outcome]);
		     element && !job_entry_is_committed(element); element = job_list_prev(element))
			uncount_if_pending(d, element, outcome, &counts);
	return counts;
}

uint32_t arrays_count_ended_from(const struct director *d, const struct array_state *elements,
				 uint32_t first)
{
	const struct job_array *range = &elements->range;
	const struct job_entry *element;
	uint32_t count = 0, index;

	for (index = first; index < elements->next_index && index <= range->last;
	     index = job_array_next(range, index)) {
		element = job_index_find(&d->jobs, job_array_element_id(elements->job, index));
		count += element && element->ended && element->attempt > 0;
	}
	if (elements->highest_index < elements->next_index)
		return count;
	/* Few of the further indexes have a record. */
	for (enum element_outcome outcome = 0; outcome < ELEMENT_UNSTARTED; outcome++)
		TAILQ_FOREACH (element, &elements->ended[outcome].entries, link)
			if (job_array_element_index(elements->job, range, element->id, &index))
				count += index >= elements->next_index;
	return count;
}

const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX])
{
	struct array_counts counts = arrays_count_elements(d, entry, array);

	snprintf(out, REASON_TEXT_MAX,
		 "%" PRIu32 " wait, %" PRIu32 " run, %" PRIu32 " done, %" PRIu32 " failed",
		 counts.waiting, counts.running, counts.succeeded,
		 array_counts_unsuccessful(counts));
	if (counts.cancelled > counts.unreached)
		text_append(out, REASON_TEXT_MAX, " (%" PRIu32 " cancelled)",
			    counts.cancelled - counts.unreached);
	if (counts.unreached > 0)
		text_append(out, REASON_TEXT_MAX, ", %" PRIu32 " never started", counts.unreached);
	return out;
}

static void describe_failure(struct array_counts counts, char reason[JOB_REASON_MAX])
{
	const uint32_t cancelled = counts.cancelled - counts.unreached;
	const bool only_cancelled = counts.failed == 0 && cancelled > 0;

	snprintf(reason, JOB_REASON_MAX, "%" PRIu32 " of %" PRIu32 " %s",
		 only_cancelled ? cancelled : counts.failed, counts.total,
		 only_cancelled ? "cancelled" : "failed");
	if (cancelled > 0 && !only_cancelled)
		text_append(reason, JOB_REASON_MAX, ", %" PRIu32 " cancelled", cancelled);
	if (counts.waiting > 0)
		text_append(reason, JOB_REASON_MAX, "; max_failures kept %" PRIu32 " from starting",
			    counts.waiting);
}

static void finish_array(struct director *d, struct job_entry *entry, struct job *job)
{
	struct array_counts counts = arrays_count_elements(d, entry, job);
	char reason[JOB_REASON_MAX];

	if (job->progress.cancelled) {
		job_cancel(job, "cancelled", txn_stamp(d));
	} else if (counts.succeeded == counts.total) {
		job_complete_array(job, txn_stamp(d));
	} else {
		if (!job_can_transition(job->state, JOB_FAILED))
			job_stop(job); /* every element was cancelled while it waited */
		describe_failure(counts, reason);
		job_fail(job, reason, txn_stamp(d));
	}
	(void)txn_stage_job(d, entry, job);
}

void arrays_reopen(struct director *d, struct job_entry *entry)
{
	struct job array;

	must_ok(txn_read_job(d, entry, &array));
	job_retry(&array);
	(void)txn_stage_job(d, entry, &array);
}

void arrays_job_committed(struct director *d, const struct job_entry *entry)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);

	if (!elements)
		return;
	array_index_mark_dirty(&d->jobs.arrays, elements);
	if (entry->ended || elements->progress.cancelled || elements->progress.rest_cancelled)
		job_index_mark_element_dependents(&d->jobs, elements);
}

/* Whether it will start no more elements. A stopped array that has run waits to be resumed. */
static bool is_exhausted(struct director *d, struct array_state *elements)
{
	uint32_t index;
	const bool has_derived = job_index_next_element(&d->jobs, elements, &index) &&
				 !elements->progress.rest_cancelled;

	if (elements->progress.cancelled)
		return array_state_count_waiting_records(elements) == 0;
	if (elements->entry->state == JOB_STOPPED && array_state_has_started(elements))
		return false;
	if (array_state_has_failed(elements))
		return elements->to_retry.count == 0;
	return !has_derived && array_state_count_waiting_records(elements) == 0;
}

static void examine_array(struct director *d, struct array_state *elements, struct job *array)
{
	struct job_entry *entry = elements->entry;

	if (array->progress.cancelled || (entry->ended && entry->state != JOB_FAILED))
		cancel_elements(d, elements);
	if (entry->ended)
		return;
	if (is_exhausted(d, elements) && elements->active.count + elements->pending_writes == 0) {
		finish_array(d, entry, array);
	} else if (array_state_count_startable(elements) == 0) {
		job_index_requeue_array(&d->jobs, elements,
					elements->served_us); /* out of the queue */
	} else if (job_index_may_start(&d->jobs, entry) && find_changed(elements)) {
		/* It needs no turn of its array, whose priority may be too low to get one. */
		(void)start_recorded(d, elements, find_changed(elements), array,
				     (struct element_place){0});
	}
}

/* Cancel the elements of cancelled arrays, and end arrays whose last element has ended. */
static void arrays_turn(struct director *d)
{
	struct array_state *elements;

	while (txn_has_capacity(d) && (elements = array_index_pop_dirty(&d->jobs.arrays))) {
		struct job_entry *entry = elements->entry;
		struct job array;

		/* Otherwise its next commit marks it dirty again. */
		if (entry && job_entry_is_committed(entry) && txn_read_job(d, entry, &array) == OK)
			examine_array(d, elements, &array);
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

/* Without its record, an element from next_index on would start again. */
static bool needs_record(const struct job *array, const struct job_entry *entry)
{
	uint32_t index;

	return !job_array_element_index(array->id, &array->spec.array, entry->id, &index) ||
	       index >= array->progress.next_index;
}

static bool may_prune(const struct director *d, const struct job *array,
		      const struct job_entry *entry, bool is_purge)
{
	return job_entry_is_committed(entry) && (is_purge || !needs_record(array, entry)) &&
	       !dependency_index_has_dependents(&d->jobs.dependencies, entry->id) &&
	       !inputs_retain_job(d, entry);
}

static void count_pruned(const struct director *d, const struct array_state *elements,
			 const struct job_entry *entry, struct job *array)
{
	struct array_progress *progress = &array->progress;

	progress->succeeded += entry->state == JOB_DONE;
	progress->failed += entry->state != JOB_DONE;
	array->results.released_count += results_are_settled(d, entry);
	progress->cancelled_count += entry->state == JOB_CANCELLED;
	if (entry->attempt > 0 && progress->started_us == 0)
		progress->started_us = elements->started_us;
}

/* Whether the element may go before an older one that is needed. One that has saved nothing waits
 * for its confirmation too, or the array's download would take it for lost. */
static bool may_overtake(const struct director *d, const struct job *array,
			 const struct job_entry *entry)
{
	if (array->spec.exec_options.files.download.len == 0 && !entry->has_checkpoint)
		return true;
	return results_are_settled(d, entry);
}

/* Prune up to `max` of the oldest elements with this outcome. Behind a needed one, they must have ended
 * before `overtake_before_us`. Returns NULL if none can go. */
static struct pending_batch *prune_elements(struct director *d, struct array_state *elements,
					    enum element_outcome kind, uint32_t max,
					    uint64_t overtake_before_us, bool is_purge)
{
	struct job_list *list = &elements->ended[kind];
	struct job_entry *pruned[PRUNE_BATCH_MAX];
	uint32_t count = 0, skips_left = MIN(list->count, SWEEP_PER_TURN);
	const bool searches = !is_purge && d->now_us >= elements->next_search_us[kind];
	bool skips_index = false, has_passed_needed = false;
	struct job array;

	if (!elements->entry || !job_entry_is_committed(elements->entry) ||
	    txn_read_job(d, elements->entry, &array) != OK)
		return NULL;
	array.progress.next_index = arrays_first_uncommitted(d, elements);
	for (struct job_entry *entry = job_list_first(list), *next;
	     entry && count < MIN(max, list->count); entry = next) {
		next = job_list_next(entry);
		if (result_retention_needs_record(d, entry)) {
			if (!searches)
				break;
			has_passed_needed = true;
		} else if (has_passed_needed && entry->ended_us >= overtake_before_us) {
			break;
		} else if (has_passed_needed && !may_overtake(d, &array, entry)) {
			continue;
		} else if (may_prune(d, &array, entry, is_purge)) {
			pruned[count++] = entry;
			skips_index = skips_index || needs_record(&array, entry);
		} else if (kind == ELEMENT_UNSTARTED) {
			/* Many may have to stay, so the next sweep begins with others. */
			TAILQ_REMOVE(&list->entries, entry, link);
			TAILQ_INSERT_TAIL(&list->entries, entry, link);
			if (--skips_left == 0)
				break;
		}
	}
	if (count == 0 && has_passed_needed)
		elements->next_search_us[kind] =
			d->now_us + SEARCH_PAUSE_US + list->count * SEARCH_PAUSE_PER_ELEMENT_US;
	if (count == 0)
		return NULL;
	if (skips_index)
		array.progress.cancelled = true; /* or a last-minute retry would run them again */
	for (uint32_t i = 0; i < count; i++)
		count_pruned(d, elements, pruned[i], &array);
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

/* Like prune_elements(), for an array that stays. */
static struct pending_batch *trim_array(struct director *d, struct array_state *elements,
					enum element_outcome kind, uint64_t count,
					uint64_t overtake_before_us)
{
	if (count == 0)
		return NULL;
	if (d->now_us < elements->next_search_us[kind] &&
	    result_retention_needs_record(d, job_list_first(&elements->ended[kind])))
		return NULL;
	if (kind == ELEMENT_SUCCEEDED &&
	    dependency_index_has_dependents(&d->jobs.inputs, elements->job))
		return NULL;
	return prune_elements(d, elements, kind, (uint32_t)MIN(count, PRUNE_BATCH_MAX),
			      overtake_before_us, false);
}

static struct pending_batch *prune_by_age(struct director *d, struct array_history *history,
					  enum element_outcome kind, uint64_t keep_us)
{
	const uint64_t now_us = wall_clock_expiry_us(d);
	struct array_state *elements = array_history_first(history);
	struct pending_batch *batch = NULL;

	for (uint32_t left = SWEEP_PER_TURN; elements && !batch && left > 0; left--) {
		if (job_list_first(&elements->ended[kind])->ended_us + keep_us < now_us)
			batch = trim_array(d, elements, kind, PRUNE_BATCH_MAX, now_us - keep_us);
		elements = array_history_next(elements, kind);
	}
	if (elements && !batch) {
		/* Needed results may keep these arrays for good, so the next sweep begins later. */
		struct array_state *first = array_history_first(history);

		TAILQ_REMOVE(&history->arrays, first, history_link[kind]);
		TAILQ_INSERT_TAIL(&history->arrays, first, history_link[kind]);
	}
	return batch;
}

/* If an owner's elements have to stay, nobody else loses any in their place. */
static struct pending_batch *prune_by_count(struct director *d, const struct array_history *history,
					    enum element_outcome kind, uint32_t max_count)
{
	const struct owner_shares *shares = &history->elements;
	const struct share_cut cut =
		owner_shares_cut(shares, owner_shares_excess(shares, max_count));

	for (uint32_t rank = 0; rank < cut.owner_count; rank++) {
		const uint64_t loss = owner_shares_loss(shares, cut, rank);
		struct share_item *item = TAILQ_FIRST(&shares->by_amount[rank]->items);

		for (uint32_t left = SWEEP_PER_TURN; loss > 0 && item && left > 0; left--) {
			struct pending_batch *batch = trim_array(
				d, array_state_of_share_item(item, kind), kind, loss, UINT64_MAX);

			if (batch)
				return batch;
			item = TAILQ_NEXT(item, link);
		}
	}
	return NULL;
}

/* Of an owner's arrays, only those of at least average size pay for the bytes. */
static struct pending_batch *prune_by_size(struct director *d, const struct array_history *history,
					   enum element_outcome kind)
{
	const struct owner_shares *shares = &history->spec_bytes;
	const uint64_t max_bytes = d->config.state_max / STATE_PER_HISTORY;
	const struct share_cut cut =
		owner_shares_cut(shares, owner_shares_excess(shares, max_bytes));

	for (uint32_t rank = 0; rank < cut.owner_count; rank++) {
		const uint64_t loss = owner_shares_loss(shares, cut, rank);
		const struct owner_share *bytes = shares->by_amount[rank];
		const struct owner_share *count =
			owner_shares_find(&history->elements, bytes->owner);
		struct share_item *item;

		TAILQ_FOREACH (item, &count->items, link) {
			struct array_state *elements = array_state_of_share_item(item, kind);

			if (elements->spec_size * count->amount < bytes->amount)
				continue;
			struct pending_batch *batch = trim_array(
				d, elements, kind, howmany(loss, elements->spec_size), UINT64_MAX);

			if (batch)
				return batch;
		}
	}
	return NULL;
}

/* Size comes before number, because a steady excess in number would otherwise let it grow. */
static struct pending_batch *sweep_elements(struct director *d, struct array_history *history,
					    enum element_outcome kind, struct retention_rule rule)
{
	struct pending_batch *batch = prune_by_age(d, history, kind, rule.keep_us);

	if (!batch)
		batch = prune_by_size(d, history, kind);
	if (!batch)
		batch = prune_by_count(d, history, kind, rule.max_count);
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

	if (!elements)
		return true;
	if (elements->active.count + array_state_count_waiting_records(elements) > 0)
		cancel_elements(d, elements);
	else if (array_state_count_ended_records(elements) == 0)
		return true;
	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT && !batch;
	     kind++)
		if (elements->ended[kind].count > 0)
			batch = prune_elements(d, elements, kind, PRUNE_BATCH_MAX, 0, true);
	*token = batch ? batch->token : *token;
	return false;
}

static uint64_t arrays_deadline_us(const struct director *d)
{
	return array_index_has_dirty(&d->jobs.arrays) ? d->now_us : UINT64_MAX;
}

const struct director_module arrays_module = {
	.turn = arrays_turn,
	.deadline_us = arrays_deadline_us,
};
