/* Filters the workers for a job. */
#include "sched/director/placement/placement.h"

#include <sys/param.h>

#include "sched/director/model/constraint.h"
#include "sched/director/model/window_table.h"
#include "sched/director/placement/admin_exec.h"
#include "sched/director/placement/choice.h"
#include "sched/director/placement/isolation_fit.h"
#include "sched/director/placement/result_room.h"
#include "sched/director/placement/window_fit.h"
#include "sched/director/placement/worker_set.h"

/* --- filtering --- */

/* The capabilities of a detached worker are unknown, so it is not ruled out. */
static bool has_capabilities(const struct worker_entry *worker,
			     const struct placement_requirements *req)
{
	return !worker_entry_is_attached(worker) ||
	       exec_capabilities_missing(req->required_capabilities,
					 worker->capabilities | RESULT_ROOM_BITS) == 0;
}

static bool meets_constraints(const struct worker_entry *worker,
			      const struct placement_requirements *req)
{
	struct selector failed;

	if (req->matching)
		return worker_set_has(req->matching, worker->table_index);
	return !constraint_find_unmet(worker, req->constraints, &failed);
}

const char *placement_avoidance_reason(const struct placement_requirements *req,
				       const struct worker_entry *worker)
{
	if (req->heeded_refusals != HEED_NO_REFUSAL && req->flow &&
	    here_site_was_refused_by(req->flow->job_class->site, worker, req->heeded_refusals))
		return "it cannot run as you in your directory there";
	return avoidance_reason(req->flow, req->avoidance, worker);
}

enum placement_reject placement_check_attributes(const struct worker_table *table,
						 const struct worker_entry *worker,
						 const struct placement_requirements *req)
{
	if (!meets_constraints(worker, req))
		return PLACEMENT_CONSTRAINT_FAILED;
	if (table->schedulers_only && !worker->is_scheduler)
		return PLACEMENT_NOT_SCHEDULER;
	if (worker->is_gpu_only && req->skips_gpu_only)
		return PLACEMENT_GPU_ONLY;
	if (!has_capabilities(worker, req))
		return PLACEMENT_MISSING_CAPABILITY;
	if (!fit_is_possible(worker, &req->need.size))
		return PLACEMENT_TOO_SMALL;
	if (worker->own_jobs_only && isolation_fit_fails(table, worker, req->flow))
		return PLACEMENT_CANNOT_ISOLATE;
	if (worker->own_jobs_only && isolation_fit_lacks_image_tools(table, worker, req->flow))
		return PLACEMENT_MISSING_CAPABILITY;
	if (req->need.alone && fit_exceeds_limit(worker, req->flow, false))
		return PLACEMENT_OVER_LIMIT;
	if (result_room_check(table, worker, req->flow) != SHORTAGE_NONE)
		return PLACEMENT_NO_RESULT_ROOM;
	return placement_avoidance_reason(req, worker) ? PLACEMENT_AVOIDED : PLACEMENT_OK;
}

struct id placement_find_keeper(const struct placement_requirements *req,
				const struct worker_entry *worker)
{
	return req->kept_for ? req->kept_for[worker->table_index] : id_none;
}

static enum placement_reject check_kept_room(const struct worker_entry *worker,
					     const struct placement_requirements *req)
{
	return id_is_none(placement_find_keeper(req, worker)) ? PLACEMENT_OK : PLACEMENT_NO_ROOM;
}

/* A job with `always` moves when a window begins, and is not delayed by the reservations of others. */
static enum placement_reject check_without_slot(const struct worker_table *table,
						const struct worker_entry *worker,
						const struct placement_requirements *req)
{
	if (table->windows && window_table_covers(table->windows, worker))
		return PLACEMENT_IN_WINDOW;
	if (worker->slots == 0 || !worker_entry_is_schedulable(table, worker) ||
	    worker->always_count >= WORKER_ALWAYS_JOBS_MAX)
		return PLACEMENT_WORKER_UNAVAILABLE;
	return fit_check(worker, &req->need, NULL) == FIT_OK ? check_kept_room(worker, req)
							     : PLACEMENT_NO_ROOM;
}

enum placement_reject placement_check(const struct worker_table *table,
				      const struct worker_entry *worker,
				      const struct placement_requirements *req)
{
	if (req->group != table->groups[0] && !worker_group_find_member(table, req->group, worker))
		return PLACEMENT_NOT_IN_GROUP;
	const enum placement_reject reject = placement_check_attributes(table, worker, req);
	if (reject != PLACEMENT_OK)
		return reject;
	if (req->need.size.is_always)
		return check_without_slot(table, worker, req);
	if (window_find_obstacle(table, worker, req->flow))
		return PLACEMENT_IN_WINDOW;
	if (!worker_entry_has_free_slot(table, worker) &&
	    !(req->need.size.is_admin_exec && admin_exec_can_start(table, worker)))
		return PLACEMENT_WORKER_UNAVAILABLE;
	const enum fit fit = fit_check(worker, &req->need, req->flow);
	const bool is_held = fit == FIT_HELD || fit == FIT_CLAIMED;

	return fit == FIT_OK || (is_held && req->passes_holds) ? check_kept_room(worker, req)
							       : PLACEMENT_NO_ROOM;
}

/* --- requirements --- */

/* Memory counts first, because a job survives a shortage of CPU. */
static bool is_larger(const struct job_size *a, const struct job_size *b)
{
	return a->memory != b->memory ? a->memory > b->memory : a->cpu_percent > b->cpu_percent;
}

/* A worker whose labels are not known yet may turn out to be the largest. */
struct job_need placement_find_need(const struct worker_table *table,
				    struct placement_requirements req)
{
	const struct job_size size = req.need.size;
	const struct job_flow *flow = req.flow;
	struct job_need best = req.need;

	/* A job that can have several nodes never gets less than it asks for. */
	if (size.nodes > 0 || size.layouts.processes > 0 || !job_size_any(&size))
		return (struct job_need){.size = size, .alone = size.exclusive};
	req.flow = NULL;
	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		req.need = fit_need_on(worker, &size);
		if (!worker_entry_has_capacity(worker) ||
		    isolation_fit_fails(table, worker, flow) ||
		    !fit_is_possible(worker, &req.need.size) ||
		    (worker->has_node_info &&
		     placement_check_attributes(table, worker, &req) != PLACEMENT_OK))
			continue;
		if (!job_size_exceeds(&size, &worker->capacity))
			return req.need;
		if (!best.alone || is_larger(&req.need.size, &best.size))
			best = req.need;
	}
	best.alone = best.alone || size.exclusive;
	return best;
}

const struct worker_entry *placement_find_within_limits(const struct worker_table *table,
							struct placement_requirements req,
							const struct owner_table *owners,
							const struct owner_entry *owner)
{
	const struct worker_entry *best = NULL, *over_limit = NULL;
	uint64_t least_needed = UINT64_MAX;
	uint32_t allowed = 0;

	req.flow = NULL;
	req.avoidance = AVOID_NONE;
	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const struct job_size whole = job_size_of_worker(&req.need.size, &worker->capacity);

		if (!worker_entry_has_capacity(worker) ||
		    placement_check_attributes(table, worker, &req) != PLACEMENT_OK)
			continue;
		const struct limit_excess excess = owner_find_excess(owners, owner, NULL, &whole);

		if (excess.bound != BOUND_NONE) {
			over_limit = excess.needed < least_needed ? worker : over_limit;
			least_needed = MIN(least_needed, excess.needed);
			continue;
		}
		allowed++;
		if (!best || worker->capacity.cpu_percent < best->capacity.cpu_percent)
			best = worker;
	}
	return allowed < MAX(req.need.size.nodes, 1) && over_limit ? over_limit : best;
}

/* A job without `always` waits for any listed worker rather than return to one that has refused it. */
static bool is_worth_waiting_for(const struct worker_table *table,
				 const struct worker_entry *worker,
				 const struct placement_requirements *req)
{
	if (req->heeded_refusals != HEED_NO_REFUSAL && req->avoidance == AVOID_NONE &&
	    !req->flow->job_class->size.is_always)
		return worker_entry_has_capacity(worker);
	if (req->avoidance == AVOID_FOR_RETRY && req->flow->job_class->refusers.len > 0)
		return worker_entry_has_capacity(worker);
	return avoidance_is_alternative(table, worker);
}

static uint32_t count_alternatives(const struct worker_table *table,
				   const struct placement_requirements *req, uint32_t max)
{
	const struct job_size *size = &req->flow->job_class->size;
	uint32_t count = 0;

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; count < max && i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (worker_entry_is_attached(worker) && worker->slots < size->tasks_per_node)
			continue;
		count += is_worth_waiting_for(table, worker, req) &&
			 placement_check_attributes(table, worker, req) == PLACEMENT_OK;
	}
	return count;
}

static bool can_heed_site(const struct worker_table *table, struct placement_requirements req,
			  enum heeded_refusals heeded)
{
	const struct job_class *job_class = req.flow->job_class;
	const uint32_t nodes = MAX(job_class->size.nodes, 1);

	if (!job_class->site || job_class->site->count == 0)
		return false;
	req.heeded_refusals = heeded;
	return count_alternatives(table, &req, nodes) == nodes;
}

/* As much avoidance as leaves enough eligible workers. A job with `always` waits for none of them. */
static enum avoidance find_avoidance(const struct worker_table *table,
				     struct placement_requirements req)
{
	const uint32_t nodes = MAX(req.flow->job_class->size.nodes, 1);

	if (req.flow->job_class->size.is_always)
		return AVOID_NONE;
	req.avoidance = avoidance_wanted(req.flow);
	while (req.avoidance != AVOID_NONE && count_alternatives(table, &req, nodes) < nodes)
		req.avoidance--;
	return req.avoidance;
}

struct placement_requirements placement_flow_requirements(const struct worker_table *table,
							  const struct job_flow *flow)
{
	return placement_flow_requirements_among(table, flow, NULL);
}

struct placement_requirements placement_flow_requirements_among(const struct worker_table *table,
								const struct job_flow *flow,
								const uint64_t *matching)
{
	const struct job_class *job_class = flow->job_class;
	struct placement_requirements req = {.group = job_class->group,
					     .constraints = job_class->constraints,
					     .matching = matching,
					     .required_capabilities =
						     job_class->required_capabilities,
					     .skips_gpu_only = job_class->selector->skips_gpu_only,
					     .need.size = job_class->node_size,
					     .flow = flow};

	req.need = placement_find_need(table, req);
	if (can_heed_site(table, req, HEED_RECENT_REFUSALS))
		req.heeded_refusals = HEED_RECENT_REFUSALS;
	req.avoidance = find_avoidance(table, req);
	return req;
}

bool placement_has_untried_workers(const struct worker_table *table, const struct job_flow *flow)
{
	struct placement_requirements req = placement_flow_requirements(table, flow);

	req.avoidance = AVOID_NONE;
	return can_heed_site(table, req, HEED_ALL_REFUSALS);
}

uint32_t placement_count_eligible(const struct worker_table *table, const struct job_flow *flow,
				  uint32_t max)
{
	struct placement_requirements req = placement_flow_requirements(table, flow);

	req.avoidance = AVOID_NONE;
	return count_alternatives(table, &req, max);
}

/* --- selection --- */

struct selection {
	const struct worker_table *table;
	const struct placement_requirements *req;
};

static bool read_room(void *context, const struct worker_entry *worker, struct room *left)
{
	const struct selection *selection = context;
	const struct job_size *size = &selection->req->need.size;

	/* The commonest reason, and the cheapest to test. */
	if (worker->used_slots >= worker->slots && !size->is_admin_exec && !size->is_always)
		return false;
	*left = worker->allocations.free;
	left->slots = (int64_t)worker->slots - worker->used_slots;
	return placement_check(selection->table, worker, selection->req) == PLACEMENT_OK;
}

bool placement_select_member(const struct worker_table *table,
			     const struct placement_requirements *req, uint32_t *member)
{
	struct selection selection = {table, req};
	const struct room_reader reader = {read_room, &selection, .has_no_planned_starts = true};
	uint32_t members[STEPS_MAX];

	worker_group_refresh(table, req->group);
	if (!choice_make(req, choice_next_member(req->group), reader, members))
		return false;
	*member = members[0];
	return true;
}

struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req)
{
	uint32_t member;

	if (!placement_select_member(table, req, &member))
		return NULL;
	return req->group->members[member].worker;
}
