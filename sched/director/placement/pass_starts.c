/* Whether a waiting job can start now, and on which workers. */
#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/placement/choice.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/pass_state.h"
#include "sched/director/placement/worker_set.h"

/* --- Room now --- */

static bool limits_fit(struct pass *pass, const struct plan_flow *flow)
{
	struct queue_plan *plan = pass->plan;

	if (pass->snapshot->limit_count == 0)
		return true;
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++) {
		if (timeline_limit_fits(pass->timeline, flow, scope))
			continue;
		const struct job_entry *holder = pass->timeline->limits[flow->limits[scope]].holder;

		if (holder && holder != flow->next.job && scope != SCOPE_ARRAY) {
			GROW(plan->limit_waits, plan->limit_wait_capacity,
			     plan->limit_wait_count + 1, 8);
			plan->limit_waits[plan->limit_wait_count++] = (struct plan_limit_wait){
				(uint32_t)(flow - pass->snapshot->flows), scope,
				timeline_find_short_bound(pass->timeline, flow, scope), holder};
		}
		return false;
	}
	return true;
}

unsigned pass_find_full_limits(struct pass *pass, const struct plan_flow *flow)
{
	unsigned scopes = 0;

	if (pass->snapshot->limit_count == 0)
		return 0;
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++)
		scopes |= (unsigned)!timeline_limit_fits(pass->timeline, flow, scope) << scope;
	return scopes;
}

static bool has_room(struct pass *pass, const struct plan_flow *flow, uint32_t worker)
{
	return plan_worker_is_ready(&pass->snapshot->workers[worker], flow) &&
	       timeline_worker_fits(pass->timeline, flow, worker);
}

static bool could_be_preassigned(const struct plan_flow *flow)
{
	return flow->size->nodes == 0 && !flow->alone && !flow->is_pinned &&
	       !flow->size->preemptible && !layout_is_open(flow);
}

static bool can_preassign(struct pass *pass, const struct plan_flow *flow, uint32_t worker)
{
	return pass->extra_slots[worker] > 0 && could_be_preassigned(flow) &&
	       timeline_worker_can_preassign(pass->timeline, flow, worker);
}

/* Pre-assignment counts, although the job may turn out not to allow it. */
static uint32_t count_missing_workers(struct pass *pass, const struct plan_flow *flow)
{
	uint32_t missing = flow->nodes;

	WORKER_SET_FOREACH(i, flow->eligible->bits, pass->open, pass->snapshot->worker_count)
	{
		missing -= has_room(pass, flow, i) || can_preassign(pass, flow, i);
		if (missing == 0)
			break;
	}
	return missing;
}

static uint32_t choose_nodes_now(struct pass *pass, const struct plan_flow *flow)
{
	struct plan_layout storage;
	bool lacks_only_workers = true;

	if (miss_cache_has(&pass->no_room, flow))
		return 0;
	for (const struct plan_flow *layout = flow; layout;
	     layout = layout_next(flow, layout, &storage)) {
		pass->timeline->work += 4;
		if (layout == flow ? !limits_fit(pass, flow)
				   : pass_find_full_limits(pass, layout) != 0)
			lacks_only_workers = false;
		else if (count_missing_workers(pass, layout) == 0)
			return layout->nodes;
	}
	if (lacks_only_workers)
		miss_cache_add(&pass->no_room, flow);
	return 0;
}

/* The fewest nodes on which the job could start now, or 0. */
static uint32_t count_nodes_now(struct pass *pass, const struct waiting *waiting)
{
	const struct plan_flow *flow = waiting->flow;

	pass->timeline->work += 4;
	if (waiting->next.count == 0)
		return 0;
	if (layout_is_open(flow))
		return choose_nodes_now(pass, flow);
	if (!limits_fit(pass, flow) || miss_cache_has(&pass->no_room, flow))
		return 0;
	const uint32_t missing = count_missing_workers(pass, flow);

	if (missing == 0)
		return flow->nodes;
	/* Jobs of one task can be pre-assigned, and need no node info, so a gang's miss is not theirs. */
	const uint32_t nodes_min = MIN(flow->nodes, 2);

	miss_cache_add_nodes(&pass->no_room, flow, MAX(flow->nodes - missing + 1, nodes_min));
	return 0;
}

static bool could_start(struct pass *pass, const struct waiting *waiting)
{
	return count_nodes_now(pass, waiting) > 0;
}

bool pass_any_could_start(struct pass *pass, uint32_t first_flow)
{
	while (pass->startable_end > first_flow && !pass->last_could_start &&
	       pass->lookahead_work < pass->owner_work_max / 2) {
		const uint64_t work_before = pass->timeline->work;

		pass->last_could_start = could_start(pass, &pass->waiting[pass->startable_end - 1]);
		pass->startable_end -= !pass->last_could_start;
		pass->lookahead_work += pass->timeline->work - work_before;
		pass->charged_work += pass->timeline->work - work_before;
	}
	return pass->startable_end > first_flow;
}

/* --- Turns --- */

double pass_rank_of(const struct pass *pass, uint32_t owner)
{
	const struct snapshot *s = pass->snapshot;
	const struct owner_table *table = &s->request.index->fair_queue.owners;

	if (!pass->totals)
		return 0;
	return fair_share_rank(&s->share, s->owners[owner].use_s, &pass->totals[owner],
			       owner_weight(table, s->owners[owner].entry));
}

static void add_use(struct pass *pass, const struct plan_flow *flow, const uint32_t *workers)
{
	const uint32_t owner = pass->snapshot->submitters[flow->submitter].owner;

	for (uint32_t i = 0; pass->totals && i < flow->nodes; i++)
		resource_total_add(&pass->totals[owner], flow->slots,
				   snapshot_task_of(pass->snapshot, flow, i, workers[i]).held);
}

void pass_end_turn(struct pass *pass, struct waiting *waiting, uint32_t nodes,
		   const uint32_t *workers)
{
	struct plan_layout storage;
	const struct plan_flow *flow = layout_with_nodes(waiting->flow, nodes, &storage);
	const uint32_t owner = pass->snapshot->submitters[flow->submitter].owner;
	struct contender *contender = &pass->contenders[flow->submitter];

	add_use(pass, flow, workers);
	contender->rank = pass_rank_of(pass, owner);
	contender->last_start_us = ++pass->clock_us;
	contender->has_started = true;
	job_cursor_advance(&waiting->next, flow, ++pass->clock_us);
}

/* --- Starts --- */

struct room_search {
	struct pass *pass;
	const struct plan_flow *flow;
	bool preassigns;
};

static bool read_room(void *context, const struct worker_entry *entry, struct room *left)
{
	const struct room_search *search = context;
	struct pass *pass = search->pass;
	const uint32_t worker = entry->table_index;

	if (!worker_set_has(pass->open, worker) ||
	    !worker_set_has(search->flow->eligible->bits, worker))
		return false;
	if (!(search->preassigns ? can_preassign : has_room)(pass, search->flow, worker))
		return false;
	*left = timeline_room_now(pass->timeline, worker);
	return true;
}

static bool choose_workers(struct pass *pass, const struct plan_flow *flow,
			   struct plan_start *start, uint32_t workers[STEPS_MAX])
{
	const struct snapshot *s = pass->snapshot;
	struct room_search search = {pass, flow, false};
	const struct room_reader reader = {.read = read_room, .context = &search};
	const bool rotates = flow->size->nodes == 0;
	const uint32_t next_member = rotates ? pass->next_members[flow->group] : 0;
	uint32_t members[STEPS_MAX];
	struct job_hints hints;

	if (flow->is_pinned) {
		workers[0] = worker_set_next(flow->eligible->bits, pass->open, 0, s->worker_count);
		return true;
	}
	s->request.read_hints(s->request.context, start->job, &hints);
	const struct placement_requirements req = plan_requirements(flow, &hints);

	if (!choice_make(&req, next_member, reader, members)) {
		search.preassigns = start->is_preassigned = true;
		if (!hints.may_preassign || !choice_make(&req, next_member, reader, members))
			return false;
	}
	for (uint32_t i = 0; i < flow->nodes; i++)
		workers[i] = req.group->members[members[i]].worker->table_index;
	if (rotates) {
		start->member = members[0];
		pass->next_members[flow->group] = members[0] + 1;
	}
	return true;
}

void pass_update_open(struct pass *pass, uint32_t worker)
{
	const int64_t *left = profile_free_now(&pass->timeline->workers[worker].profile);

	worker_set_put(pass->open, worker, left[DIM_SLOTS] > 0 || pass->extra_slots[worker] > 0);
}

static void add_start(struct pass *pass, const struct plan_flow *flow, struct plan_start start,
		      const uint32_t *workers)
{
	struct queue_plan *plan = pass->plan;

	start.first_worker = plan_add_workers(plan, workers, flow->nodes);
	GROW(plan->starts, plan->start_capacity, plan->start_count + 1, 8);
	plan->starts[plan->start_count++] = start;
	plan->is_partial = plan->start_count >= pass->options->starts_max;

	timeline_add_job(pass->timeline, flow, workers, 1);
	pass->last_could_start = false;
	pass->extra_slots[workers[0]] -= start.is_preassigned;
	for (uint32_t i = 0; i < flow->nodes; i++)
		pass_update_open(pass, workers[i]);
}

bool pass_try_start(struct pass *pass, struct waiting *waiting)
{
	struct plan_start start = {.flow = (uint32_t)(waiting->flow - pass->snapshot->flows),
				   .nodes = count_nodes_now(pass, waiting),
				   .job = waiting->next.job,
				   .stamp = waiting->next.stamp,
				   .member = NO_INDEX};
	uint32_t workers[STEPS_MAX];
	struct plan_layout storage;

	if (start.nodes == 0)
		return false;
	const struct plan_flow *flow = layout_with_nodes(waiting->flow, start.nodes, &storage);

	if (!choose_workers(pass, flow, &start, workers))
		return false;
	add_start(pass, flow, start, workers);
	pass_end_turn(pass, waiting, start.nodes, workers);
	return true;
}

/* --- Postponed starts --- */

/* NULL unless the job is still the next of a flow in this pass. */
static struct waiting *find_postponed_job(struct pass *pass, const struct postponed_start *start)
{
	const struct snapshot *s = pass->snapshot;
	const uint32_t index = start->flow->plan_index;

	if (index >= s->flow_count || s->flows[index].flow != start->flow ||
	    s->flows[index].size->preemptible != pass->options->preemptible)
		return NULL;
	struct waiting *waiting = &pass->waiting[index];

	return waiting->next.count > 0 && id_equal(waiting->next.job->id, start->job) ? waiting
										      : NULL;
}

/* Returns false unless all of them can still take the job. */
static bool find_postponed_workers(struct pass *pass, const struct plan_flow *flow,
				   const struct id *ids, uint32_t workers[STEPS_MAX])
{
	const struct snapshot *s = pass->snapshot;

	for (uint32_t i = 0; i < flow->nodes; i++) {
		const struct worker_entry *entry =
			worker_table_find(s->request.index->workers, ids[i]);

		if (!entry || !worker_set_has(flow->eligible->bits, entry->table_index))
			return false;
		workers[i] = entry->table_index;
		/* That wait ends in a moment, and the start is not carried out before. */
		if (!entry->gang_wait_us && !plan_worker_is_ready(&s->workers[workers[i]], flow))
			return false;
		if (!timeline_worker_fits(pass->timeline, flow, workers[i]))
			return false;
	}
	return true;
}

static void resume_start(struct pass *pass, const struct postponed_start *postponed)
{
	struct waiting *waiting = find_postponed_job(pass, postponed);
	uint32_t workers[STEPS_MAX] = {0};
	struct plan_layout storage;

	if (!waiting ||
	    (postponed->nodes != waiting->flow->nodes && !layout_is_open(waiting->flow)))
		return;
	const struct plan_flow *flow = layout_with_nodes(waiting->flow, postponed->nodes, &storage);
	const struct plan_start start = {.flow = postponed->flow->plan_index,
					 .nodes = postponed->nodes,
					 .job = waiting->next.job,
					 .stamp = postponed->stamp,
					 .member = NO_INDEX,
					 .was_postponed = true};

	if (pass_find_full_limits(pass, flow) != 0 ||
	    !find_postponed_workers(pass, flow, postponed->workers, workers))
		return;
	add_start(pass, flow, start, workers);
	add_use(pass, flow, workers);
	job_cursor_advance(&waiting->next, flow, waiting->next.stamp);
}

void pass_resume_starts(struct pass *pass)
{
	const struct postponed_starts *postponed = pass->snapshot->postponed;

	for (uint32_t i = 0; postponed && i < postponed->count; i++)
		resume_start(pass, &postponed->items[i]);
}
