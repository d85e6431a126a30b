/* Which waiting jobs get a reservation, and what is kept for those that cannot be planned. */
#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/pass_state.h"
#include "sched/director/placement/window_fit.h"
#include "sched/director/placement/worker_set.h"

/* See struct reservation. A wide job keeps many workers idle while they empty. If each in a long queue
 * did that from the start, the cluster would never catch up. */
#define WAITS_PER_SOON      2
#define WIDE_WAITS_PER_SOON 8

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

int64_t pass_first_before_ms(struct pass *pass, const struct plan_flow *flow, unsigned scopes)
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

/* Whether a window begins on one of the reserved workers before the job does. */
static bool is_behind_window(const struct snapshot *s, const struct reservation *reservation)
{
	const int64_t wait_ms = reservation->start_ms - s->now_ms;

	for (uint32_t i = 0; s->windows && i < reservation->nodes; i++)
		if (window_earliest_ms(s->windows, s->window_masks[reservation->workers[i]],
				       s->now_ms, wait_ms) > s->now_ms)
			return true;
	return false;
}

void pass_reserve_if_first(struct pass *pass, struct waiting *waiting, unsigned scopes,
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
	const bool may_wait_long = needs_overdue || is_behind_window(pass->snapshot, &reservation);

	mark_first(pass, flow, scopes, may_wait_long ? reservation.start_ms : 0);
	job_cursor_advance(&waiting->next, flow, ++pass->clock_us);
}

static void close_for(struct pass *pass, const struct waiting *waiting)
{
	const unsigned scopes = pass_find_full_limits(pass, waiting->flow);

	if (scopes == 0 && miss_cache_has(&pass->closed, waiting->flow))
		return;
	close_pools(pass, waiting, scopes);
	if (scopes == 0 && waiting->planned_ms == 0)
		miss_cache_add(&pass->closed, waiting->flow);
}

bool pass_reserve_next(struct pass *pass, struct waiting *waiting, uint64_t work_max)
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
	pass_end_turn(pass, waiting, reservation.nodes, reservation.workers);
	return true;
}
