/* Keeps the job index's entries consistent with the job records. */
#include "sched/director/model/job_index.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/model/attempt_state.h"
#include "sched/director/model/job_links.h"
#include "sched/director/model/job_slots.h"
#include "sched/director/model/job_table.h"
#include "sched/director/model/record_flow.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/result_sources.h"
#include "sched/shared/job/records/state_key.h"

/* Of a job's record and key, apart from its longer fields. */
#define RECORD_BASE_SIZE 300u

static_assert(offsetof(struct job_entry, queue_node) == 0, "nodes are cast to entries");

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
	job_history_fini(&index->history);
	array_index_fini(&index->arrays);
	always_list_fini(&index->always);
	run_estimates_fini(&index->estimates);
	job_index_init(index, index->workers);
}

/* --- applying records --- */

/* Counts jobs, not their parallel steps. */
static void update_queued_count(struct job_index *index, const struct job_entry *entry,
				enum job_state to)
{
	if (entry->parent)
		return;
	index->queued_count += to == JOB_QUEUED;
	index->queued_count -= entry->state == JOB_QUEUED;
}

static void update_checkpoint(struct job_index *index, struct job_entry *entry,
			      const struct job *job)
{
	index->lacks_checkpoint_count -= entry->lacks_checkpoint;
	entry->lacks_checkpoint = checkpoint_needs_consent(job);
	index->lacks_checkpoint_count += entry->lacks_checkpoint;
	entry->has_checkpoint_holder = !id_is_none(checkpoint_holder(job));
	entry->has_spare_checkpoint = job->checkpoint.copy == CHECKPOINT_COPY_SPARE;
	if (entry->has_checkpoint_holder) {
		entry->had_checkpoint_holder = true;
	} else {
		entry->has_lost_checkpoint = false;
		entry->checkpoint_move = 0;
	}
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
			job_links_remove_from_list(index, entry);
			TAILQ_INSERT_HEAD(&detached, entry, link);
		}
	array_state_update(&index->arrays, array, job);
	while ((entry = TAILQ_FIRST(&detached))) {
		TAILQ_REMOVE(&detached, entry, link);
		job_links_add_to_list(index, entry);
	}
	array_index_mark_dirty(&index->arrays, array);
}

static void count_output(struct job_index *index, struct job_entry *entry, bool has_output)
{
	if (entry->counts_as_output == has_output)
		return;
	entry->counts_as_output = has_output;
	array_state_count_output(&index->arrays, index->arrays.slots[entry->array_slot],
				 has_output ? 1 : -1);
}

static void link_to_array(struct job_index *index, struct job_entry *entry, const struct job *job)
{
	if (!job_is_array(job) && !job_is_element(job))
		return;
	entry->array_slot = array_index_find_or_add(&index->arrays,
						    job_is_array(job) ? job->id : job->array_id);
	struct array_state *array = index->arrays.slots[entry->array_slot];
	count_output(index, entry,
		     entry->ended && job_is_element(job) &&
			     (job->out_size > 0 || job->err_size > 0));
	if (entry->ended && job_is_element(job)) {
		array->results.keep_s = (uint32_t)max_u64(
			array->results.keep_s, max_u64(entry->results_keep_s, job->results.keep_s));
		array->may_have_results = array->may_have_results || job_may_have_results(job);
		if (job->results.output_bytes > 0)
			array->last_output_us = max_u64(array->last_output_us, job->ended_us);
	}
	if (job->assigned_us > 0 &&
	    (array->started_us == 0 || job->assigned_us < array->started_us))
		array->started_us = job->assigned_us;
	if (job->array_index > array->highest_index)
		array->highest_index = job->array_index;
	if (!job_is_array(job))
		return;
	array->entry = entry;
	update_array(index, array, job);
}

/* job_links_update() adds it to the worker. */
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

static enum results_fate results_fate_of(const struct job *job)
{
	const bool saved_nothing =
		job->attempt == 0 ||
		(job_spec_step_count(&job->spec) == 1 && job->results.keep_s > 0 &&
		 job->results.bytes == 0 && !result_sources_have_stand_in(job));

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

bool job_may_have_results(const struct job *job)
{
	const bool has_reported_all = job->results.keep_s > 0 && job->losses.count == 0;

	if (job->attempt == 0)
		return false;
	return !has_reported_all || job->results.bytes > 0 || result_sources_have_stand_in(job) ||
	       unpacked_files_count(&job->results.unpacked) > 0;
}

/* For results that ended below SCHEMA_TERMS, this is only an estimate. */
static void note_term(struct job_index *index, const struct job_entry *entry, const struct job *job)
{
	uint64_t until_us = entry->results_until_s * SECOND_US;

	if (entry->results_until_s == UINT32_MAX ||
	    (until_us == 0 && job->results.keep_s == KEEP_UNTIL_FETCHED))
		return;
	if (until_us == 0)
		until_us = job->ended_us + max_u64(entry->results_keep_s, TERM_S) * SECOND_US;
	index->last_term_us = max_u64(index->last_term_us, until_us);
}

static uint32_t round_up_to_seconds(uint64_t time_us)
{
	return (uint32_t)min_u64(time_us / SECOND_US + (time_us % SECOND_US != 0), UINT32_MAX);
}

static uint32_t round_up_to_kib(uint64_t bytes)
{
	return (uint32_t)min_u64(bytes / 1024 + (bytes % 1024 != 0), UINT32_MAX);
}

static void copy_results_size(struct job_entry *entry, const struct job *job)
{
	struct result_source sources[STEPS_MAX];
	uint64_t bytes = job->results.bytes;

	/* The record has no size for an earlier attempt's archive, but that still counts as one. */
	if (bytes == 0 && entry->results_fate != RESULTS_ABSENT &&
	    result_sources_have_stand_in(job))
		bytes = 1;
	entry->results_kib = job_is_array(job) || job->is_step_view ? 0 : round_up_to_kib(bytes);
	entry->output_kib =
		entry->results_kib > 0 ? round_up_to_kib(job->out_size + job->err_size) : 0;
	if (entry->results_kib == 0)
		return;
	entry->has_scattered_results = result_sources_list(job, sources) != 1 ||
				       !id_equal(sources[0].worker, entry->worker_id);
}

static void copy_results(struct job_index *index, struct job_entry *entry, const struct job *job)
{
	const uint64_t moved_us =
		max_u64(job->results_kept_until_us, job->ended_us) - job->ended_us;
	const uint32_t moved_s = round_up_to_seconds(moved_us);
	const uint32_t keep_s =
		job->results.keep_s == KEEP_UNTIL_FETCHED ? TERM_S : job->results.keep_s;

	entry->results_fate = results_fate_of(job);
	entry->has_unpacked = unpacked_files_count(&job->results.unpacked) > 0;
	entry->has_copy = entry->has_copy && entry->ended;
	entry->moves_interim_results = false; /* they may be another attempt's now */
	entry->results_keep_s = entry->ended ? (uint32_t)max_u64(keep_s, moved_s) : 0;
	entry->results_until_s = round_up_to_seconds(job->results.until_us);
	entry->recurs = job->spec.service[0] != '\0' || job->spec.calendar[0] != '\0';
	entry->results_were_read = job->results.was_read;
	entry->results_were_received = entry->results_were_received && entry->ended;
	copy_results_size(entry, job);
	entry->unread_kib = job->is_step_view ? 0 : round_up_to_kib(job->results.output_bytes);
	index->last_term_us = max_u64(index->last_term_us, job->results.output_until_us);
	const bool has_results = entry->results_fate != RESULTS_ABSENT || entry->has_unpacked;

	if (!has_results && entry->unread_kib == 0)
		return;
	if (has_results && entry->ended)
		note_term(index, entry, job);
	entry->record_size =
		(uint32_t)(RECORD_BASE_SIZE + job->spec.command.len + job->spec.steps.len +
			   job->spec.env.len + job->spec.inherited_env.len + job->step_results.len +
			   job->history.len + job->out_tail.len + job->err_tail.len);
}

/* Sequential steps are one run, without the pauses between them. */
static uint64_t run_start_us(const struct job *job)
{
	uint64_t start_us = job->assigned_us, until_us = start_us;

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
static void record_run(struct job_index *index, const struct job_entry *entry,
		       const struct job *job)
{
	if (!job_state_is_ended(job->state) || job->state == JOB_CANCELLED || job->is_step_view ||
	    job->assigned_us == 0 || job->spec.timeout_ms > 0 || job->spec.preemptible ||
	    job_size_duration_us(&job->spec, 0) > 0)
		return;
	run_estimates_record(&index->estimates, entry->owner_hash, run_start_us(job),
			     job_ended_us(job));
}

struct bytes job_title(const struct job *job)
{
	struct unpack u;

	if (job->spec.name[0])
		return bytes_str(job->spec.name);
	if (job->step >= job_spec_step_count(&job->spec) ||
	    unpack_init_array(&u, job_spec_step(&job->spec, job->step).command) == 0)
		return BYTES("");
	const struct bytes program = unpack_text(&u, SIZE_MAX);
	size_t start = program.len;

	while (start > 0 && program.data[start - 1] != '/')
		start--;
	return text_prefix(bytes_of(program.data + start, program.len - start), NAME_MAX_LEN);
}

uint32_t job_title_hash(struct bytes title)
{
	uint8_t folded[NAME_MAX_LEN];
	size_t len = 0;

	for (; len < title.len && len < sizeof(folded); len++)
		folded[len] = (uint8_t)tolower(title.data[len]);
	return crc32c(0, bytes_of(folded, len)) % JOB_NAME_HASHES;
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
	} else if (entry->flow && record_has_other_layout(entry, job)) {
		job_slots_release(index, entry); /* at its old size */
		job_links_change_flow(
			index, entry,
			record_ref_flow(index, job, entry->flow->job_class->refusers));
	} else if (entry->flow && record_has_other_flow(entry, job)) {
		job_links_change_flow(
			index, entry,
			record_ref_flow(index, job, entry->flow->job_class->refusers));
	}
	if (entry->attempt != job->attempt)
		entry->retry_wait_ended = false;
	if (job->state == JOB_QUEUED)
		job_links_set_workers(index, entry, record_worker_to_avoid(entry, job),
				      entry->own_placement ? id_none : job->workdir_worker);
	update_allocation(entry, job);
	const bool keeps_running = attempt_state_follow_record(entry, job);

	entry->resolves_image = job_attempt(job).step & ATTEMPT_RESOLVES_IMAGE;
	update_queued_count(index, entry, job->state);
	update_checkpoint(index, entry, job);
	entry->state = job->state;
	entry->ended = job_state_is_ended(job->state);
	entry->element_wait = element_wait_of(job);
	entry->on_lost = (uint8_t)job->spec.on_lost;
	entry->priority = (uint8_t)job->spec.priority;
	entry->lease_ms = job->spec.lease_ms;
	entry->is_always = job->spec.always;
	entry->room = job->always.room;
	entry->inherits_place = job->always.inherits_place;
	entry->name_hash = job_title_hash(job_title(job)) % JOB_NAME_HASHES;
	entry->step = job->step;
	entry->attempt = job->attempt;
	entry->port_shift = (uint8_t)job->port_shift;
	entry->worker_id = job->state != JOB_QUEUED ? job->worker
			   : entry->own_placement   ? id_none
						    : job->workdir_worker;
	entry->has_workdir = job->workdir_attempt > 0;
	entry->is_retry = job_has_start_delay(job);
	entry->replicate = job->spec.replicate;
	entry->has_checkpoint = job->spec.checkpoint[0] != '\0';
	entry->has_affinity = job->spec.affinity[0] != '\0';
	entry->is_packing_job = launch_is_packing_job(&job->spec);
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
	if (!entry->parent &&
	    (entry->ended || job_is_array(job) || job->results.bytes > 0 || entry->has_checkpoint))
		entry->owner_hash = owner_key_hash(OWNER_OF(index->workers->map, job).key);
	copy_results(index, entry, job);
	record_run(index, entry, job);
	link_to_array(index, entry, job);
}

static void free_entry(struct job_index *index, struct job_entry *entry)
{
	index->lacks_checkpoint_count -= entry->lacks_checkpoint;
	job_slots_release(index, entry);
	job_links_leave_flow(index, entry);
	update_queued_count(index, entry, JOB_NONE);
	job_history_update(&index->history, &entry->history, JOB_NONE, 0);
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
		job_links_stop_waiting(index, *cursor);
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

/* True if applying `job` moves the entry to another job_list, or within a sorted one. */
static bool changes_list(struct job_index *index, const struct job_entry *entry,
			 const struct job *job)
{
	struct array_state *array = job_index_parent_array(index, entry);
	const struct element_status status = {job->state, element_wait_of(job), job->attempt,
					      job->ended_us};

	if (entry->element_wait == ELEMENT_CHANGED && entry->priority != job->spec.priority)
		return true;
	return array ? array_state_list_for(array, status) != job_links_list_of(index, entry)
		     : job_state_is_ended(job->state) != entry->ended;
}

/* Call for an element's first record. The arrays that follow its array find those in turn
 * themselves. */
static void tell_followers(struct job_index *index, const struct array_state *array,
			   uint32_t element)
{
	if (element <= array->next_index)
		return;
	for (const struct dependency_edge *edge =
		     dependency_index_first_edge(&index->dependencies, array->job);
	     edge; edge = TAILQ_NEXT(edge, link)) {
		if (edge->condition != DEPENDENCY_CORRESPONDING)
			continue;
		const struct job_entry *entry = job_index_find(index, edge->dependent->job);
		struct array_state *follower = entry ? job_index_as_array(index, entry) : NULL;

		if (!follower || !follower->out_of_turn.is_current)
			continue;
		if (follower->out_of_turn.count < index->count)
			index_stack_push(&follower->out_of_turn, element);
		else /* the records are now the shorter list */
			index_stack_reset(&follower->out_of_turn);
	}
}

/* After an array was stopped or resumed. */
static void update_element_links(struct job_index *index, const struct array_state *array)
{
	for (struct job_entry *element = job_list_first(&array->active); element;
	     element = job_list_next(element))
		job_links_update_with_steps(index, element);
}

struct job_entry *job_index_update(struct job_index *index, const struct job *job)
{
	struct job_entry *entry = job_index_find(index, job->id);
	const bool is_new = !entry;
	const bool was_stopped = entry && entry->state == JOB_STOPPED;
	bool same_list = entry && !changes_list(index, entry, job);
	bool same_order = entry && entry->submitted_us == job->submitted_us;

	if (entry && !same_order)
		job_order_remove(&index->order, entry);
	if (!entry)
		entry = job_table_add(index, job->id);
	else if (!same_list)
		job_links_remove_from_list(index, entry);
	job_links_stop_waiting(index, entry);
	if (entry->flow && entry->step != job->step &&
	    (job_step_has_own_placement(job, entry->step) ||
	     job_step_has_own_placement(job, job->step))) {
		job_slots_release(index, entry);
		job_links_leave_flow(index, entry);
	}
	copy_from_record(index, entry, job);
	update_step_entries(index, entry, job);
	if (same_order)
		job_order_note_change(&index->order, entry);
	else
		job_order_add(&index->order, entry);
	if (!same_list)
		job_links_add_to_list(index, entry);
	job_links_update_with_steps(index, entry);
	job_links_update_parent_array(index, entry);
	if (job_is_array(job) && was_stopped != (job->state == JOB_STOPPED))
		update_element_links(index, job_index_as_array(index, entry));
	update_dependencies(index, job);
	if (is_new && job_is_element(job))
		tell_followers(index, job_index_parent_array(index, entry), job->array_index);
	return entry;
}

/* Whether the planner may want to start or stop the job. */
static bool awaits_commit_to_change(const struct job_entry *entry)
{
	return job_entry_queued_step(entry)->state == JOB_QUEUED ||
	       entry->element_wait != ELEMENT_NOT_WAITING ||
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
			if (array->paused)
				fair_queue_request_plan(&index->fair_queue);
			array->paused = false;
			array_index_mark_dirty(&index->arrays, array);
		}
	}
	for (struct job_entry *step = entry; step; step = step->next_step)
		step->pending_token = token;
	if (token == 0 && awaits_commit_to_change(entry))
		fair_queue_request_plan(&index->fair_queue);
	/* Only scheduled entries have links that depend on the token. */
	if (!entry->stages_task_end)
		job_links_update_with_steps(index, entry);
	if (token != 0)
		return;
	entry->stages_task_end = false;
	job_links_update_parent_array(index, entry); /* it may have been paused until now */
}

void job_index_stage_task_end(struct job_index *index, struct job_entry *entry,
			      const struct job *job, const struct parallel_step *task,
			      uint64_t token)
{
	struct job view = *job;

	must(entry->state == job->state && job_state_is_ended(task->state));
	entry->stages_task_end = true;
	job_index_set_pending(index, entry, token);
	copy_from_record(index, entry, job);
	job_order_note_change(&index->order, entry);
	parallel_view_step(&view, task);
	struct job_entry *step = job_index_find_step(index, job_attempt(&view));

	must(step->parent == entry);
	copy_from_record(index, step, &view);
	job_links_update(index, step);
}

static void unlink_from_array(struct job_index *index, struct job_entry *entry)
{
	struct array_state *array = index->arrays.slots[entry->array_slot];

	if (array->entry == entry) {
		array->entry = NULL;
		job_index_mark_element_dependents(index, array);
	} else {
		array->pending_writes -= (entry->pending_token != 0);
		count_output(index, entry, false);
		if (!entry->ended)
			array_state_rewind(array);
		job_links_update_parent_array(index, entry);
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
	job_links_remove_from_list(index, entry);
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
	job_links_change_flow(index, entry, fair_queue_ref_flow(&index->fair_queue, &flow_key));
	job_links_update(index, entry);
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
			job_links_stop_waiting(index, entry);
			job_links_enqueue(index, entry);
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
		if (array && array->taken_us > wall_us)
			array->taken_us = 0; /* it would cover elements that have yet to end */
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
	job_links_stop_waiting(index, array->entry);
	job_links_update(index, array->entry);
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

void job_index_clear_elements(struct job_index *index, struct array_state *array, uint32_t below)
{
	if (array->cleared_index == below)
		return;
	array->cleared_index = below;
	fair_queue_request_plan(&index->fair_queue);
	job_links_update(index, array->entry);
}

void job_index_mark_element_dependents(struct job_index *index, const struct array_state *array)
{
	if (array->next_index > array->range.last)
		return;
	dependency_index_mark_elements(&index->dependencies, array->job, &array->range);
	dependency_index_mark_elements(&index->inputs, array->job, &array->range);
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

		job_slots_reset_worker(worker);
		delivery_reset_worker(worker);
		job_links_reset_worker(worker);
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
		job_links_add_to_list(index, sorted[i]);
		job_links_update_with_steps(index, sorted[i]);
		job_links_update_parent_array(index, sorted[i]);
	}
	job_order_load(&index->order, sorted, (uint32_t)n);
	free(sorted);
}
