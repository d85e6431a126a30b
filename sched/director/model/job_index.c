/* Keeps the job index's lists and queues consistent with the job records. */
#include "sched/director/model/job_index.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/model/attempt_state.h"
#include "sched/director/model/job_table.h"
#include "sched/director/model/worker_group.h"
#include "sched/job/codec.h"
#include "sched/job/parallel_steps.h"
#include "sched/job/state_key.h"

/* Of a job's record and key, apart from its longer fields. */
#define RECORD_BASE_SIZE 300u

_Static_assert(offsetof(struct job_entry, queue_node) == 0, "nodes are cast to entries");

void job_index_init(struct job_index *index, struct worker_table *workers)
{
	*index = (struct job_index){.workers = workers};
	TAILQ_INIT(&index->free_entries);
	TAILQ_INIT(&index->active.entries);
	TAILQ_INIT(&index->ended.entries);
	dependency_index_init(&index->dependencies);
	dependency_index_init(&index->inputs);
	job_history_init(&index->history);
	array_index_init(&index->arrays);
	fair_queue_init(&index->fair_queue, workers);
}

void job_index_fini(struct job_index *index)
{
	for (uint32_t i = 0; i < index->workers->count; i++) {
		LIST_INIT(&index->workers->entries[i]->allocations.list);
		worker_entry_refresh_room(index->workers->entries[i]);
	}
	postponed_starts_clear(&index->fair_queue);
	fair_queue_fini(&index->fair_queue);
	job_table_fini(index);
	job_order_fini(&index->order);
	timer_heap_fini(&index->timers);
	timer_heap_fini(&index->retry_timers);
	dependency_index_fini(&index->dependencies);
	dependency_index_fini(&index->inputs);
	array_index_fini(&index->arrays);
	run_estimates_fini(&index->estimates);
	job_index_init(index, index->workers);
}

/* --- lists --- */

struct array_state *job_index_as_array(const struct job_index *index, const struct job_entry *entry)
{
	struct array_state *array =
		entry->array_slot ? index->arrays.slots[entry->array_slot] : NULL;

	return array && array->entry == entry ? array : NULL;
}

struct array_state *job_index_parent_array(const struct job_index *index,
					   const struct job_entry *entry)
{
	struct array_state *array =
		entry->array_slot ? index->arrays.slots[entry->array_slot] : NULL;

	return array && array->entry != entry ? array : NULL;
}

static struct job_list *list_of(struct job_index *index, const struct job_entry *entry)
{
	struct array_state *array = job_index_parent_array(index, entry);

	if (array)
		return array_state_list_for(array, entry->state, entry->ended_us);
	return job_state_is_ended(entry->state) ? &index->ended : &index->active;
}

static void list_add(struct job_index *index, struct job_entry *entry)
{
	struct job_list *list = list_of(index, entry);
	struct array_state *array = job_index_parent_array(index, entry);

	TAILQ_INSERT_TAIL(&list->entries, entry, link);
	list->count++;
	if (array)
		array_index_list_changed(&index->arrays, array, list, 1);
}

static void list_remove(struct job_index *index, struct job_entry *entry)
{
	struct job_list *list = list_of(index, entry);
	struct array_state *array = job_index_parent_array(index, entry);

	must(list->count > 0);
	TAILQ_REMOVE(&list->entries, entry, link);
	list->count--;
	if (!array)
		return;
	array_index_list_changed(&index->arrays, array, list, -1);
	if (list == &array->active) /* that makes room within its max_parallel */
		index->fair_queue.version++;
}

/* Count the whole worker for the entry if its job runs alone, unless a sibling task does that. */
static void update_held_size(struct job_entry *entry, bool is_first)
{
	const struct resources *capacity = &entry->worker->capacity;
	struct allocation *allocation = entry->allocation;
	const bool is_oversize =
		!allocation->fitted && job_size_exceeds(allocation->size, capacity);

	allocation->runs_alone =
		resources_any(capacity) && (allocation->size->exclusive || is_oversize);
	allocation->held = (struct job_size){0};
	if (!allocation->runs_alone || !is_first)
		return;
	allocation->held = job_size_of_worker(allocation->size, capacity);
	allocation->held_named = capacity->named;
	allocation->held.named = &allocation->held_named;
}

static void recount_held_size(struct job_index *index, struct job_entry *entry, bool is_first)
{
	fair_queue_remove_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
	update_held_size(entry, is_first);
	fair_queue_add_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
}

void job_index_resize_worker(struct job_index *index, struct worker_entry *worker,
			     const struct resources *capacity)
{
	if (resources_equal(&worker->capacity, capacity))
		return;
	const bool was_unknown = !resources_any(&worker->capacity);

	worker_table_set_capacity(index->workers, worker, capacity);
	for (struct job_entry *entry = worker_jobs_first(worker), *older; entry; entry = older) {
		older = worker_jobs_next(entry);
		if (entry->allocation && !entry->has_vacated &&
		    (entry->allocation->runs_alone || was_unknown))
			recount_held_size(index, entry,
					  !older || !entry->parent ||
						  older->parent != entry->parent);
	}
}

static struct job_entry *find_sibling(const struct worker_entry *worker,
				      const struct job_entry *entry)
{
	struct job_entry *other = worker_jobs_first(worker);

	return other && entry->parent && other->parent == entry->parent ? other : NULL;
}

void job_index_vacate(struct job_index *index, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (entry->has_vacated)
		return;
	must(worker->used_slots > 0);
	worker_group_remove_active(index->workers, entry->flow->job_class->group);
	fair_queue_remove_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
	entry->has_vacated = true;
	worker->used_slots--;
	worker->vacated_jobs++;
	attempt_state_release_slot(entry);
	if (entry->allocation) {
		LIST_REMOVE(entry->allocation, link);
		worker_entry_refresh_room(worker);
	}
}

static void release_worker_slot(struct job_index *index, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (!worker)
		return;
	job_index_vacate(index, entry);
	LIST_REMOVE(entry, worker_link);
	LIST_NEXT(entry, worker_link) = NULL; /* ends any iteration that still points here */
	entry->worker = NULL;
	entry->has_vacated = false;
	worker->vacated_jobs--;
	/* The task that counted for the worker may end before the others there. */
	if (entry->allocation && entry->allocation->held.is_per_node && find_sibling(worker, entry))
		recount_held_size(index, find_sibling(worker, entry), true);
}

static void occupy_worker_slot(struct job_index *index, struct job_entry *entry)
{
	struct worker_entry *worker = worker_table_add(index->workers, entry->worker_id);

	if (!worker)
		return;
	entry->worker = worker;
	if (entry->allocation)
		update_held_size(entry, !find_sibling(worker, entry));
	LIST_INSERT_HEAD(&worker->jobs, entry, worker_link);
	worker->used_slots++;
	if (entry->allocation) {
		LIST_INSERT_HEAD(&worker->allocations.list, entry->allocation, link);
		worker_entry_refresh_room(worker);
	}
	worker_group_add_active(index->workers, entry->flow->job_class->group);
	fair_queue_add_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
}

/* After each element an array goes behind its submitter's other jobs. */
static uint64_t queue_stamp(const struct job_index *index, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(index, entry);

	return array && array->served_us ? array->served_us
					 : (entry->parent ? entry->parent : entry)->queue_us;
}

static void enqueue(struct job_index *index, struct job_entry *entry)
{
	const struct job_class *job_class = entry->flow->job_class;
	struct worker_entry *worker =
		id_is_none(job_class->pinned_worker)
			? NULL
			: worker_table_add(index->workers, job_class->pinned_worker);

	fair_queue_add(&index->fair_queue, entry->flow, &entry->queue_node,
		       queue_stamp(index, entry));
	entry->pinned = worker != NULL;
	if (worker) {
		LIST_INSERT_HEAD(&worker->pinned_jobs, entry, worker_link);
		worker_table_list_pinned(index->workers, worker);
	}
	if (!id_is_none(job_class->failed_worker))
		timer_heap_add(&index->retry_timers, &entry->timer, RETRY_TIMER_UNSET);
}

static void stop_waiting(struct job_index *index, struct job_entry *entry)
{
	timer_heap_remove(entry->queue_node.linked ? &index->retry_timers : &index->timers,
			  &entry->timer);
	if (!entry->queue_node.linked)
		return;
	fair_queue_remove(&index->fair_queue, entry->flow, &entry->queue_node);
	if (entry->pinned)
		LIST_REMOVE(entry, worker_link);
	entry->pinned = false;
}

static void count_as_queued(struct job_entry *entry, bool queued)
{
	if (queued == entry->counts_as_queued)
		return;
	entry->flow->submitter->owner->queued += queued;
	entry->flow->submitter->owner->queued -= entry->counts_as_queued;
	entry->counts_as_queued = queued;
}

static void leave_flow(struct job_index *index, struct job_entry *entry)
{
	count_as_queued(entry, false);
	stop_waiting(index, entry);
	if (entry->flow)
		fair_queue_unref_flow(&index->fair_queue, entry->flow);
	entry->flow = NULL;
	free(entry->allocation);
	entry->allocation = NULL;
}

/* True if the entry belongs in the fair queue (invariants 3 and 6). */
static bool is_placeable(const struct job_index *index, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(index, entry);

	return entry->state == JOB_QUEUED && (!array || array_state_count_startable(array) > 0);
}

bool job_index_may_start(const struct job_index *index, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(index, entry);

	if (!entry->queue_node.linked)
		return false;
	if (!array)
		return entry->pending_token == 0;
	/* An array's own record must be written before any of its elements. */
	return !entry->pending_submit && array_state_can_start(array) &&
	       (entry->pending_token == 0 || entry->pending_token == array->prune_token);
}

/* Restore invariants 3 to 6 after any change to the entry. */
static void reindex(struct job_index *index, struct job_entry *entry)
{
	bool parallel = !entry->parent && entry->next_step;
	bool placeable = !parallel && is_placeable(index, entry);
	bool assigned = !parallel && job_state_is_assigned(entry->state);
	bool scheduled = !parallel && entry->state == JOB_SCHEDULED && entry->pending_token == 0;

	if (entry->worker && (!assigned || !id_equal(entry->worker->id, entry->worker_id)))
		release_worker_slot(index, entry);
	if (!placeable && !scheduled)
		stop_waiting(index, entry);
	else if (placeable && !entry->queue_node.linked)
		enqueue(index, entry);
	else if (scheduled && entry->timer.index == 0)
		timer_heap_add(&index->timers, &entry->timer, entry->due_us);
	if (!entry->worker && assigned)
		occupy_worker_slot(index, entry);
	if (job_state_is_ended(entry->state))
		leave_flow(index, entry);
	if (!entry->parent && !job_index_parent_array(index, entry)) {
		job_history_update(&index->history, &entry->history, entry->state);
		count_as_queued(entry, entry->flow && !job_state_is_assigned(entry->state));
	}
}

static void reindex_with_steps(struct job_index *index, struct job_entry *entry)
{
	for (reindex(index, entry), entry = entry->next_step; entry; entry = entry->next_step)
		reindex(index, entry);
}

/* Counts jobs, not their parallel steps. */
static void update_queued_count(struct job_index *index, const struct job_entry *entry,
				enum job_state to)
{
	if (entry->parent)
		return;
	index->queued_count += to == JOB_QUEUED;
	index->queued_count -= entry->state == JOB_QUEUED;
}

/* Apply an array's record. A retry, its rollback or a cancellation changes which list the failed
 * elements belong in, so they are taken out and added again. */
static void update_array(struct job_index *index, struct array_state *array, const struct job *job)
{
	struct job_list *const lists[] = {&array->to_retry, &array->ended[ELEMENT_FAILED]};
	struct job_entry_list detached = TAILQ_HEAD_INITIALIZER(detached);
	bool reclassify = job->progress.retried_us != array->progress.retried_us ||
			  job->progress.cancelled != array->progress.cancelled;
	struct job_entry *entry;

	for (int i = 0; reclassify && i < 2; i++)
		while ((entry = job_list_last(lists[i]))) {
			list_remove(index, entry);
			TAILQ_INSERT_HEAD(&detached, entry, link);
		}
	array_state_update(&index->arrays, array, job);
	while ((entry = TAILQ_FIRST(&detached))) {
		TAILQ_REMOVE(&detached, entry, link);
		list_add(index, entry);
	}
	array_index_mark_dirty(&index->arrays, array);
}

static void link_to_array(struct job_index *index, struct job_entry *entry, const struct job *job)
{
	if (!job_is_array(job) && !job_is_element(job))
		return;
	entry->array_slot = array_index_find_or_add(&index->arrays,
						    job_is_array(job) ? job->id : job->array_id);
	struct array_state *array = index->arrays.slots[entry->array_slot];
	if (entry->results_keep_s > array->results.keep_s)
		array->results.keep_s = entry->results_keep_s;
	if (!job_is_array(job))
		return;
	array->entry = entry;
	update_array(index, array, job);
}

/* A job that has started must be able to end: until then, nobody can fetch or delete the results of
 * its earlier attempts and steps. An element's steps were admitted with the element. */
static bool needs_result_room(const struct job *job)
{
	const bool has_started =
		job->is_step_view ? job->last_attempt > 0 || job_is_element(job) : job->attempt > 0;

	return job->spec.exec_options.files.download.len > 0 && !has_started;
}

static uint32_t result_room_bits(const struct job *job)
{
	if (!needs_result_room(job))
		return 0;
	if (job->spec.exec_options.files.inputs.text.len > 0)
		return NEEDS_RESULT_ROOM | NEEDS_ROOM_AS_DEPENDENT;
	return NEEDS_RESULT_ROOM;
}

/* A job that waits has its fewest nodes again, whatever its last attempt had. */
static struct job_size size_of_record(const struct job *job, struct resource_set *named)
{
	if (job->is_step_view)
		return job_size_of(&job->spec, named);
	const struct job_size size = job_size_of_whole(&job->spec, named);

	if (size.layouts.processes == 0 || job_state_is_assigned(job->state))
		return size;
	return job_size_with_nodes(&size, size.layouts.min_nodes, named);
}

static struct job_origin origin_of_record(const struct job_index *index, const struct job *job)
{
	if (!job_is_element(job))
		return (struct job_origin){job->submitted_us, false};
	const struct job_entry *array = job_index_find(index, job->array_id);

	return (struct job_origin){array ? array->submitted_us : 0, true};
}

static struct job_flow *ref_flow(struct job_index *index, const struct job *job,
				 struct bytes refusers)
{
	struct resource_set named;
	const struct owner owner = OWNER_OF(index->workers->map, job);
	struct flow_key key = {.group = job_step_group(job, job->step),
			       .constraints = job_step_constraints(job, job->step),
			       .required_capabilities = job_spec_required_capabilities(&job->spec) |
							result_room_bits(job),
			       .size = size_of_record(job, &named),
			       .array = job_is_array(job) ? job->id : id_none,
			       .refusers = refusers,
			       .owner = owner.key,
			       .priority = job->spec.priority};

	key.size.duration_us = job_size_duration_us(&job->spec, job->step);
	const struct failure_streaks *streaks =
		&owner_table_get(&index->fair_queue.owners, owner.key)->streaks;

	if (streaks->paused_count > 0 && !job_is_array(job))
		key.later_than_us =
			failure_streaks_later_than(streaks, origin_of_record(index, job));
	return fair_queue_ref_flow(&index->fair_queue, &key);
}

struct job_flow *job_index_ref_flow(struct job_index *index, const struct job *job)
{
	return ref_flow(index, job, (struct bytes){0});
}

/* reindex() adds it to the worker. */
static void update_allocation(struct job_entry *entry, const struct job *job)
{
	if (!job_state_is_assigned(job->state) || !job_size_any(&entry->flow->job_class->size))
		return;
	if (!entry->allocation)
		entry->allocation = must_calloc(1, sizeof(*entry->allocation));
	entry->allocation->size = &entry->flow->job_class->size;
	entry->allocation->devices = job->devices;
	entry->allocation->fitted = job->fits_workers;
}

/* The entry must not be waiting. A pinned job has no worker to avoid. */
static void set_workers(struct job_index *index, struct job_entry *entry, struct id failed,
			struct id pinned)
{
	struct job_flow *old = entry->flow;
	struct flow_key key = job_flow_key(old);

	key.failed_worker = id_is_none(pinned) ? failed : id_none;
	key.pinned_worker = pinned;
	if (id_equal(old->job_class->failed_worker, key.failed_worker) &&
	    id_equal(old->job_class->pinned_worker, pinned))
		return;
	release_worker_slot(index, entry);
	entry->flow = fair_queue_ref_flow(&index->fair_queue, &key);
	fair_queue_unref_flow(&index->fair_queue, old);
}

/* The worker that a queued job should not return to, or id_none. */
static struct id worker_to_avoid(const struct job_entry *entry, const struct job *job)
{
	const bool has_group_affinity =
		entry->flow->job_class->group->record.policy == POLICY_AFFINITY &&
		job->spec.name[0];
	const struct bytes refusers = entry->flow->job_class->refusers;
	struct id worker = id_none;

	if (entry->retry_wait_ended)
		return id_none;
	if (!has_group_affinity && job_retry_may_move(job))
		worker = job_failed_worker(job);
	if (id_is_none(worker) && refusers.len > 0)
		memcpy(worker.b, refusers.data, sizeof(worker.b));
	return worker;
}

bool job_class_was_refused_by(const struct job_class *job_class, struct id worker)
{
	for (size_t at = 0; at < job_class->refusers.len; at += sizeof(worker.b))
		if (memcmp(job_class->refusers.data + at, worker.b, sizeof(worker.b)) == 0)
			return true;
	return false;
}

void job_index_end_retry_wait(struct job_index *index, struct job_entry *entry)
{
	entry->retry_wait_ended = true;
	stop_waiting(index, entry);
	set_workers(index, entry, id_none, id_none);
	enqueue(index, entry);
}

/* Move the entry to a flow of the same group, and take over the caller's reference to that. */
static void change_flow(struct job_index *index, struct job_entry *entry, struct job_flow *flow)
{
	struct job_flow *old = entry->flow;

	stop_waiting(index, entry);
	count_as_queued(entry, false);
	entry->flow = flow;
	if (entry->allocation)
		entry->allocation->size = &flow->job_class->size;
	if (entry->worker && !entry->has_vacated) {
		fair_queue_remove_running(&index->fair_queue, old, job_entry_held_size(entry));
		fair_queue_add_running(&index->fair_queue, flow, job_entry_held_size(entry));
	}
	fair_queue_unref_flow(&index->fair_queue, old);
}

void job_index_add_refuser(struct job_index *index, struct job_entry *entry, struct id worker)
{
	struct flow_key key = job_flow_key(entry->flow);
	AUTO_BUFFER refusers = BUFFER_INIT(key.refusers.len + sizeof(worker.b));

	must(!entry->queue_node.linked);
	must_ok(buffer_append(&refusers, key.refusers));
	if (!job_class_was_refused_by(entry->flow->job_class, worker))
		must_ok(buffer_append(&refusers, bytes_of(worker.b, sizeof(worker.b))));
	key.refusers = buffer_bytes(&refusers);
	key.failed_worker = worker;
	change_flow(index, entry, fair_queue_ref_flow(&index->fair_queue, &key));
}

static enum results_fate results_fate_of(const struct job *job)
{
	const bool saved_nothing =
		job->attempt == 0 || (job_spec_step_count(&job->spec) == 1 &&
				      job->results.keep_s > 0 && job->results.bytes == 0);

	if (job->spec.exec_options.files.download.len == 0 || !job_state_is_ended(job->state))
		return RESULTS_ABSENT;
	if (job_is_array(job)) {
		if (job->results.deleted_us >= job->ended_us)
			return RESULTS_DELETED;
		return job->results.confirmed_us >= job->ended_us ? RESULTS_CONFIRMED
								  : RESULTS_UNCLAIMED;
	}
	if (job->results.deleted_us > 0)
		return RESULTS_DELETED;
	if (job->results.confirmed_us > 0)
		return RESULTS_CONFIRMED;
	/* The download of an array needs the records of all its elements. */
	return saved_nothing && !job_is_element(job) ? RESULTS_ABSENT : RESULTS_UNCLAIMED;
}

static void copy_results(const struct job_index *index, struct job_entry *entry,
			 const struct job *job)
{
	const uint64_t moved_us =
		max_u64(job->results_kept_until_us, job->ended_us) - job->ended_us;
	const uint64_t moved_s = min_u64((moved_us + SECOND_US - 1) / SECOND_US, UINT32_MAX);

	entry->results_fate = results_fate_of(job);
	entry->has_copy = entry->has_copy && entry->ended;
	entry->results_keep_s = entry->ended ? (uint32_t)max_u64(job->results.keep_s, moved_s) : 0;
	if (entry->results_fate == RESULTS_ABSENT)
		return;
	entry->owner_hash = owner_key_hash(OWNER_OF(index->workers->map, job).key);
	entry->record_size =
		(uint32_t)(RECORD_BASE_SIZE + job->spec.command.len + job->spec.steps.len +
			   job->spec.env.len + job->step_results.len + job->history.len +
			   job->out_tail.len + job->err_tail.len);
}

/* After `witan job set` or a step, or when a job that saves results is queued again. */
static bool has_outdated_flow(const struct job_entry *entry, const struct job *job)
{
	const struct job_class *job_class = entry->flow->job_class;

	if (entry->priority != job->spec.priority ||
	    job_class->size.duration_us != job_size_duration_us(&job->spec, job->step))
		return true;
	return job->state == JOB_QUEUED &&
	       needs_result_room(job) !=
		       ((job_class->required_capabilities & NEEDS_RESULT_ROOM) != 0);
}

static bool has_other_layout(const struct job_entry *entry, const struct job *job)
{
	if (job->spec.layouts.processes == 0 || job_state_is_ended(job->state))
		return false;
	struct resource_set named;
	const struct job_size size = size_of_record(job, &named);
	const struct job_size *old = &entry->flow->job_class->size;

	return size.nodes != old->nodes || size.cpu_percent != old->cpu_percent;
}

/* Sequential steps are one run, without the pauses between them. */
static uint64_t run_start_us(const struct job *job)
{
	uint64_t start_us = job->assigned_us, until_us = job->assigned_us;

	if (job->is_step_view || job_spec_is_gang(&job->spec))
		return start_us;
	for (uint32_t i = job->step; i-- > 0;) {
		const struct step_result result = step_results_at(job->step_results, i);

		/* Of steps that overlap, only one counts. */
		if (result.started_us == 0 || result.started_us > result.ended_us ||
		    result.ended_us > until_us)
			continue;
		start_us -= result.ended_us - result.started_us;
		until_us = result.started_us;
	}
	return start_us;
}

/* A job that was cancelled says nothing about how long it would have run. */
static void record_run(struct job_index *index, const struct job *job)
{
	if (!job_state_is_ended(job->state) || job->state == JOB_CANCELLED || job->is_step_view ||
	    job->assigned_us == 0 || job->spec.timeout_ms > 0 || job->spec.preemptible ||
	    job_size_duration_us(&job->spec, 0) > 0)
		return;
	run_estimates_record(&index->estimates,
			     owner_key_hash(OWNER_OF(index->workers->map, job).key),
			     run_start_us(job), job_ended_us(job));
}

static void copy_from_record(struct job_index *index, struct job_entry *entry,
			     const struct job *job)
{
	const struct worker_entry *worker = job_state_is_assigned(job->state)
						    ? worker_table_find(index->workers, job->worker)
						    : NULL;

	if (!entry->flow && !job_state_is_ended(job->state)) {
		entry->own_placement = job_step_has_own_placement(job, job->step);
		entry->flow = job_index_ref_flow(index, job);
	} else if (entry->flow && has_other_layout(entry, job)) {
		release_worker_slot(index, entry); /* at its old size */
		change_flow(index, entry, ref_flow(index, job, entry->flow->job_class->refusers));
	} else if (entry->flow && has_outdated_flow(entry, job)) {
		change_flow(index, entry, ref_flow(index, job, entry->flow->job_class->refusers));
	}
	if (entry->attempt != job->attempt)
		entry->retry_wait_ended = false;
	if (job->state == JOB_QUEUED)
		set_workers(index, entry, worker_to_avoid(entry, job),
			    entry->own_placement ? id_none : job->workdir_worker);
	update_allocation(entry, job);
	const bool keeps_running = attempt_state_follow_record(entry, job);

	entry->resolves_image = job_attempt(job).step & ATTEMPT_RESOLVES_IMAGE;
	update_queued_count(index, entry, job->state);
	entry->state = job->state;
	entry->ended = job_state_is_ended(job->state);
	entry->on_lost = (uint8_t)job->spec.on_lost;
	entry->priority = (uint8_t)job->spec.priority;
	entry->name_hash = job_name_hash(job->spec.name) % 128;
	entry->step = job->step;
	entry->attempt = job->attempt;
	entry->worker_id = job->state != JOB_QUEUED ? job->worker
			   : entry->own_placement   ? id_none
						    : job->workdir_worker;
	entry->has_workdir = job->workdir_attempt > 0;
	entry->is_retry = job->failed_tries > 0;
	entry->replicate = job->spec.replicate;
	entry->has_checkpoint = job->spec.checkpoint[0] != '\0';
	entry->has_affinity = job->spec.affinity[0] != '\0';
	entry->has_steps = job_spec_step_count(&job->spec) > 1;
	entry->has_moved_results = job->results_kept_until_us > 0;
	entry->has_inputs = job->spec.exec_options.files.inputs.text.len > 0;
	entry->worker_boot = job->worker_boot;
	if (entry->submitted_us != job->submitted_us)
		entry->queue_us = job->submitted_us;
	entry->submitted_us = job->submitted_us;
	if (job->state == JOB_SCHEDULED)
		entry->due_us = job->due_us;
	else if (!keeps_running)
		entry->started_us = 0;
	entry->assigned_us = job->assigned_us;
	entry->run_start_us = run_start_us(job);
	entry->ended_us = job->ended_us;
	entry->stale = worker && job->assigned_us < worker->registered_us;
	copy_results(index, entry, job);
	record_run(index, job);
	link_to_array(index, entry, job);
}

static void free_entry(struct job_index *index, struct job_entry *entry)
{
	release_worker_slot(index, entry);
	leave_flow(index, entry);
	update_queued_count(index, entry, JOB_NONE);
	job_history_update(&index->history, &entry->history, JOB_NONE);
	TAILQ_INSERT_HEAD(&index->free_entries, entry, link);
}

static void remove_step(struct job_index *index, struct job_entry **link)
{
	struct job_entry *step = *link;

	*link = step->next_step;
	free_entry(index, step);
}

/* Make the chain of step entries match the job's parallel block. Entries of remaining steps are
 * reused, and the chain stays sorted by step. */
static void update_step_entries(struct job_index *index, struct job_entry *entry,
				const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	bool parallel =
		!job_state_is_ended(job->state) && !job_is_array(job) && job_in_parallel_block(job);
	uint32_t n = parallel && (job->parallel_steps.len || job->state == JOB_QUEUED)
			     ? parallel_steps_list(job, steps)
			     : 0;
	struct job_entry **cursor = &entry->next_step;

	for (uint32_t i = 0; i < n; i++) {
		struct job view = *job;

		parallel_view_step(&view, &steps[i]);
		while (*cursor && (*cursor)->step < view.step)
			remove_step(index, cursor);
		if (!*cursor || (*cursor)->step != view.step) {
			struct job_entry *step = job_table_allocate(index);

			step->id = entry->id;
			step->parent = entry;
			step->pending_token = entry->pending_token;
			step->next_step = *cursor;
			*cursor = step;
		}
		stop_waiting(index, *cursor);
		copy_from_record(index, *cursor, &view);
		cursor = &(*cursor)->next_step;
	}
	while (*cursor)
		remove_step(index, cursor);
}

static void update_dependencies(struct job_index *index, const struct job *job)
{
	const struct bytes none = {0};
	bool ended = job_state_is_ended(job->state);

	dependency_index_set(&index->dependencies, job->id, ended ? none : job->spec.dependencies);
	if (job->spec.exec_options.files.inputs.text.len > 0 && !job_is_element(job))
		dependency_index_set_inputs(&index->inputs, job);
	if (ended || job_state_is_assigned(job->state))
		dependency_index_mark_dependents(&index->dependencies, job->id, DEPENDENCY_STARTED);
	if (!ended)
		return;
	dependency_index_job_ended(&index->dependencies, job->id);
	dependency_index_mark_dependents(&index->dependencies, job->id,
					 job_succeeded(job) ? DEPENDENCY_FAILED
							    : DEPENDENCY_SUCCEEDED);
	dependency_index_job_ended(&index->inputs, job->id);
}

/* True if applying `job` moves the entry to another job_list. */
static bool changes_list(struct job_index *index, const struct job_entry *entry,
			 const struct job *job)
{
	struct array_state *array = job_index_parent_array(index, entry);

	return array ? array_state_list_for(array, job->state, job->ended_us) !=
			       list_of(index, entry)
		     : job_state_is_ended(job->state) != entry->ended;
}

/* A change to an element can affect whether its array may start another. */
static void reindex_parent_array(struct job_index *index, const struct job_entry *entry)
{
	struct array_state *array = job_index_parent_array(index, entry);

	if (array && array->entry)
		reindex(index, array->entry);
}

struct job_entry *job_index_update(struct job_index *index, const struct job *job)
{
	struct job_entry *entry = job_index_find(index, job->id);
	bool same_list = entry && !changes_list(index, entry, job);
	bool same_order = entry && entry->submitted_us == job->submitted_us;

	if (entry && !same_order)
		job_order_remove(&index->order, entry);
	if (!entry)
		entry = job_table_add(index, job->id);
	else if (!same_list)
		list_remove(index, entry);
	stop_waiting(index, entry);
	if (entry->flow && entry->step != job->step &&
	    (job_step_has_own_placement(job, entry->step) ||
	     job_step_has_own_placement(job, job->step))) {
		release_worker_slot(index, entry);
		leave_flow(index, entry);
	}
	copy_from_record(index, entry, job);
	update_step_entries(index, entry, job);
	if (!same_order)
		job_order_add(&index->order, entry);
	if (!same_list)
		list_add(index, entry);
	reindex_with_steps(index, entry);
	reindex_parent_array(index, entry);
	update_dependencies(index, job);
	return entry;
}

/* Whether the planner may want to start or stop the job. */
static bool awaits_commit_to_change(const struct job_entry *entry)
{
	return job_entry_queued_step(entry)->state == JOB_QUEUED ||
	       (entry->flow && entry->flow->job_class->size.preemptible);
}

void job_index_set_pending(struct job_index *index, struct job_entry *entry, uint64_t token)
{
	struct array_state *array = job_index_parent_array(index, entry);

	must(token == 0 || entry->pending_token == 0);
	must(!entry->parent);
	if (array) {
		array->pending_writes += (token != 0);
		array->pending_writes -= (entry->pending_token != 0);
		if (array->pending_writes == 0) {
			index->fair_queue.version += array->paused;
			array->paused = false;
			array_index_mark_dirty(&index->arrays, array);
		}
	}
	for (struct job_entry *step = entry; step; step = step->next_step)
		step->pending_token = token;
	if (token == 0 && awaits_commit_to_change(entry))
		index->fair_queue.version++;
	reindex_with_steps(index, entry);
	if (token == 0)
		reindex_parent_array(index, entry); /* it may have been paused until now */
}

static void unlink_from_array(struct job_index *index, struct job_entry *entry)
{
	struct array_state *array = index->arrays.slots[entry->array_slot];

	if (array->entry == entry) {
		array->entry = NULL;
	} else {
		array->pending_writes -= (entry->pending_token != 0);
		if (!entry->ended)
			/* The element's creation was rolled back, so its index is free again. */
			array->next_index = array->progress.next_index;
		reindex_parent_array(index, entry);
		array_index_mark_dirty(&index->arrays, array);
	}
	array_index_remove_if_unused(&index->arrays, entry->array_slot);
}

void job_index_remove(struct job_index *index, struct job_entry *entry)
{
	must(!entry->pending_submit && !entry->parent);
	dependency_index_set(&index->dependencies, entry->id, (struct bytes){0});
	dependency_index_job_ended(&index->dependencies, entry->id);
	dependency_index_set(&index->inputs, entry->id, (struct bytes){0});
	dependency_index_job_ended(&index->inputs, entry->id);
	while (entry->next_step)
		remove_step(index, &entry->next_step);
	list_remove(index, entry);
	job_order_remove(&index->order, entry);
	job_table_remove(index, entry->id);
	if (entry->array_slot)
		unlink_from_array(index, entry);
	free_entry(index, entry);
}

static void change_owner(struct job_index *index, struct job_entry *entry, const char *key)
{
	struct flow_key flow_key = job_flow_key(entry->flow);

	flow_key.owner = key;
	change_flow(index, entry, fair_queue_ref_flow(&index->fair_queue, &flow_key));
	reindex(index, entry);
}

void job_index_change_owner(struct job_index *index, const char *from_key, const char *to_key)
{
	for (size_t i = 0; i < index->capacity; i++)
		for (struct job_entry *entry = index->table[i]; entry; entry = entry->next_step)
			if (entry->flow &&
			    strcmp(entry->flow->submitter->owner->key, from_key) == 0)
				change_owner(index, entry, to_key);
}

/* --- rewinding --- */

/* Rewound positions start this long before the rewind, which leaves room for every job. */
#define REWIND_SPAN_US UINT64_C(10000000)

static void requeue_rewound(struct job_index *index, struct job_entry *entry, uint64_t wall_us)
{
	for (; entry; entry = entry->next_step) {
		if (entry->queue_node.linked && entry->queue_node.stamp > wall_us) {
			stop_waiting(index, entry);
			enqueue(index, entry);
		}
	}
}

uint64_t job_index_rewind(struct job_index *index, uint64_t wall_us)
{
	const struct job_order *order = &index->order;
	uint64_t last_us = wall_us > REWIND_SPAN_US ? wall_us - REWIND_SPAN_US : 0;

	for (uint32_t i = 0; i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry && entry->queue_us > last_us && entry->queue_us <= wall_us)
			last_us = entry->queue_us;
	}
	for (uint32_t i = 0; i < order->count; i++) {
		if (!order->slots[i].entry)
			continue;
		struct job_entry *entry = job_index_find(index, order->slots[i].entry->id);
		struct array_state *array = job_index_as_array(index, entry);

		if (entry->queue_us > wall_us)
			entry->queue_us = ++last_us;
		if (array && array->served_us > wall_us)
			array->served_us = ++last_us;
		requeue_rewound(index, entry, wall_us);
	}
	run_estimates_fini(&index->estimates); /* they may include the clock step */
	fair_queue_rewind(&index->fair_queue, wall_us);
	return last_us > wall_us ? last_us : wall_us;
}

/* --- arrays --- */

void job_index_requeue_array(struct job_index *index, struct array_state *array, uint64_t served_us)
{
	must(array->entry);
	array->served_us = served_us;
	stop_waiting(index, array->entry);
	reindex(index, array->entry);
}

bool job_index_next_element(const struct job_index *index, struct array_state *array,
			    uint32_t *element)
{
	while (array->next_index <= array->range.last &&
	       job_index_find(index, job_array_element_id(array->job, array->next_index)))
		array->next_index = job_array_next(&array->range, array->next_index);
	*element = array->next_index;
	return array->next_index <= array->range.last;
}

static void clear_acknowledged(struct job_entry *entry)
{
	for (struct job_entry *step = entry; step; step = step->next_step)
		attempt_state_forget_delivery(step);
}

void job_index_clear_acknowledged(struct job_index *index)
{
	struct job_entry *entry;

	TAILQ_FOREACH (entry, &index->active.entries, link)
		clear_acknowledged(entry);
	for (uint32_t i = 1; i < index->arrays.capacity; i++)
		if (index->arrays.slots[i])
			TAILQ_FOREACH (entry, &index->arrays.slots[i]->active.entries, link)
				clear_acknowledged(entry);
}

/* --- loading --- */

static int compare_by_time(const void *a, const void *b)
{
	const struct job_entry *x = *(struct job_entry *const *)a,
			       *y = *(struct job_entry *const *)b;
	uint64_t x_us = x->ended ? x->ended_us : x->submitted_us;
	uint64_t y_us = y->ended ? y->ended_us : y->submitted_us;

	if (x_us != y_us)
		return x_us < y_us ? -1 : 1;
	return id_cmp(x->id, y->id);
}

/* Create an entry for each job record, without linking it into lists or queues. Returns the number
 * of unreadable records. */
static uint32_t load_entries(struct job_index *index, const struct kv *map)
{
	struct bytes key = state_key_prefix(STATE_JOB), value, name;
	uint32_t unreadable = 0;

	while (kv_next(map, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB) {
		struct job job;

		if (job_decode(value, &job) != OK ||
		    memcmp(job.id.b, name.data, sizeof(job.id.b)) != 0) {
			unreadable++;
			continue;
		}
		struct job_entry *entry = job_table_add(index, job.id);
		copy_from_record(index, entry, &job);
		update_step_entries(index, entry, &job);
		update_dependencies(index, &job);
	}
	return unreadable;
}

void job_index_load(struct job_index *index, const struct kv *map, uint32_t *unreadable)
{
	size_t n = 0;

	for (uint32_t i = 0; i < index->workers->count; i++) {
		struct worker_entry *worker = index->workers->entries[i];

		LIST_INIT(&worker->jobs);
		worker->used_slots = 0;
		worker->vacated_jobs = 0;
		worker->preassigned = 0;
		LIST_INIT(&worker->pinned_jobs);
	}
	for (uint32_t i = 0; i < index->workers->group_count; i++)
		index->workers->groups[i]->active_jobs = 0;
	job_index_fini(index);
	*unreadable = load_entries(index, map);
	struct job_entry **sorted = must_calloc(index->count + 1, sizeof(struct job_entry *));
	for (size_t i = 0; i < index->capacity; i++)
		if (index->table[i])
			sorted[n++] = index->table[i];
	must(n == index->count);
	qsort(sorted, n, sizeof(struct job_entry *), compare_by_time);
	for (size_t i = 0; i < n; i++) {
		list_add(index, sorted[i]);
		reindex_with_steps(index, sorted[i]);
		reindex_parent_array(index, sorted[i]);
	}
	job_order_load(&index->order, sorted, (uint32_t)n);
	free(sorted);
}
