/* One pass over the waiting jobs. */
#include "sched/director/placement/pass.h"

#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/placement/choice.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/miss_cache.h"
#include "sched/director/placement/order.h"
#include "sched/director/placement/worker_set.h"

/* In units of timeline.work. These bound the time of a pass, at about 4 ms for step 3 of each
 * priority, and 100 ms for one owner's jobs beside a few visits to each flow. A pass may take twice
 * that, so that those jobs keep nobody else's from starting. */
#define LEVEL_WORK_MAX 200000u
#define OWNER_WORK_MAX 5000000u
#define FLOW_WORK_MAX  40u
/* See struct reservation. A wide job keeps many workers idle while they empty. If each in a long queue
 * did that from the start, the cluster would never catch up. */
#define WAITS_PER_SOON      2
#define WIDE_WAITS_PER_SOON 8

struct pass {
	const struct snapshot *snapshot;
	struct timeline *timeline;
	const struct pass_options *options;
	struct queue_plan *plan;
	uint64_t clock_us; /* advances with each start */
	uint64_t work_max, owner_work_max;
	uint64_t lookahead_work; /* spent in any_could_start(), and charged to no owner */
	uint64_t charged_work;   /* the part of the timeline's work that is accounted for */
	uint32_t current_owner;  /* who is charged for the rest */
	int64_t horizon_ms;      /* see find_horizon_ms() */

	struct waiting *waiting;       /* by flow */
	struct contender *contenders;  /* by submitter */
	struct waiting **flow_heaps;   /* by flow */
	struct contender **level_heap; /* by submitter */
	struct resource_total *totals; /* by owner, with fair share: running and planned */
	uint64_t *owner_work;          /* by owner */
	uint32_t *next_members;        /* by group */
	uint32_t *extra_slots;         /* by worker */
	uint64_t *open;                /* the workers that may have room now */
	uint32_t startable_end;        /* no flow from this one on can start now */
	bool last_could_start;         /* the one before it can, and no room has been taken since */
	struct miss_cache no_room, no_start, closed;

	/* Of the current priority. A job is first for a worker or limit if it can start before that
	 * one's `first_before_ms`, which is NEVER_MS until a job has reserved. */
	uint32_t first_submitter, submitter_end;
	uint32_t first_flow, flow_end;
	int64_t *first_before_ms; /* for the workers, then the limits */
	uint64_t *uncontested;    /* the workers for which a job can still be first */
	struct miss_cache not_first, no_reservation;
};

static bool is_over(const struct pass *pass)
{
	return pass->plan->is_partial || pass->timeline->work > pass->work_max;
}

/* The first flow of an owner that has not used up its work, or NULL. */
static struct waiting *next_waiting(struct pass *pass, struct order *order)
{
	struct waiting *waiting;

	pass->owner_work[pass->current_owner] += pass->timeline->work - pass->charged_work;
	pass->charged_work = pass->timeline->work;
	while (!is_over(pass) && (waiting = order_first(order))) {
		pass->current_owner = pass->snapshot->submitters[waiting->flow->submitter].owner;
		if (pass->owner_work[pass->current_owner] <= pass->owner_work_max)
			return waiting;
		order_drop_first_contender(order);
	}
	return NULL;
}

/* --- Room now --- */

static bool limits_fit(struct pass *pass, const struct plan_flow *flow)
{
	struct queue_plan *plan = pass->plan;

	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++) {
		if (timeline_limit_fits(pass->timeline, flow, scope))
			continue;
		const struct job_entry *holder = pass->timeline->limits[flow->limits[scope]].holder;

		if (holder && holder != flow->next.job && scope != SCOPE_ARRAY) {
			GROW(plan->limit_waits, plan->limit_wait_capacity,
			     plan->limit_wait_count + 1, 8);
			plan->limit_waits[plan->limit_wait_count++] = (struct plan_limit_wait){
				(uint32_t)(flow - pass->snapshot->flows), scope, holder};
		}
		return false;
	}
	return true;
}

/* The scopes, as bits, of the limits that the job waits for. If none, it waits for workers. */
static unsigned find_full_limits(struct pass *pass, const struct plan_flow *flow)
{
	unsigned scopes = 0;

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
		if (layout == flow ? !limits_fit(pass, flow) : find_full_limits(pass, layout) != 0)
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

/* Room only shrinks, so each flow is ruled out once. This is meant to save work, so if it takes too
 * much, the answer is true. */
static bool any_could_start(struct pass *pass, uint32_t first_flow)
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

static double rank_of(const struct pass *pass, uint32_t owner)
{
	const struct snapshot *s = pass->snapshot;
	const struct owner_table *table = &s->request.index->fair_queue.owners;

	if (!pass->totals)
		return 0;
	return fair_share_rank(&s->share, &s->owners[owner].account, &pass->totals[owner],
			       owner_weight(table, s->owners[owner].entry));
}

/* The job's owner goes behind the others. */
static void end_turn(struct pass *pass, struct waiting *waiting, uint32_t nodes,
		     const uint32_t *workers)
{
	struct plan_layout storage;
	const struct plan_flow *flow = layout_with_nodes(waiting->flow, nodes, &storage);
	const uint32_t owner = pass->snapshot->submitters[flow->submitter].owner;
	struct contender *contender = &pass->contenders[flow->submitter];

	for (uint32_t i = 0; pass->totals && i < flow->nodes; i++)
		resource_total_add(&pass->totals[owner], flow->slots,
				   snapshot_task_of(pass->snapshot, flow, i, workers[i]).held);
	contender->rank = rank_of(pass, owner);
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
	const struct room_reader reader = {read_room, &search};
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

static void update_open(struct pass *pass, uint32_t worker)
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
		update_open(pass, workers[i]);
	/* A worker that only finishes its pinned jobs may allow no second one. */
	if (!(pass->snapshot->workers[workers[0]].state & WORKER_READY))
		worker_set_put(pass->open, workers[0], false);
}

static bool try_start(struct pass *pass, struct waiting *waiting)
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
	end_turn(pass, waiting, start.nodes, workers);
	return true;
}

/* --- Reservations --- */

/* Returns true if the plan counts on the end of an overdue job. */
static bool reserve(struct pass *pass, struct waiting *waiting,
		    const struct reservation *reservation)
{
	struct plan_layout storage;
	const struct plan_flow *flow =
		layout_with_nodes(waiting->flow, reservation->nodes, &storage);
	struct queue_plan *plan = pass->plan;

	GROW(plan->reservations, plan->reservation_capacity, plan->reservation_count + 1, 4);
	plan->reservations[plan->reservation_count++] = (struct plan_reservation){
		.flow = (uint32_t)(waiting->flow - pass->snapshot->flows),
		.nodes = flow->nodes,
		.job = reservation->job,
		.start_ms = reservation->start_ms,
		.first_worker = plan_add_workers(plan, reservation->workers, flow->nodes)};
	waiting->planned_ms = reservation->start_ms;
	pass->last_could_start = false;
	return timeline_reserve(pass->timeline, flow, reservation);
}

static int64_t find_soon_ms(const struct pass *pass, const struct waiting *waiting, uint32_t nodes)
{
	const struct contender *contender = &pass->contenders[waiting->flow->submitter];
	const int64_t now_ms = pass->snapshot->now_ms;

	if (nodes == 1) {
		/* An array's stamp is its last start. */
		const uint64_t submitted_us = waiting->next.job->submitted_us;
		const uint64_t since_us =
			submitted_us ? MIN(submitted_us, waiting->next.stamp) : waiting->next.stamp;

		return now_ms + (now_ms - (int64_t)(since_us / 1000)) / WAITS_PER_SOON;
	}
	const int64_t since_ms = (int64_t)(contender_waits_since_us(contender, waiting) / 1000);

	return now_ms + (now_ms - since_ms) / WIDE_WAITS_PER_SOON;
}

static bool find_start(struct pass *pass, const struct waiting *waiting, struct reservation *out)
{
	const struct plan_flow *flow = waiting->flow;
	/* A job that could start now would have, unless its worker is in a brief pause. */
	const int64_t from_ms = MAX(pass->snapshot->now_ms + 1, waiting->planned_ms);
	struct plan_layout storage;
	struct reservation found;

	found.job = waiting->next.job;
	out->start_ms = NEVER_MS;
	for (const struct plan_flow *layout = flow; layout;
	     layout = layout_next(flow, layout, &storage)) {
		found.soon_ms = find_soon_ms(pass, waiting, layout->nodes);
		if (timeline_find(pass->timeline, layout, from_ms, &found) &&
		    found.start_ms < out->start_ms)
			*out = found;
	}
	return out->start_ms != NEVER_MS;
}

static int64_t *limit_first_before(const struct pass *pass, const struct plan_flow *flow,
				   enum limit_scope scope)
{
	return &pass->first_before_ms[pass->snapshot->worker_count + flow->limits[scope]];
}

/* The job is first for something that it waits for if it can start before this. 0 if it cannot be. */
static int64_t first_before_ms(struct pass *pass, const struct plan_flow *flow, unsigned scopes)
{
	int64_t latest_ms = 0;

	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++)
		if (scopes & 1u << scope)
			latest_ms = MAX(latest_ms, *limit_first_before(pass, flow, scope));
	if (scopes != 0 || miss_cache_has(&pass->not_first, flow))
		return latest_ms;
	struct plan_layout storage;
	const struct plan_flow *widest = layout_widest(flow, &storage);

	WORKER_SET_FOREACH(i, flow->eligible->bits, pass->uncontested, pass->snapshot->worker_count)
	{
		pass->timeline->work++;
		if (timeline_worker_could_fit(pass->timeline, widest, i))
			latest_ms = MAX(latest_ms, pass->first_before_ms[i]);
		if (latest_ms == NEVER_MS)
			break;
	}
	if (latest_ms == 0)
		miss_cache_add(&pass->not_first, flow);
	return latest_ms;
}

/* Later jobs are first for what this one waits for only if they can start before `before_ms`. */
static void mark_first(struct pass *pass, const struct plan_flow *flow, unsigned scopes,
		       int64_t before_ms)
{
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++) {
		if (!(scopes & 1u << scope))
			continue;
		int64_t *limit_ms = limit_first_before(pass, flow, scope);

		*limit_ms = MIN(*limit_ms, before_ms);
	}
	if (scopes != 0)
		return;
	struct plan_layout storage;
	const struct plan_flow *widest = layout_widest(flow, &storage);

	WORKER_SET_FOREACH(i, flow->eligible->bits, pass->uncontested, pass->snapshot->worker_count)
	{
		if (!timeline_worker_could_fit(pass->timeline, widest, i))
			continue;
		pass->first_before_ms[i] = MIN(pass->first_before_ms[i], before_ms);
		worker_set_put(pass->uncontested, i, before_ms > 0);
	}
}

static void close_pool(struct pool *pool, const struct waiting *waiting, int64_t from_ms)
{
	pool->closed_ms = MIN(pool->closed_ms, from_ms);
	pool_set_holder(pool, waiting->next.job);
}

/* For a job that cannot be planned: keep all later ones from whatever it could come to need. */
static void close_pools(struct pass *pass, const struct waiting *waiting, unsigned scopes)
{
	struct plan_layout storage;
	const struct plan_flow *flow = layout_widest(waiting->flow, &storage);
	const int64_t from_ms = MAX(waiting->planned_ms, pass->snapshot->now_ms);
	const uint64_t *eligible = flow->eligible->bits;

	pass->last_could_start = false;
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++)
		if (scopes & 1u << scope)
			close_pool(&pass->timeline->limits[flow->limits[scope]], waiting, from_ms);
	if (scopes != 0)
		return;
	WORKER_SET_FOREACH(i, eligible, eligible, pass->snapshot->worker_count)
	{
		pass->timeline->work++;
		if (timeline_worker_could_fit(pass->timeline, flow, i))
			close_pool(&pass->timeline->workers[i], waiting, from_ms);
	}
}

/* After a failover, the plan is unknown until the workers have attached. */
static bool awaits_worker(const struct pass *pass, const struct plan_flow *flow)
{
	return (job_size_any(flow->size) || flow->size->nodes > 0) &&
	       plan_awaits_worker(pass->snapshot, flow);
}

static void reserve_if_first(struct pass *pass, struct waiting *waiting, unsigned scopes,
			     int64_t before_ms)
{
	const struct plan_flow *flow = waiting->flow;
	struct reservation reservation;

	if (scopes == 0 && awaits_worker(pass, flow)) {
		close_pools(pass, waiting, scopes);
		mark_first(pass, flow, scopes, 0);
		return;
	}
	if (miss_cache_has(&pass->no_reservation, flow))
		return;
	if (!find_start(pass, waiting, &reservation) || reservation.start_ms >= before_ms) {
		if (scopes == 0)
			miss_cache_add(&pass->no_reservation, flow);
		return;
	}
	const bool needs_overdue = reserve(pass, waiting, &reservation);

	mark_first(pass, flow, scopes, needs_overdue ? reservation.start_ms : 0);
	job_cursor_advance(&waiting->next, flow, ++pass->clock_us);
}

/* --- The three steps --- */

static struct order begin_order(struct pass *pass, enum order_kind kind)
{
	struct order order = {kind, pass->level_heap, pass->submitter_end - pass->first_submitter};

	for (uint32_t i = pass->first_submitter; i < pass->submitter_end; i++) {
		const struct plan_submitter *submitter = &pass->snapshot->submitters[i];
		struct contender *contender = &pass->contenders[i];
		struct waiting *flows = &pass->waiting[submitter->first_flow];

		contender->flows = &pass->flow_heaps[submitter->first_flow];
		contender->flow_count = 0;
		for (struct waiting *flow = flows; flow < flows + submitter->flow_count; flow++)
			if (flow->next.count > 0 && !(kind == ORDER_BY_SIZE && flow->cannot_start))
				contender->flows[contender->flow_count++] = flow;
		order.contenders[i - pass->first_submitter] = contender;
	}
	pass->timeline->work += pass->flow_end - pass->first_flow;
	order_begin(&order);
	return order;
}

static bool reservations_matter(struct pass *pass)
{
	return pass->options->reserves_all || any_could_start(pass, pass->first_flow);
}

static bool can_any_be_first(const struct pass *pass)
{
	const struct snapshot *s = pass->snapshot;

	return s->limit_count > 0 || worker_set_next(pass->uncontested, pass->uncontested, 0,
						     s->worker_count) < s->worker_count;
}

/* Returns false if nothing more can start, in any priority. */
static bool serve_first_jobs(struct pass *pass)
{
	struct order order = begin_order(pass, ORDER_BY_PLACE);
	struct waiting *waiting;

	while ((waiting = next_waiting(pass, &order))) {
		const unsigned scopes = find_full_limits(pass, waiting->flow);
		const int64_t before_ms = first_before_ms(pass, waiting->flow, scopes);

		pass->timeline->work += 8;
		/* A worker that is out of service has no first job, but finishes its pinned ones. */
		if ((before_ms > 0 || waiting->flow->is_pinned) && try_start(pass, waiting)) {
			order_update_first(&order);
			continue;
		}
		order_drop_first(&order);
		waiting->cannot_start = before_ms > 0 || scopes != 0;
		if (before_ms == 0)
			continue;
		if (!reservations_matter(pass))
			return false;
		reserve_if_first(pass, waiting, scopes, before_ms);
		if (!can_any_be_first(pass))
			break;
	}
	return true;
}

static void backfill(struct pass *pass)
{
	if (!any_could_start(pass, pass->first_flow))
		return;
	struct order order = begin_order(pass, ORDER_BY_SIZE);
	struct waiting *waiting;

	while ((waiting = next_waiting(pass, &order)) && any_could_start(pass, pass->first_flow)) {
		if (try_start(pass, waiting))
			order_update_first(&order);
		else
			order_drop_first(&order);
	}
}

static void close_for(struct pass *pass, const struct waiting *waiting)
{
	const unsigned scopes = find_full_limits(pass, waiting->flow);

	if (scopes == 0 && miss_cache_has(&pass->closed, waiting->flow))
		return;
	close_pools(pass, waiting, scopes);
	if (scopes == 0 && waiting->planned_ms == 0)
		miss_cache_add(&pass->closed, waiting->flow);
}

/* Returns false if the flow has no further job to plan. */
static bool reserve_next(struct pass *pass, struct waiting *waiting, uint64_t work_max)
{
	const struct plan_flow *flow = waiting->flow;
	struct reservation reservation;

	if (waiting->planned_ms >= pass->horizon_ms || miss_cache_has(&pass->no_start, flow))
		return false;
	if (pass->timeline->work > work_max || awaits_worker(pass, flow)) {
		close_for(pass, waiting);
		return false;
	}
	if (!find_start(pass, waiting, &reservation)) {
		miss_cache_add(&pass->no_start, flow);
		return false;
	}
	(void)reserve(pass, waiting, &reservation);
	end_turn(pass, waiting, reservation.nodes, reservation.workers);
	return true;
}

/* Start or reserve every job in order, while a flow from `first_flow` on could still start. */
static void plan_every_job(struct pass *pass, uint32_t first_flow)
{
	if (!any_could_start(pass, first_flow))
		return;
	struct order order = begin_order(pass, ORDER_BY_PLACE);
	const uint64_t work_max = pass->timeline->work + LEVEL_WORK_MAX;
	struct waiting *waiting;

	while ((waiting = next_waiting(pass, &order)) && any_could_start(pass, first_flow)) {
		if (try_start(pass, waiting) || reserve_next(pass, waiting, work_max)) {
			order_update_first(&order);
		} else {
			order_drop_first(&order);
			waiting->next.count = 0;
			pass->last_could_start &=
				waiting != &pass->waiting[pass->startable_end - 1];
		}
	}
}

/* --- Priorities --- */

static void begin_level(struct pass *pass, uint32_t first, uint32_t end)
{
	const struct snapshot *s = pass->snapshot;
	uint32_t last = first;

	while (last + 1 < end && s->submitters[last + 1].level == s->submitters[first].level)
		last++;
	pass->first_submitter = first;
	pass->submitter_end = last + 1;
	pass->first_flow = s->submitters[first].first_flow;
	pass->flow_end = s->submitters[last].first_flow + s->submitters[last].flow_count;
	for (uint32_t i = first; i <= last; i++)
		pass->contenders[i] =
			(struct contender){.rank = rank_of(pass, s->submitters[i].owner),
					   .last_start_us = s->submitters[i].turn.last_start_us};
	for (uint32_t i = 0; i < s->worker_count + s->limit_count; i++)
		pass->first_before_ms[i] = NEVER_MS;
	for (uint32_t i = 0; i < s->worker_count; i++)
		worker_set_put(pass->uncontested, i, s->workers[i].state & WORKER_IN_SERVICE);
	miss_cache_reset(&pass->not_first, MISS_BY_SIZE);
	miss_cache_reset(&pass->no_reservation, MISS_BY_LIMITS);
	pass->timeline->work += s->worker_count / 4;
	timeline_begin_priority(pass->timeline, pass->options->preemptible);
	pass->last_could_start = false;
	pass->charged_work = pass->timeline->work;
}

/* The owners of the jobs that step 1 has reserved will have had their turns. */
static void end_reserved_turns(struct pass *pass, uint32_t first_reservation)
{
	const struct queue_plan *plan = pass->plan;

	for (uint32_t i = first_reservation; i < plan->reservation_count; i++) {
		const struct plan_flow *flow = &pass->snapshot->flows[plan->reservations[i].flow];
		struct contender *contender = &pass->contenders[flow->submitter];

		contender->last_start_us = ++pass->clock_us;
		contender->has_started = true;
	}
}

static void plan_levels(struct pass *pass, uint32_t first, uint32_t end)
{
	for (; first < end && !is_over(pass); first = pass->submitter_end) {
		begin_level(pass, first, end);
		if (pass->totals)
			plan_every_job(pass, pass->first_flow);
		const uint32_t first_reservation = pass->plan->reservation_count;

		if (!reservations_matter(pass) || !serve_first_jobs(pass))
			return;
		backfill(pass);
		end_reserved_turns(pass, first_reservation);
		plan_every_job(pass, pass->flow_end);
	}
}

/* --- Lifetime --- */

static void read_totals(struct pass *pass)
{
	const struct snapshot *s = pass->snapshot;

	pass->totals = must_calloc(s->owner_count + 1, sizeof(*pass->totals));
	for (const struct plan_task *task = s->tasks; task < s->tasks + s->task_count; task++)
		if (!task->size->preemptible)
			resource_total_add(&pass->totals[task->owner], task->slots, task->held);
}

/* A flow's jobs get no reservations beyond the sum of all flows' durations. This only spares short jobs
 * from planning the whole of a long queue, such as that of an owner with a limit. */
static int64_t find_horizon_ms(const struct snapshot *s, uint32_t first_flow, uint32_t flow_end)
{
	int64_t horizon_ms = s->now_ms;

	for (uint32_t i = first_flow; i < flow_end; i++)
		if (s->flows[i].next.count > 0)
			horizon_ms = end_of(horizon_ms, s->flows[i].duration_ms);
	return horizon_ms;
}

static void pass_init(struct pass *pass)
{
	const struct snapshot *s = pass->snapshot;

	pass->waiting = grow_resize(NULL, s->flow_count + 1, sizeof(*pass->waiting));
	pass->flow_heaps = grow_resize(NULL, s->flow_count + 1, sizeof(struct waiting *));
	pass->contenders = grow_resize(NULL, s->submitter_count + 1, sizeof(*pass->contenders));
	pass->level_heap = grow_resize(NULL, s->submitter_count + 1, sizeof(struct contender *));
	pass->next_members = grow_resize(NULL, s->group_count + 1, sizeof(*pass->next_members));
	pass->extra_slots = grow_resize(NULL, s->worker_count + 1, sizeof(*pass->extra_slots));
	pass->first_before_ms =
		grow_resize(NULL, s->worker_count + s->limit_count + 1, sizeof(int64_t));
	pass->open = worker_set_new(s->worker_count);
	pass->uncontested = worker_set_new(s->worker_count);
	pass->owner_work = must_calloc(s->owner_count, sizeof(*pass->owner_work));
	pass->totals = NULL;
	for (uint32_t i = 0; i < s->flow_count; i++)
		pass->waiting[i] = (struct waiting){.flow = &s->flows[i], .next = s->flows[i].next};
	for (uint32_t i = 0; i < s->group_count; i++)
		pass->next_members[i] = s->groups[i].next_member[pass->options->preemptible];
	for (uint32_t i = 0; i < s->worker_count; i++) {
		pass->extra_slots[i] =
			s->workers[i].runs_preemptible ? 0 : s->workers[i].extra_slots;
		update_open(pass, i);
	}
	if (fair_share_is_on(&s->share) && !pass->options->preemptible)
		read_totals(pass);
	miss_cache_reset(&pass->no_room, MISS_BY_DURATION);
	miss_cache_reset(&pass->no_start, MISS_BY_LIMITS);
	miss_cache_reset(&pass->closed, MISS_BY_SIZE);
}

static void pass_fini(struct pass *pass)
{
	for (uint32_t i = 0; pass->totals && i < pass->snapshot->owner_count; i++)
		resource_total_fini(&pass->totals[i]);
	free(pass->totals);
	free(pass->owner_work);
	free(pass->waiting);
	free(pass->flow_heaps);
	free(pass->contenders);
	free(pass->level_heap);
	free(pass->next_members);
	free(pass->extra_slots);
	free(pass->first_before_ms);
	free(pass->open);
	free(pass->uncontested);
}

void pass_run(struct timeline *timeline, const struct pass_options *options,
	      struct queue_plan *plan)
{
	const struct snapshot *s = timeline->snapshot;
	const uint32_t first = options->preemptible ? s->ordinary_submitters : 0;
	const uint32_t end = options->preemptible ? s->submitter_count : s->ordinary_submitters;
	struct pass pass; /* the caches are too large to clear for nothing */

	if (first == end)
		return;
	pass.snapshot = s;
	pass.timeline = timeline;
	pass.options = options;
	pass.plan = plan;
	pass.last_could_start = false;
	pass.clock_us = s->request.stamp_us;
	pass.owner_work_max = OWNER_WORK_MAX + FLOW_WORK_MAX * (uint64_t)s->flow_count;
	pass.work_max = timeline->work + 2 * pass.owner_work_max;
	pass.lookahead_work = 0;
	pass.charged_work = timeline->work;
	pass.current_owner = s->submitters[first].owner;
	pass.startable_end = s->submitters[end - 1].first_flow + s->submitters[end - 1].flow_count;
	pass.horizon_ms = find_horizon_ms(s, s->submitters[first].first_flow, pass.startable_end);
	pass_init(&pass);
	plan_levels(&pass, first, end);
	pass_fini(&pass);
}
