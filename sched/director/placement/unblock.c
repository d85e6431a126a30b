/* Searches the blocked flows on behalf of available workers and groups. */
#include "sched/director/placement/unblock.h"

#include <sys/param.h>

#include "sched/director/placement/avoidance.h"
#include "sched/director/placement/timeline.h"

/* Classes unblocked per submitter and search. Usually only the first few can start. */
#define UNBLOCK_MAX 8u
/* No further worker searches after this many steps. Unblocking a class counts as several. */
#define SEARCH_STEPS_MAX  20000u
#define STEPS_PER_UNBLOCK 40u

struct search {
	const struct worker_table *table;
	const struct worker_entry *worker; /* NULL: for groups that are no longer full */
	uint64_t after_serial;
	uint32_t *steps;
	const struct submitter *submitter; /* of the flows being searched */
};

static bool may_fit(const struct flow_summary *summary, const struct room *room, bool is_idle)
{
	int64_t units = 0;

	for (uint32_t i = 0; i < WORKER_RESOURCES_MAX; i++)
		units += MAX(room->units[i], 0);
	for (int i = 0; i < (is_idle ? BOTTLENECK_COUNT : BOTTLENECK_ALONE); i++) {
		const struct least_need *least = &summary->least[i];

		if (least->cpu_percent <= MAX(room->cpu_percent, 0) &&
		    least->memory <= MAX(room->memory, 0) && least->units <= units)
			return true;
	}
	return false;
}

static bool may_match(const struct flow_summary *summary, const void *context)
{
	const struct search *search = context;
	const struct worker_entry *worker = search->worker;

	++*search->steps;
	if (!worker)
		return (summary->wait_mask & WAIT_BIT_GROUP) != 0;
	if (!(summary->wait_mask & worker->wait_bit) || summary->serial <= search->after_serial ||
	    !may_fit(summary, &worker->allocations.free, worker->used_slots == 0))
		return false;
	const struct worker_hold *hold = &worker->allocations.hold;
	return !worker_hold_binds(hold, search->submitter) ||
	       search->table->stamp_us + (uint64_t)summary->duration_us <= hold->ready_us ||
	       (hold->spare.slots > 0 && may_fit(summary, &hold->spare, false));
}

static bool matches(const struct job_flow *flow, const struct search *search)
{
	const struct placement_requirements req = placement_blocked_requirements(flow);

	return search->worker ? placement_check(search->table, search->worker, &req) == PLACEMENT_OK
			      : !job_flow_full_group(search->table, flow);
}

/* Returns true if every match was found. */
static bool unblock_matches(struct fair_queue *queue, struct search *search)
{
	const struct submitter *submitter;
	bool complete = true;

	LIST_FOREACH (submitter, &queue->blocked, blocked_link) {
		struct flow_node *node, *rejected = NULL;
		uint32_t count = 0;

		search->submitter = submitter;
		while (count < UNBLOCK_MAX &&
		       (node = flow_tree_next(&submitter->blocked, rejected, may_match, search))) {
			const struct job_flow *flow = (const struct job_flow *)node;

			if (matches(flow, search)) {
				fair_queue_unblock(queue, flow->job_class);
				*search->steps += STEPS_PER_UNBLOCK;
				count++;
			} else {
				rejected = node;
			}
		}
		complete = complete && count < UNBLOCK_MAX;
	}
	return complete;
}

static bool unblock_for_worker(struct fair_queue *queue, struct worker_entry *worker, bool has_slot,
			       uint32_t *steps)
{
	const struct job_flow *holder = worker->allocations.hold.flow;
	uint64_t *searched = &worker->searched_serial[has_slot];
	struct search search = {.table = queue->workers,
				.worker = worker,
				.after_serial = *searched,
				.steps = steps};

	if (*searched == queue->last_blocked_serial || worker->allocations.exclusive ||
	    worker->gang_wait_us)
		return true;
	if (*steps > SEARCH_STEPS_MAX)
		return false;
	if (holder && holder->job_class->size.nodes == 0 && matches(holder, &search))
		fair_queue_unblock(queue, holder->job_class);
	if (!unblock_matches(queue, &search))
		return false;
	*searched = queue->last_blocked_serial;
	return true;
}

static bool unblock_for_groups(struct fair_queue *queue)
{
	const struct worker_table *table = queue->workers;

	for (uint32_t i = 0; i < table->group_count; i++) {
		const struct worker_group *group = table->groups[i];
		/* The planner unblocks the jobs that are ahead of the holder. */
		const uint32_t kept = group->hold.binds_equals
					      ? job_size_tasks(&group->hold.flow->job_class->size)
					      : 0;

		if (group->blocked_flows > 0 &&
		    worker_group_allows(group, group->active_jobs + kept + 1))
			return unblock_matches(
				queue, &(struct search){.table = table, .steps = &(uint32_t){0}});
	}
	return true;
}

static uint32_t planned_state(const struct worker_table *table, const struct worker_entry *worker)
{
	if (!timeline_includes(table, worker))
		return worker->is_awaited;
	return 2 * worker->slots + worker_entry_is_schedulable(table, worker);
}

/* Notice the changes that nothing reports to the queue. */
static void observe_worker(struct fair_queue *queue, struct worker_entry *worker)
{
	const struct job_entry *pinned = fit_first_pinned(worker);
	const uint64_t pinned_serial = pinned ? pinned->flow->job_class->serial : 0;
	const bool has_capacity = worker_entry_has_capacity(worker);
	const bool is_alternative = avoidance_is_alternative(queue->workers, worker);
	const uint32_t state = queue->large_flows || queue->preemptible_running
				       ? planned_state(queue->workers, worker)
				       : 0;

	queue->version += state != worker->planned_state || pinned_serial != worker->pinned_serial;
	worker->planned_state = state;
	queue->workers->version += has_capacity != worker->had_capacity;
	worker->had_capacity = has_capacity;
	if (queue->avoiding_flows > 0 && is_alternative != worker->was_alternative)
		queue->workers->version++;
	worker->was_alternative = is_alternative;
	if (pinned_serial != worker->pinned_serial || queue->limits_eased)
		worker_entry_room_changed(worker);
	worker->pinned_serial = pinned_serial;
}

/* The table has changed, so what the blocked classes recorded is out of date. */
static void start_over(struct fair_queue *queue)
{
	const struct worker_table *table = queue->workers;

	fair_queue_unblock_all(queue);
	for (uint32_t i = 0; i < table->count; i++)
		table->entries[i]->wait_bit = UINT64_C(1) << (i % WAIT_BITS_WORKERS);
	queue->version++;
	queue->table_version = table->version;
}

struct unblock_result placement_unblock(struct fair_queue *queue)
{
	const struct worker_table *table = queue->workers;
	const uint64_t first =
		queue->version; /* varies, so that no worker always misses its search */
	uint32_t steps = 0;
	struct unblock_result result = {0};

	fair_queue_prune_blocked(queue);
	for (uint32_t i = 0; i < table->count; i++) {
		struct worker_entry *worker = table->entries[(first + i) % table->count];
		const enum worker_availability availability = placement_availability(table, worker);

		observe_worker(queue, worker);
		if (availability == AVAILABLE_NONE)
			continue;
		result.available_workers++;
		if (!unblock_for_worker(queue, worker, availability == AVAILABLE_SLOT, &steps))
			result.has_more = true;
	}
	queue->limits_eased = false;
	if (result.available_workers > 0 && !unblock_for_groups(queue))
		result.has_more = true;
	if (queue->table_version != table->version)
		start_over(queue);
	return result;
}
