/* Allocation of per-array state, and upkeep of the dirty and history lists. */
#include "sched/director/model/array_index.h"

#include <stddef.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/model/job_index.h"

/* The specs of one large array's running elements, which admission does not count. */
#define ACTIVE_SPEC_BYTES_MAX (STATE_MAX / 4)

void array_index_init(struct array_index *index)
{
	*index = (struct array_index){0};
	TAILQ_INIT(&index->dirty);
	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		TAILQ_INIT(&index->history[outcome].arrays);
	TAILQ_INIT(&index->kept.arrays);
	id_map_init(&index->by_id, 2 * JOBS_MAX);
}

static void free_array(struct array_state *array)
{
	if (!array)
		return;
	buffer_fini(&array->runs);
	index_stack_reset(&array->out_of_turn);
	free(array->last_changed);
	free(array);
}

static void history_fini(struct array_history *history)
{
	owner_shares_fini(&history->elements);
	owner_shares_fini(&history->spec_bytes);
}

void array_index_fini(struct array_index *index)
{
	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		history_fini(&index->history[outcome]);
	history_fini(&index->kept);
	for (uint32_t i = 0; i < index->capacity; i++)
		free_array(index->slots[i]);
	free(index->slots);
	free(index->free_slots);
	id_map_fini(&index->by_id);
	array_index_init(index);
}

static void grow_slots(struct array_index *index)
{
	uint32_t capacity = index->capacity ? 2 * index->capacity : 16;

	index->slots = grow_resize(index->slots, capacity, sizeof(*index->slots));
	index->free_slots = grow_resize(index->free_slots, capacity, sizeof(*index->free_slots));

	for (uint32_t i = capacity; i > index->capacity; i--) {
		index->slots[i - 1] = NULL;
		if (i > 1)
			index->free_slots[index->free_count++] = i - 1;
	}
	index->capacity = capacity;
}

static struct array_state *create_array(struct id job)
{
	struct array_state *array = must_calloc(1, sizeof(*array));

	array->job = job;
	buffer_init(&array->runs, ARRAY_RUNS_SIZE_MAX);
	TAILQ_INIT(&array->ready.entries);
	TAILQ_INIT(&array->changed.entries);
	TAILQ_INIT(&array->blocked.entries);
	TAILQ_INIT(&array->active.entries);
	TAILQ_INIT(&array->to_retry.entries);
	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		TAILQ_INIT(&array->ended[outcome].entries);
	return array;
}

uint32_t array_index_find_or_add(struct array_index *index, struct id job)
{
	uint32_t slot = id_map_find(&index->by_id, job);

	if (slot != ID_MAP_NONE)
		return slot;
	if (index->free_count == 0)
		grow_slots(index);
	slot = index->free_slots[--index->free_count];
	must_ok(id_map_add(&index->by_id, job, slot));
	index->slots[slot] = create_array(job);
	return slot;
}

/* --- dirty list --- */

void array_index_mark_dirty(struct array_index *index, struct array_state *array)
{
	if (!array->dirty)
		TAILQ_INSERT_TAIL(&index->dirty, array, dirty_link);
	array->dirty = true;
}

static void clear_dirty(struct array_index *index, struct array_state *array)
{
	if (array->dirty)
		TAILQ_REMOVE(&index->dirty, array, dirty_link);
	array->dirty = false;
}

struct array_state *array_index_pop_dirty(struct array_index *index)
{
	struct array_state *array = TAILQ_FIRST(&index->dirty);

	if (array)
		clear_dirty(index, array);
	return array;
}

void array_index_remove_if_unused(struct array_index *index, uint32_t slot)
{
	struct array_state *array = index->slots[slot];

	if (array->entry || array_state_count_records(array) > 0)
		return;
	clear_dirty(index, array);
	(void)id_map_remove(&index->by_id, array->job);
	free_array(array);
	index->slots[slot] = NULL;
	index->free_slots[index->free_count++] = slot;
}

/* --- element lists --- */

enum element_wait element_wait_of(const struct job *job)
{
	if (!job->awaits_turn)
		return ELEMENT_NOT_WAITING;
	if (job->state == JOB_STOPPED || job->spec.dependencies.len > 0)
		return ELEMENT_BLOCKED;
	if (job->attempt == 0 &&
	    (job->has_own_priority || job->has_own_timeout || job->step_results.len > 0))
		return ELEMENT_CHANGED;
	return ELEMENT_READY;
}

struct job_list *array_state_list_for(struct array_state *array, struct element_status status)
{
	if (status.wait == ELEMENT_READY)
		return status.attempt > 0 ? &array->to_retry : &array->ready;
	if (status.wait != ELEMENT_NOT_WAITING)
		return status.wait == ELEMENT_CHANGED ? &array->changed : &array->blocked;
	if (!job_state_is_ended(status.state))
		return &array->active;
	if (status.state == JOB_DONE)
		return &array->ended[ELEMENT_SUCCEEDED];
	if (status.state == JOB_CANCELLED)
		return &array->ended[status.attempt > 0 ? ELEMENT_FAILED : ELEMENT_UNSTARTED];
	if (status.ended_us < array->progress.retried_us && !array->progress.cancelled)
		return &array->to_retry;
	return &array->ended[ELEMENT_FAILED];
}

#define PRIORITY_COUNT (UINT8_MAX + 1u)

static void link_changed(struct array_state *array, struct job_entry *entry)
{
	struct job_entry *previous = NULL;

	if (!array->last_changed)
		array->last_changed = must_calloc(PRIORITY_COUNT, sizeof(struct job_entry *));
	for (uint32_t priority = entry->priority; priority < PRIORITY_COUNT && !previous;
	     priority++)
		previous = array->last_changed[priority];
	if (previous)
		TAILQ_INSERT_AFTER(&array->changed.entries, previous, entry, link);
	else
		TAILQ_INSERT_HEAD(&array->changed.entries, entry, link);
	array->last_changed[entry->priority] = entry;
}

void array_state_link(struct array_state *array, struct job_list *list, struct job_entry *entry)
{
	if (list == &array->changed)
		link_changed(array, entry);
	else
		TAILQ_INSERT_TAIL(&list->entries, entry, link);
}

void array_state_unlink(struct array_state *array, struct job_list *list, struct job_entry *entry)
{
	if (list == &array->changed && array->last_changed[entry->priority] == entry) {
		struct job_entry *previous = TAILQ_PREV(entry, job_entry_list, link);

		array->last_changed[entry->priority] =
			previous && previous->priority == entry->priority ? previous : NULL;
	}
	TAILQ_REMOVE(&list->entries, entry, link);
}

void index_stack_push(struct index_stack *stack, uint32_t index)
{
	GROW(stack->items, stack->capacity, stack->count + 1, 16);
	stack->items[stack->count++] = index;
}

void index_stack_reset(struct index_stack *stack)
{
	free(stack->items);
	*stack = (struct index_stack){0};
}

void array_state_rewind(struct array_state *array)
{
	index_stack_reset(&array->out_of_turn);
	array->next_index = array->progress.next_index;
	array->cleared_index = 0;
}

static struct array_history *history_of(struct array_index *index, const struct array_state *array,
					enum element_outcome outcome)
{
	return outcome == ELEMENT_SUCCEEDED && array->keeps_elements ? &index->kept
								     : &index->history[outcome];
}

/* Record that the array has `to` instead of `from` ended elements with this outcome. It is in the
 * history's list exactly while it has some. */
static void sync_history(struct array_index *index, struct array_state *array,
			 enum element_outcome outcome, uint32_t from, uint32_t to)
{
	struct array_history *history = history_of(index, array, outcome);
	const int64_t delta = (int64_t)to - from;

	if (from > 0 && to == 0) {
		struct owner_share *share =
			owner_shares_find(&history->elements, array->owner_hash);

		TAILQ_REMOVE(&share->items, &array->share_items[outcome], link);
		TAILQ_REMOVE(&history->arrays, array, history_link[outcome]);
	}
	history->element_count += to - from;
	owner_shares_add(&history->elements, array->owner_hash, delta);
	owner_shares_add(&history->spec_bytes, array->owner_hash,
			 delta * (int64_t)array->spec_size);
	if (from == 0 && to > 0) {
		struct owner_share *share =
			owner_shares_find(&history->elements, array->owner_hash);

		TAILQ_INSERT_TAIL(&share->items, &array->share_items[outcome], link);
		TAILQ_INSERT_TAIL(&history->arrays, array, history_link[outcome]);
	}
}

struct array_state *array_state_of_share_item(struct share_item *item, enum element_outcome outcome)
{
	return (struct array_state *)((char *)(item - outcome) -
				      offsetof(struct array_state, share_items));
}

void array_index_list_changed(struct array_index *index, struct array_state *array,
			      const struct job_list *list, int32_t delta)
{
	for (enum element_outcome outcome = ELEMENT_SUCCEEDED; outcome < ELEMENT_OUTCOME_COUNT;
	     outcome++)
		if (list == &array->ended[outcome])
			sync_history(index, array, outcome, list->count - (uint32_t)delta,
				     list->count);
	if (list == &array->active)
		index->active_count += (uint32_t)delta;
	if (array->active.count == 0 || array->progress.cancelled)
		array_index_mark_dirty(index, array);
}

/* --- array state --- */

/* About what a task's result and its entry in the attempt history add to an element's record. */
#define BYTES_PER_TASK 100u

bool array_state_is_unread(const struct array_state *array)
{
	return array->progress.is_unread && (array->output_count > 0 || !id_is_none(array->lines));
}

void array_state_count_output(struct array_index *index, struct array_state *array, int32_t delta)
{
	const uint32_t count = array->ended[ELEMENT_SUCCEEDED].count;

	array->output_count += (uint32_t)delta;
	const bool keeps_elements = array->asks_to_keep || array_state_is_unread(array);

	if (array->keeps_elements == keeps_elements)
		return;
	sync_history(index, array, ELEMENT_SUCCEEDED, count, 0);
	array->keeps_elements = keeps_elements;
	sync_history(index, array, ELEMENT_SUCCEEDED, 0, count);
}

/* A new director may have loaded ended elements before their array. */
static void update_retention(struct array_index *index, struct array_state *array,
			     const struct job *job)
{
	const struct job_spec *spec = &job->spec;

	array->asks_to_keep =
		spec->keep || spec->exec_options.files.download.len > 0 || job->progress.has_reader;
	const bool keeps_elements = array->asks_to_keep || array_state_is_unread(array);

	if (array->spec_size > 0 && array->keeps_elements == keeps_elements)
		return;
	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		sync_history(index, array, outcome, array->ended[outcome].count, 0);
	array->spec_size = job_spec_size(spec) - spec->array.runs.len - spec->dependencies.len -
			   spec->inherited_env.len;
	if (job_spec_is_gang(spec))
		array->spec_size += (size_t)job_spec_task_count(spec) * BYTES_PER_TASK;
	array->owner_hash = array->entry->owner_hash;
	array->keeps_elements = keeps_elements;
	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		sync_history(index, array, outcome, 0, array->ended[outcome].count);
}

void array_state_update(struct array_index *index, struct array_state *array, const struct job *job)
{
	must((job->progress.retried_us == array->progress.retried_us &&
	      job->progress.cancelled == array->progress.cancelled) ||
	     array->to_retry.count + array->ended[ELEMENT_FAILED].count == 0);
	buffer_clear(&array->runs);
	buffer_must_append(&array->runs, job->spec.array.runs);
	array->range = job->spec.array;
	array->range.runs = buffer_bytes(&array->runs);
	if (job_image_is_unpinned(&job->spec.exec_options.image))
		array->range.max_parallel = 1; /* one element resolves the tag for all */
	if (job->spec.lines.count > 0)
		array->lines = lines_storage_id(job->spec.lines.hash, job->uid, job->owner);
	array->progress = job->progress;
	update_retention(index, array, job);
	array->follows = job->progress.follows && job->spec.dependencies.len > 0;
	if (job->progress.started_us > 0)
		array->started_us = job->progress.started_us;
	array->max_failures = job->spec.max_failures;
	array->results.confirmed_us = job->results.confirmed_us;
	array->results.deleted_us = job->results.deleted_us;
	array->results.output_released_us = job->results.output_released_us;
	array->results.output_until_us = job->results.output_until_us;
	array->results.is_output_unwanted = job->results.is_output_unwanted;
	if (array->next_index < array->progress.next_index)
		array->next_index = array->progress.next_index;
}

uint32_t array_state_count_waiting_records(const struct array_state *array)
{
	return array->ready.count + array->changed.count + array->blocked.count +
	       array->to_retry.count;
}

uint32_t array_state_count_ended_records(const struct array_state *array)
{
	uint32_t count = 0;

	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		count += array->ended[outcome].count;
	return count;
}

uint32_t array_state_count_records(const struct array_state *array)
{
	return array->active.count + array_state_count_waiting_records(array) +
	       array_state_count_ended_records(array);
}

bool array_state_has_started(const struct array_state *array)
{
	const struct job_entry *entry;

	if (array->progress.succeeded > 0 || array->progress.started_us > 0 ||
	    array->progress.failed > array->progress.cancelled_count || array->to_retry.count > 0 ||
	    array->ended[ELEMENT_SUCCEEDED].count + array->ended[ELEMENT_FAILED].count > 0)
		return true;
	TAILQ_FOREACH (entry, &array->active.entries, link)
		if (entry->attempt > 0)
			return true;
	return false;
}

/* Elements that have left the history are never retried, so they count only before a retry. */
bool array_state_has_failed(const struct array_state *array)
{
	const struct array_progress *progress = &array->progress;
	const uint32_t pruned =
		progress->retried_us == 0 ? progress->failed - progress->cancelled_count : 0;

	return array->max_failures > 0 &&
	       array->ended[ELEMENT_FAILED].count + pruned >= array->max_failures;
}

/* The elements that have never had a record, and are not cancelled. It is too low while a pruning
 * batch is pending. */
static uint32_t count_derived(const struct array_state *array)
{
	const uint32_t total = job_array_count(&array->range);
	const uint32_t recorded = array->progress.succeeded + array->progress.failed +
				  array_state_count_records(array);

	return array->progress.rest_cancelled || recorded > total ? 0 : total - recorded;
}

static uint32_t count_startable_derived(const struct array_state *array)
{
	const struct job_array *range = &array->range;

	if (array->next_index > range->last || array->progress.rest_cancelled)
		return 0;
	if (array->follows && array->next_index >= array->cleared_index)
		return 0;
	const uint32_t count = MAX(count_derived(array), 1);

	if (!array->follows || array->cleared_index > range->last)
		return count;
	return MIN(count, job_array_position(range, array->cleared_index) -
				  job_array_position(range, array->next_index));
}

uint32_t array_state_count_startable(const struct array_state *array)
{
	if (array->progress.cancelled)
		return 0;
	if (array_state_has_failed(array))
		return array->to_retry.count;
	return array->to_retry.count + array->ready.count + array->changed.count +
	       count_startable_derived(array);
}

uint32_t array_state_parallel_max(const struct array_state *array)
{
	const uint32_t max_parallel = array->range.max_parallel;

	if (array->spec_size <= JOB_TEXT_MAX)
		return max_parallel;
	const uint32_t by_size = (uint32_t)((ACTIVE_SPEC_BYTES_MAX - 1) / array->spec_size + 1);

	return max_parallel > 0 && max_parallel < by_size ? max_parallel : by_size;
}

bool array_state_can_start(const struct array_state *array)
{
	const uint32_t parallel_max = array_state_parallel_max(array);

	return !array->paused && array_state_count_startable(array) > 0 &&
	       (parallel_max == 0 || array->active.count < parallel_max);
}

uint32_t array_state_count_remaining(const struct array_state *array)
{
	if (array->progress.cancelled)
		return 0;
	return count_derived(array) + array_state_count_waiting_records(array);
}

bool array_state_has_stopped_element(const struct array_state *array)
{
	const struct job_list *const lists[] = {&array->active, &array->blocked};

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		for (const struct job_entry *entry = job_list_first(lists[i]); entry;
		     entry = job_list_next(entry))
			if (entry->state == JOB_STOPPED)
				return true;
	return false;
}
