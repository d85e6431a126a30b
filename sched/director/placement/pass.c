/* The order of a pass: its priorities, the three steps in each, and its bounds on work. */
#include "sched/director/placement/pass.h"

#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/placement/pass_state.h"
#include "sched/director/placement/worker_set.h"

/* In units of timeline.work. These bound the time of a pass, at about 4 ms for step 3 of each
 * priority, and 100 ms for one owner's jobs beside a few visits to each flow. A pass may take twice
 * that, so that those jobs keep nobody else's from starting. */
#define LEVEL_WORK_MAX 200000u
#define OWNER_WORK_MAX 5000000u
#define FLOW_WORK_MAX  40u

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
	return pass->options->reserves_all || pass_any_could_start(pass, pass->first_flow);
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
		const unsigned scopes = pass_find_full_limits(pass, waiting->flow);
		const int64_t before_ms = pass_first_before_ms(pass, waiting->flow, scopes);

		pass->timeline->work += 8;
		if (before_ms > 0 && pass_try_start(pass, waiting)) {
			order_update_first(&order);
			continue;
		}
		order_drop_first(&order);
		waiting->cannot_start = before_ms > 0 || scopes != 0;
		if (before_ms == 0)
			continue;
		if (!reservations_matter(pass))
			return false;
		pass_reserve_if_first(pass, waiting, scopes, before_ms);
		if (!can_any_be_first(pass))
			break;
	}
	return true;
}

static void backfill(struct pass *pass)
{
	if (!pass_any_could_start(pass, pass->first_flow))
		return;
	struct order order = begin_order(pass, ORDER_BY_SIZE);
	struct waiting *waiting;

	while ((waiting = next_waiting(pass, &order)) &&
	       pass_any_could_start(pass, pass->first_flow)) {
		if (pass_try_start(pass, waiting))
			order_update_first(&order);
		else
			order_drop_first(&order);
	}
}

/* Start or reserve every job in order, while a flow from `first_flow` on could still start. */
static void plan_every_job(struct pass *pass, uint32_t first_flow)
{
	if (!pass_any_could_start(pass, first_flow))
		return;
	struct order order = begin_order(pass, ORDER_BY_PLACE);
	const uint64_t work_max = pass->timeline->work + LEVEL_WORK_MAX;
	struct waiting *waiting;

	while ((waiting = next_waiting(pass, &order)) && pass_any_could_start(pass, first_flow)) {
		if (pass_try_start(pass, waiting) || pass_reserve_next(pass, waiting, work_max)) {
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
			(struct contender){.rank = pass_rank_of(pass, s->submitters[i].owner),
					   .last_start_us = s->submitters[i].turn.last_start_us};
	for (uint32_t i = 0; i < s->worker_count + s->limit_count; i++)
		pass->first_before_ms[i] = NEVER_MS;
	for (uint32_t i = 0; i < s->worker_count; i++)
		worker_set_put(pass->uncontested, i,
			       s->workers[i].state & (WORKER_IN_SERVICE | WORKER_RUNS_PINNED));
	miss_cache_reset(&pass->not_first, MISS_BY_SIZE);
	miss_cache_reset(&pass->no_reservation, MISS_BY_LIMITS);
	pass->timeline->work += s->worker_count / 4;
	timeline_begin_priority(pass->timeline);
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
		const uint32_t first_start = pass->plan->start_count;

		begin_level(pass, first, end);
		pass_move_starts(pass, 0);
		if (pass->totals)
			plan_every_job(pass, pass->first_flow);
		const uint32_t first_reservation = pass->plan->reservation_count;

		if (!reservations_matter(pass) || !serve_first_jobs(pass))
			return;
		backfill(pass);
		end_reserved_turns(pass, first_reservation);
		plan_every_job(pass, pass->flow_end);
		pass_move_starts(pass, first_start);
	}
}

/* --- Lifetime --- */

/* A flow's jobs get no reservations beyond the sum of all flows' durations. This only spares short jobs
 * from planning the whole of a long queue, such as that of an owner with a limit. */
static int64_t find_horizon_ms(const struct pass *pass, uint32_t first_flow)
{
	const struct snapshot *s = pass->snapshot;
	int64_t horizon_ms = s->now_ms;

	for (uint32_t i = first_flow; i < pass->startable_end; i++)
		if (pass->waiting[i].next.count > 0)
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
	pass->with_overdue = pass_find_overdue_victims(pass);
	pass->owner_work = must_calloc(s->owner_count, sizeof(*pass->owner_work));
	pass->totals = NULL;
	for (uint32_t i = 0; i < s->flow_count; i++)
		pass->waiting[i] = (struct waiting){.flow = &s->flows[i], .next = s->flows[i].next};
	for (uint32_t i = 0; i < s->group_count; i++)
		pass->next_members[i] = s->groups[i].next_member[pass->options->preemptible];
	for (uint32_t i = 0; i < s->worker_count; i++) {
		pass->extra_slots[i] =
			s->workers[i].runs_preemptible ? 0 : s->workers[i].extra_slots;
		pass_update_open(pass, i);
	}
	if (fair_share_is_on(&s->share) && !pass->options->preemptible)
		pass->totals = snapshot_owner_totals(s);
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
	free(pass->with_overdue);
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
	pass_init(&pass);
	pass_resume_starts(&pass);
	pass.horizon_ms = find_horizon_ms(&pass, s->submitters[first].first_flow);
	plan_levels(&pass, first, end);
	pass_fini(&pass);
}
