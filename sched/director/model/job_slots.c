/* Counts the assigned jobs for their workers, groups and owners. */
#include "sched/director/model/job_slots.h"

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"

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

static uint32_t *count_of(struct worker_entry *worker, const struct job_entry *entry)
{
	return entry->is_always ? &worker->always_count : &worker->used_slots;
}

void job_index_vacate(struct job_index *index, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (entry->has_vacated)
		return;
	must(*count_of(worker, entry) > 0);
	worker_group_remove_active(index->workers, entry->flow->job_class->group);
	fair_queue_remove_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
	entry->has_vacated = true;
	(*count_of(worker, entry))--;
	worker->vacated_jobs++;
	attempt_state_release_slot(entry);
	if (entry->allocation) {
		LIST_REMOVE(entry->allocation, link);
		worker_entry_refresh_room(worker);
	}
}

void job_slots_release(struct job_index *index, struct job_entry *entry)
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

void job_slots_occupy(struct job_index *index, struct job_entry *entry)
{
	struct worker_entry *worker = worker_table_add(index->workers, entry->worker_id);

	if (!worker)
		return;
	entry->worker = worker;
	if (entry->allocation)
		update_held_size(entry, !find_sibling(worker, entry));
	LIST_INSERT_HEAD(&worker->jobs, entry, worker_link);
	(*count_of(worker, entry))++;
	if (entry->allocation) {
		LIST_INSERT_HEAD(&worker->allocations.list, entry->allocation, link);
		worker_entry_refresh_room(worker);
	}
	worker_group_add_active(index->workers, entry->flow->job_class->group);
	fair_queue_add_running(&index->fair_queue, entry->flow, job_entry_held_size(entry));
}

void job_slots_reset_worker(struct worker_entry *worker)
{
	LIST_INIT(&worker->jobs);
	worker->used_slots = 0;
	worker->always_count = 0;
	worker->vacated_jobs = 0;
}
