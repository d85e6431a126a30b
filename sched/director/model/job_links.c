/* Links and unlinks the entries of the job index. */
#include "sched/director/model/job_links.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/director/model/job_slots.h"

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

struct job_list *job_links_list_of(struct job_index *index, const struct job_entry *entry)
{
	struct array_state *array = job_index_parent_array(index, entry);

	if (array)
		return array_state_list_for(
			array, (struct element_status){entry->state, entry->element_wait,
						       entry->attempt, entry->ended_us});
	return job_state_is_ended(entry->state) ? &index->ended : &index->active;
}

void job_links_add_to_list(struct job_index *index, struct job_entry *entry)
{
	struct job_list *list = job_links_list_of(index, entry);
	struct array_state *array = job_index_parent_array(index, entry);

	list->count++;
	if (entry->is_always && list == &index->active)
		always_list_add(&index->always, entry);
	if (!array) {
		TAILQ_INSERT_TAIL(&list->entries, entry, link);
		return;
	}
	array_state_link(array, list, entry);
	array_index_list_changed(&index->arrays, array, list, 1);
}

void job_links_remove_from_list(struct job_index *index, struct job_entry *entry)
{
	struct job_list *list = job_links_list_of(index, entry);
	struct array_state *array = job_index_parent_array(index, entry);

	must(list->count > 0);
	list->count--;
	if (entry->is_always && list == &index->active) {
		always_list_remove(&index->always, entry);
		fair_queue_request_plan(&index->fair_queue); /* it may have kept room */
	}
	if (!array) {
		TAILQ_REMOVE(&list->entries, entry, link);
		return;
	}
	array_state_unlink(array, list, entry);
	array_index_list_changed(&index->arrays, array, list, -1);
	if (list == &array->active) /* that makes room within its max_parallel */
		fair_queue_request_plan(&index->fair_queue);
}

/* After each element an array goes behind its submitter's other jobs. */
static uint64_t queue_stamp(const struct job_index *index, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(index, entry);

	return array && array->served_us ? array->served_us
					 : (entry->parent ? entry->parent : entry)->queue_us;
}

void job_links_enqueue(struct job_index *index, struct job_entry *entry)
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

void job_links_stop_waiting(struct job_index *index, struct job_entry *entry)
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

void job_links_leave_flow(struct job_index *index, struct job_entry *entry)
{
	count_as_queued(entry, false);
	job_links_stop_waiting(index, entry);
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

	if (entry->state != JOB_QUEUED || job_index_in_stopped_array(index, entry))
		return false;
	return !array || (array_state_count_startable(array) > 0 && !entry->awaits_reader);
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

void job_links_update(struct job_index *index, struct job_entry *entry)
{
	bool parallel = !entry->parent && entry->next_step;
	bool placeable = !parallel && is_placeable(index, entry);
	bool assigned = !parallel && job_state_is_assigned(entry->state);
	bool scheduled = !parallel && entry->state == JOB_SCHEDULED && entry->pending_token == 0;

	if (entry->worker && (!assigned || !id_equal(entry->worker->id, entry->worker_id)))
		job_slots_release(index, entry);
	if (!placeable && !scheduled)
		job_links_stop_waiting(index, entry);
	else if (placeable && !entry->queue_node.linked)
		job_links_enqueue(index, entry);
	else if (scheduled && entry->timer.index == 0)
		timer_heap_add(&index->timers, &entry->timer, entry->due_us);
	if (!entry->worker && assigned)
		job_slots_occupy(index, entry);
	if (job_state_is_ended(entry->state))
		job_links_leave_flow(index, entry);
	if (!entry->parent && !job_index_parent_array(index, entry)) {
		job_history_update(&index->history, &entry->history, entry->state,
				   entry->owner_hash);
		count_as_queued(entry, entry->flow && !job_state_is_assigned(entry->state));
	}
}

void job_links_update_with_steps(struct job_index *index, struct job_entry *entry)
{
	for (job_links_update(index, entry), entry = entry->next_step; entry;
	     entry = entry->next_step)
		job_links_update(index, entry);
}

void job_links_update_parent_array(struct job_index *index, const struct job_entry *entry)
{
	struct array_state *array = job_index_parent_array(index, entry);

	if (array && array->entry)
		job_links_update(index, array->entry);
}

void job_links_set_workers(struct job_index *index, struct job_entry *entry, struct id failed,
			   struct id pinned)
{
	struct job_flow *old = entry->flow;
	struct flow_key key = job_flow_key(old);

	key.failed_worker = id_is_none(pinned) ? failed : id_none;
	key.pinned_worker = pinned;
	if (id_equal(old->job_class->failed_worker, key.failed_worker) &&
	    id_equal(old->job_class->pinned_worker, pinned))
		return;
	job_slots_release(index, entry);
	entry->flow = fair_queue_ref_flow(&index->fair_queue, &key);
	fair_queue_unref_flow(&index->fair_queue, old);
}

void job_index_end_retry_wait(struct job_index *index, struct job_entry *entry)
{
	entry->retry_wait_ended = true;
	job_links_stop_waiting(index, entry);
	job_links_set_workers(index, entry, id_none, id_none);
	job_links_enqueue(index, entry);
}

void job_links_change_flow(struct job_index *index, struct job_entry *entry, struct job_flow *flow)
{
	struct job_flow *old = entry->flow;

	job_links_stop_waiting(index, entry);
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
	job_links_change_flow(index, entry, fair_queue_ref_flow(&index->fair_queue, &key));
}

void job_links_reset_worker(struct worker_entry *worker)
{
	LIST_INIT(&worker->pinned_jobs);
}
