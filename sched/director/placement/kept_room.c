/* Finds the jobs with `always` that keep room while they do not run. */
#include "sched/director/placement/kept_room.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/fit.h"
#include "sched/director/placement/placement.h"

static bool may_keep_room(const struct job_entry *entry)
{
	return entry->state == JOB_SCHEDULED && job_size_any(&entry->flow->job_class->size);
}

bool kept_room_exists(const struct job_index *index)
{
	for (uint32_t i = 0; i < index->always.count; i++)
		if (may_keep_room(index->always.entries[i]))
			return true;
	return false;
}

static bool has_room(const struct worker_entry *worker, const struct job_entry *entry)
{
	const struct job_need need = fit_need_on(worker, &entry->flow->job_class->size);

	return fit_check(worker, &need, NULL) == FIT_OK;
}

static bool never_frees_room(const struct job_entry *job, const void *)
{
	return job->is_always;
}

/* One that has room, or else each in turn, because its jobs may never end. NULL if there is none. */
static const struct worker_entry *find_alternative(const struct worker_table *table,
						   const struct job_entry *entry, struct id failing)
{
	const struct placement_requirements req = placement_flow_requirements(table, entry->flow);
	const struct worker_entry *full = NULL;

	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const uint32_t member = (entry->attempt + i) % req.group->member_count;
		const struct worker_entry *worker = req.group->members[member].worker;

		if (id_equal(worker->id, failing))
			continue;
		const enum placement_reject reject = placement_check(table, worker, &req);

		if (reject == PLACEMENT_OK)
			return worker;
		if (reject == PLACEMENT_NO_ROOM && !full &&
		    fit_always_beside(worker, &req.need, never_frees_room, nullptr))
			full = worker;
	}
	return full;
}

struct room_list {
	struct kept_room *items;
	uint32_t count, capacity;
};

static void add_room(struct room_list *list, struct job_entry *entry,
		     const struct worker_entry *worker)
{
	const bool is_second = list->count > 0 && list->items[list->count - 1].job == entry;

	GROW(list->items, list->capacity, list->count + 1, 4);
	list->items[list->count++] = (struct kept_room){entry, worker->table_index, is_second};
}

static void add_rooms_of(struct room_list *list, const struct plan_request *request,
			 struct job_entry *entry)
{
	const struct worker_table *table = request->index->workers;
	struct job_hints hints;

	if (!may_keep_room(entry) || !always_limits_allow(request->index, entry->flow))
		return;
	request->read_hints(request->context, entry, &hints);
	const struct worker_entry *last = worker_table_find(table, hints.last_worker);
	const struct worker_entry *other =
		hints.keeps_failing ? find_alternative(table, entry, hints.last_worker) : NULL;

	if (last && has_room(last, entry))
		add_room(list, entry, last);
	if (other)
		add_room(list, entry, other);
}

static int compare_rooms(const void *a, const void *b)
{
	const struct kept_room *x = a, *y = b;

	if (x->worker != y->worker)
		return x->worker < y->worker ? -1 : 1;
	return id_cmp(x->job->id, y->job->id);
}

uint32_t kept_room_list(const struct plan_request *request, struct kept_room **out)
{
	const struct always_list *jobs = &request->index->always;
	struct room_list list = {0};

	for (uint32_t i = 0; i < jobs->count; i++)
		add_rooms_of(&list, request, jobs->entries[i]);
	if (list.count > 1)
		qsort(list.items, list.count, sizeof(*list.items), compare_rooms);
	*out = list.items;
	return list.count;
}
