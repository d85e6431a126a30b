/* Copies what the planner needs out of the job index. */
#include "sched/director/placement/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/model/slot_limit.h"
#include "sched/director/placement/admin_exec.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/choice.h"
#include "sched/director/placement/kept_room.h"
#include "sched/director/placement/window_fit.h"
#include "sched/director/placement/worker_set.h"

/* Workers to visit for eligibility, beside a few for each flow. A submitter may use half of what is
 * left, so that its jobs do not keep those of others out. The rest waits for the next pass. */
#define ELIGIBILITY_BUDGET   400000
#define ELIGIBILITY_PER_FLOW 16
/* Likewise to find the flows that are too large. Those that it does not reach stay in the plan. */
#define SIZE_CHECK_BUDGET   100000
#define SIZE_CHECK_PER_FLOW 4

/* --- Limits --- */

static int64_t capacity_of(uint64_t limit)
{
	return limit_is_number(limit) && limit < INT64_MAX ? (int64_t)limit : INT64_MAX;
}

static uint32_t add_count_limit(struct snapshot *s, int64_t count)
{
	GROW(s->limits, s->limit_capacity, s->limit_count + 1, 4);
	s->limits[s->limit_count].dims = 1;
	s->limits[s->limit_count].max_parallel = 0;
	s->limits[s->limit_count].capacity[DIM_SLOTS] = count;
	s->limits[s->limit_count].bounds[DIM_SLOTS] = BOUND_RUNNING;
	return s->limit_count++;
}

static void add_named_limits(struct plan_limit *limit, const struct owner_limits *limits,
			     enum owner_bound first_bound, const struct owner_limits *overriding)
{
	for (uint32_t i = 0; limits && i < limits->resource_count; i++) {
		const struct resource_limit *item = &limits->resources[i];

		if (owner_limits_find_resource(overriding, item->name))
			continue;
		limit->names[limit->dims] = item->name;
		limit->bounds[limit->dims] = first_bound + i;
		limit->capacity[limit->dims++] = capacity_of(item->value);
	}
}

static uint32_t add_owner_limit(struct snapshot *s, const struct owner_table *table,
				const struct owner_entry *owner)
{
	if (LIST_EMPTY(&owner->submitters) || !owner_has_size_limits(table, owner))
		return NO_INDEX;
	const uint32_t index =
		add_count_limit(s, capacity_of(owner_limit(table, owner, LIMIT_RUNNING)));
	struct plan_limit *limit = &s->limits[index];

	limit->dims = DIM_NAMED;
	limit->capacity[DIM_CPU] = capacity_of(owner_limit(table, owner, LIMIT_CPU));
	limit->capacity[DIM_MEMORY] = capacity_of(owner_limit(table, owner, LIMIT_MEMORY));
	limit->bounds[DIM_CPU] = BOUND_CPU;
	limit->bounds[DIM_MEMORY] = BOUND_MEMORY;
	add_named_limits(limit, owner->limits, BOUND_NAMED, NULL);
	add_named_limits(limit, table->defaults, BOUND_NAMED + LIMIT_RESOURCES_MAX, owner->limits);
	return index;
}

static void find_limits(const struct snapshot *s, const struct job_flow *flow,
			uint32_t out[SCOPE_COUNT])
{
	const uint32_t group = flow->job_class->group->table_index;

	out[SCOPE_OWNER] = s->owners[flow->submitter->owner->table_index].limit;
	out[SCOPE_CLUSTER] = s->groups[0].limit;
	out[SCOPE_GROUP] = group == 0 ? NO_INDEX : s->groups[group].limit;
	out[SCOPE_ARRAY] = NO_INDEX;
}

void plan_limit_amounts(const struct plan_limit *limit, const struct job_size *size, uint32_t slots,
			uint32_t nodes, int64_t out[DIMS_MAX])
{
	out[DIM_SLOTS] = (int64_t)slots * nodes;
	/* So that a sum over all tasks cannot overflow. */
	out[DIM_CPU] = MIN(size->cpu_percent, INT64_C(1) << 50) * nodes;
	out[DIM_MEMORY] = MIN(size->memory, INT64_C(1) << 50) * nodes;
	for (uint32_t k = DIM_NAMED; k < limit->dims; k++) {
		const struct resource *item =
			size->named ? resource_set_find(size->named, limit->names[k]) : NULL;

		out[k] = item ? (int64_t)item->count * nodes : 0;
	}
}

/* `old` is the job that it replaces, if that still runs and so counts as a task. */
static void take_place(struct snapshot *s, const struct job_entry *entry,
		       const struct job_entry *old)
{
	const struct job_size size = job_flow_counted_size(entry->flow);
	uint32_t limits[SCOPE_COUNT], old_limits[SCOPE_COUNT];

	find_limits(s, entry->flow, limits);
	if (old)
		find_limits(s, old->flow, old_limits);
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++) {
		if (limits[scope] == NO_INDEX)
			continue;
		struct plan_limit *limit = &s->limits[limits[scope]];
		int64_t needed[DIMS_MAX], held[DIMS_MAX] = {0};

		plan_limit_amounts(limit, &size, 1, 1, needed);
		if (old && old_limits[scope] == limits[scope])
			plan_limit_amounts(limit, job_entry_held_size(old), 1, 1, held);
		for (uint32_t k = 0; k < limit->dims; k++)
			if (limit->capacity[k] != INT64_MAX && needed[k] > held[k])
				limit->capacity[k] -= MIN(needed[k] - held[k], limit->capacity[k]);
	}
}

/* The places of jobs with `always` that do not run are not for other jobs; see always_limits.h. */
static void read_kept_places(struct snapshot *s)
{
	const struct job_index *index = s->request.index;

	for (uint32_t i = 0; s->limit_count > 0 && i < index->always.count; i++) {
		const struct job_entry *entry = index->always.entries[i];

		if (always_limits_keeps_place(index, entry))
			take_place(s, entry, always_limits_find_running_predecessor(index, entry));
	}
}

/* --- Workers, groups and owners --- */

static uint32_t slots_of(const struct worker_table *table, const struct worker_entry *worker)
{
	if (worker->planned.state & WORKER_RUNS_PINNED)
		return worker_entry_pinned_slots(table, worker);
	if (worker->planned.state & WORKER_RUNS_ADMIN_EXEC)
		return admin_exec_slots(table, worker);
	return worker->slots;
}

static void read_workers(struct snapshot *s, const struct worker_table *table)
{
	s->worker_count = table->count;
	s->workers = grow_resize(NULL, table->count + 1, sizeof(*s->workers));
	s->awaited = worker_set_new(table->count);
	s->windows = table->windows;
	if (table->windows)
		s->window_masks = window_table_masks(table->windows, table);
	for (uint32_t i = 0; i < table->count; i++) {
		struct worker_entry *worker = table->entries[i];
		const uint32_t assigned_max = worker->slots + MIN(worker->slots, PREASSIGNED_MAX);

		worker_entry_set_table_index(worker, i);
		s->workers[i] = (struct plan_worker){
			.entry = worker,
			.state = worker->planned.state,
			/* Each task takes a slot in a plan, so jobs with `always` bring their own. */
			.slots = MAX(slots_of(table, worker), 1) + worker->always_count,
			.whole = job_size_of_worker(&(struct job_size){0}, &worker->capacity)};
		worker_set_put(s->awaited, i, worker->planned.state & WORKER_AWAITED);
		if (worker->planned.state & WORKER_PREASSIGNS)
			s->workers[i].extra_slots =
				assigned_max - MAX(worker->used_slots, worker->slots);
	}
}

static void read_groups(struct snapshot *s, const struct worker_table *table)
{
	s->group_count = table->group_count;
	s->groups = grow_resize(NULL, table->group_count + 1, sizeof(*s->groups));
	for (uint32_t i = 0; i < table->group_count; i++) {
		struct worker_group *group = table->groups[i];
		const uint32_t max_active = group->record.max_active;

		group->table_index = i;
		s->groups[i] = (struct plan_group){
			.limit = max_active ? add_count_limit(s, max_active) : NO_INDEX};
		if (group->ref_count == 0)
			continue;
		worker_group_refresh(table, group);
		s->groups[i].next_member[0] = choice_next_member(group);
		s->groups[i].next_member[1] = group->next_preemptible_member;
	}
}

static void read_owners(struct snapshot *s, const struct job_index *index)
{
	const struct owner_table *table = &index->fair_queue.owners;

	s->owner_count = table->count;
	s->owners = grow_resize(NULL, table->count + 1, sizeof(*s->owners));
	for (uint32_t i = 0; i < table->count; i++) {
		struct owner_entry *owner = table->entries[i];
		const uint64_t estimate_us =
			run_estimates_get_us(&index->estimates, owner->key_hash);

		owner->table_index = i;
		s->owners[i] = (struct plan_owner){
			.entry = owner,
			.account = owner->share,
			.use_s = s->request.repeats_plan
					 ? owner->share.planned_use_s
					 : fair_share_use_s(&s->share, &owner->share),
			.limit = add_owner_limit(s, table, owner),
			.estimate_ms = estimate_us ? (int64_t)MAX(estimate_us / 1000, 1)
						   : s->request.long_running_after_ms};
	}
}

static void read_slot_limits(struct snapshot *s, const struct owner_table *owners)
{
	for (uint32_t i = 0; i < s->worker_count; i++) {
		const struct slot_limit *limit = s->workers[i].entry->slot_limit;

		for (uint32_t k = 0; limit && k < limit->owner_count; k++) {
			const struct owner_entry *owner =
				owner_table_find(owners, limit->owners[k].key);

			if (owner)
				s->owners[owner->table_index].has_slot_limit = true;
		}
	}
}

static int64_t duration_of(const struct snapshot *s, const struct job_flow *flow)
{
	const uint64_t limit_us = flow->job_class->size.duration_us;

	return limit_us ? (int64_t)(limit_us / 1000)
			: s->owners[flow->submitter->owner->table_index].estimate_ms;
}

/* --- Waiting jobs --- */

static void read_array(struct snapshot *s, struct plan_flow *flow, struct array_state *array)
{
	const uint32_t parallel_max = array_state_parallel_max(array);

	flow->is_array = true;
	flow->next.count = array_state_count_startable(array);
	if (parallel_max == 0)
		return;
	/* read_tasks() adds the running elements back, so that their ends make room. */
	flow->limits[SCOPE_ARRAY] = add_count_limit(s, (int64_t)parallel_max - array->active.count);
	s->limits[flow->limits[SCOPE_ARRAY]].max_parallel = parallel_max;
	array->plan_limit = flow->limits[SCOPE_ARRAY] + 1;
}

static void read_flow(struct snapshot *s, struct job_flow *flow, uint32_t submitter,
		      const struct eligibility *eligibility)
{
	struct job_entry *first = job_flow_first(flow);
	struct array_state *array = job_index_as_array(s->request.index, first);
	const struct job_size *size = &flow->job_class->size;
	struct plan_flow *out = &s->flows[s->flow_count];

	flow->plan_index = s->flow_count++;
	*out = (struct plan_flow){.flow = flow,
				  .next = {first, first->queue_node.stamp, flow->job_count},
				  .kept = flow->kept,
				  .eligible = eligibility->workers,
				  .size = eligibility->size,
				  .alone = eligibility->alone,
				  .nodes = MAX(size->nodes, 1),
				  .slots = MAX(size->tasks_per_node, 1),
				  .submitter = submitter,
				  .group = flow->job_class->group->table_index,
				  .duration_ms = duration_of(s, flow),
				  .is_estimated = size->duration_us == 0,
				  .is_pinned = !id_is_none(flow->job_class->pinned_worker)};
	out->has_slot_limit = s->owners[s->submitters[submitter].owner].has_slot_limit;
	if (s->windows)
		out->clearance_ms = window_clearance_ms(s->request.index->workers, flow);
	find_limits(s, flow, out->limits);
	for (enum limit_scope scope = 0; size->is_always && scope < SCOPE_COUNT; scope++)
		out->limits[scope] = NO_INDEX; /* see always_limits.h */
	if (array)
		read_array(s, out, array);
}

static int compare_submitters(const void *a, const void *b)
{
	const struct plan_submitter *x = a, *y = b;

	if (x->level != y->level)
		return x->level > y->level ? -1 : 1;
	return (x->owner > y->owner) - (x->owner < y->owner);
}

static bool has_one_level(const struct snapshot *s)
{
	for (uint32_t i = 1; i < s->submitter_count; i++)
		if (s->submitters[i].level != s->submitters[0].level)
			return false;
	return true;
}

static void read_submitters(struct snapshot *s)
{
	struct submitter *submitter;

	for (uint32_t i = 0; i < s->owner_count; i++)
		LIST_FOREACH (submitter, &s->owners[i].entry->submitters, owner_link) {
			if (TAILQ_EMPTY(&submitter->waiting_flows))
				continue;
			GROW(s->submitters, s->submitter_capacity, s->submitter_count + 1, 4);
			s->submitters[s->submitter_count++] =
				(struct plan_submitter){.submitter = submitter,
							.level = submitter->level,
							.owner = i,
							.turn = submitter->turn};
			s->ordinary_submitters += submitter->level > JOB_PRIORITY_MAX;
		}
	if (!has_one_level(s)) /* they are already in the order of their owners */
		qsort(s->submitters, s->submitter_count, sizeof(*s->submitters),
		      compare_submitters);
}

/* A queued job that keeps room is a task in the plan, and starts without one. */
static bool is_left_out(const struct snapshot *s, const struct job_flow *flow)
{
	const struct job_index *index = s->request.index;

	if (!flow->job_class->size.is_always)
		return false;
	uint32_t with_room = 0;

	for (uint32_t i = 0; i < s->kept_room_count; i++)
		with_room += s->kept_rooms[i].job->flow == flow &&
			     s->kept_rooms[i].job->state == JOB_QUEUED;
	if (with_room >= flow->job_count)
		return true;
	return !always_limits_allow(index, flow, always_limits_find_placed(index, flow));
}

static void read_flows_of(struct snapshot *s, uint32_t index, int64_t *budget, int64_t *size_budget)
{
	const struct fair_queue *queue = &s->request.index->fair_queue;
	struct submitter *submitter = s->submitters[index].submitter;
	struct eligibility eligibility;
	struct job_flow *next;

	for (struct job_flow *flow = TAILQ_FIRST(&submitter->placeable_flows); flow; flow = next) {
		next = TAILQ_NEXT(flow, placeable_link);
		if (!eligibility_find(queue, flow, budget, &eligibility))
			s->lacks_flows = true;
		else if (eligibility_is_unplaceable(queue, flow, s->awaited, size_budget))
			job_flow_mark_unplaceable(flow);
		else if (eligibility.workers->bits && !is_left_out(s, flow))
			read_flow(s, flow, index, &eligibility);
	}
}

static void read_flows(struct snapshot *s, struct fair_queue *queue)
{
	int64_t budget =
		ELIGIBILITY_BUDGET + ELIGIBILITY_PER_FLOW * (int64_t)queue->waiting_flow_count;
	int64_t size_budget =
		SIZE_CHECK_BUDGET + SIZE_CHECK_PER_FLOW * (int64_t)queue->waiting_flow_count;
	uint32_t flows_max = queue->waiting_flow_count;

	for (uint32_t i = 0; i < s->submitter_count; i++) {
		submitter_expire_marks(s->submitters[i].submitter, queue);
		flows_max -= s->submitters[i].submitter->unplaceable_count;
	}
	queue->marks_version = fair_queue_workers_version(queue);
	s->flows = grow_resize(NULL, flows_max + 1, sizeof(*s->flows));
	for (uint32_t i = 0; i < s->submitter_count; i++) {
		struct plan_submitter *submitter = &s->submitters[i];
		int64_t share = budget / 2;

		budget -= share;
		submitter->first_flow = s->flow_count;
		read_flows_of(s, i, &share, &size_budget);
		submitter->flow_count = s->flow_count - submitter->first_flow;
		budget += share;
	}
}

/* --- Running jobs --- */

static uint32_t find_array_limit(const struct snapshot *s, struct job_entry *entry)
{
	if (entry->parent && entry->parent->next_step != entry)
		return NO_INDEX;
	const struct array_state *array =
		job_index_parent_array(s->request.index, job_entry_root(entry));

	return array && array->plan_limit ? array->plan_limit - 1 : NO_INDEX;
}

/* Without any estimate, running and waiting jobs are all planned for the same time from now. So a job
 * behind them gets a reservation, which keeps its room only from lower priorities. */
static void extend_unestimated(const struct snapshot *s, struct plan_task *task)
{
	const int64_t age_ms = s->now_ms - task->start_ms;

	if (task->is_estimated && run_estimates_are_empty(&s->request.index->estimates) &&
	    age_ms < task->duration_ms)
		task->duration_ms += age_ms;
}

static void read_task(struct snapshot *s, struct job_entry *entry, uint32_t worker)
{
	const struct job_size *size = &entry->flow->job_class->size;
	/* A limit is that of the remaining steps, but an estimate is for all of them. */
	const uint64_t start_us = size->duration_us ? entry->assigned_us : entry->run_start_us;

	GROW(s->tasks, s->task_capacity, s->task_count + 1, 16);
	struct plan_task *task = &s->tasks[s->task_count++];

	*task = (struct plan_task){
		.entry = entry,
		.size = size,
		.held = job_entry_held_size(entry),
		.worker = worker,
		.slots = 1,
		.owner = entry->flow->submitter->owner->table_index,
		.start_ms = MIN((int64_t)(start_us / 1000), s->now_ms),
		.duration_ms = duration_of(s, entry->flow),
		.alone = job_size_runs_alone(size, &s->workers[worker].entry->capacity),
		.is_estimated = size->duration_us == 0,
		/* Only an operator can decide about a stale job. */
		.is_preemptible = size->preemptible && !entry->stale};
	if (size->is_always) { /* whenever it ends, it takes its room again */
		task->duration_ms = NEVER_MS;
		task->is_estimated = false;
	}
	extend_unestimated(s, task);
	find_limits(s, entry->flow, task->limits);
	task->limits[SCOPE_ARRAY] = find_array_limit(s, entry);
	if (task->limits[SCOPE_ARRAY] != NO_INDEX)
		s->limits[task->limits[SCOPE_ARRAY]].capacity[DIM_SLOTS]++;
	s->workers[worker].runs_preemptible |= task->is_preemptible;
	s->has_preemptible_tasks |= task->is_preemptible;
}

/* A job that keeps room is planned as if it ran there. read_kept_places() counts it in the limits. */
static void read_kept_room(struct snapshot *s, const struct kept_room *room)
{
	s->workers[room->worker].slots++;
	read_task(s, room->job, room->worker);
	struct plan_task *task = &s->tasks[s->task_count - 1];

	task->size = &room->size;
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++)
		task->limits[scope] = NO_INDEX;
}

/* Preemption needs each worker's tasks together. */
static void read_tasks(struct snapshot *s)
{
	const struct kept_room *kept = s->kept_rooms;
	struct job_entry *entry;

	for (uint32_t i = 0, k = 0; i < s->worker_count; i++) {
		LIST_FOREACH (entry, &s->workers[i].entry->jobs, worker_link)
			if (!entry->has_vacated)
				read_task(s, entry, i);
		for (; k < s->kept_room_count && kept[k].worker == i; k++)
			read_kept_room(s, &kept[k]);
	}
}

void snapshot_take(struct snapshot *s, const struct plan_request *request)
{
	const struct job_index *index = request->index;

	*s = (struct snapshot){.request = *request,
			       .now_ms = (int64_t)(request->stamp_us / 1000),
			       .share = index->fair_queue.owners.share,
			       .postponed = &index->fair_queue.postponed};
	read_workers(s, index->workers);
	read_groups(s, index->workers);
	read_owners(s, index);
	read_kept_places(s);
	read_slot_limits(s, &index->fair_queue.owners);
	window_note_running_jobs(request);
	s->kept_room_count = kept_room_list(index, &s->kept_rooms);
	read_submitters(s);
	read_flows(s, &request->index->fair_queue);
	read_tasks(s);
	for (uint32_t i = 0; i < s->flow_count; i++)
		if (s->flows[i].is_array)
			job_index_as_array(index, s->flows[i].next.job)->plan_limit = 0;
}

void snapshot_fini(struct snapshot *s)
{
	free(s->kept_rooms);
	free(s->workers);
	free(s->awaited);
	free(s->groups);
	free(s->owners);
	free(s->limits);
	free(s->tasks);
	free(s->submitters);
	free(s->flows);
}

/* --- Queries --- */

struct plan_task snapshot_task_of(const struct snapshot *s, const struct plan_flow *flow,
				  uint32_t node, uint32_t worker)
{
	const struct plan_worker *on = &s->workers[worker];
	const bool counts_worker = flow->alone && resources_any(&on->entry->capacity);
	struct plan_task task = {.size = flow->size,
				 .held = counts_worker ? &on->whole : flow->size,
				 .worker = worker,
				 .slots = flow->slots,
				 .owner = s->submitters[flow->submitter].owner,
				 .start_ms = s->now_ms,
				 .duration_ms = flow->duration_ms,
				 .alone = flow->alone,
				 .is_estimated = flow->is_estimated,
				 .is_preemptible = flow->size->preemptible};

	memcpy(task.limits, flow->limits, sizeof(task.limits));
	if (flow->size->is_always) /* it waits for no limit, but counts in each */
		find_limits(s, flow->flow, task.limits);
	if (node > 0)
		task.limits[SCOPE_ARRAY] = NO_INDEX;
	return task;
}

struct resource_total *snapshot_owner_totals(const struct snapshot *s)
{
	struct resource_total *totals = must_calloc(s->owner_count + 1, sizeof(*totals));

	for (uint32_t i = 0; i < s->task_count; i++) {
		const struct plan_task *task = &s->tasks[i];

		if (!task->size->preemptible && !plan_task_is_kept_room(task))
			resource_total_add(&totals[task->owner], task->slots, task->held);
	}
	return totals;
}

void job_cursor_advance(struct job_cursor *cursor, const struct plan_flow *flow, uint64_t now_us)
{
	must(cursor->count > 0);
	if (--cursor->count == 0)
		return;
	if (flow->is_array) {
		cursor->stamp = now_us;
		return;
	}
	cursor->job = (struct job_entry *)TAILQ_NEXT(&cursor->job->queue_node, link);
	cursor->stamp = cursor->job->queue_node.stamp;
}

int64_t plan_task_end_ms(const struct plan_task *task, int64_t now_ms)
{
	const int64_t due_ms = end_of(task->start_ms, task->duration_ms);

	if (due_ms > now_ms)
		return due_ms;
	return now_ms + MAX(now_ms - (task->is_estimated ? task->start_ms : due_ms), 1);
}
