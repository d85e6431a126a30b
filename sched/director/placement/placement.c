/* Filters and scores workers for a job. */
#include "sched/director/placement/placement.h"

#include <sys/param.h>

#include "sched/director/model/constraint.h"
#include "sched/director/placement/avoidance.h"
#include "sched/director/placement/result_room.h"

/* --- filtering --- */

/* With a long queue most workers are full, so both predicates test the slot count first. */
enum worker_availability placement_availability(const struct worker_table *table,
						const struct worker_entry *worker)
{
	if (worker_entry_has_free_slot(table, worker))
		return AVAILABLE_SLOT;
	return worker_entry_can_preassign(table, worker) ? AVAILABLE_PREASSIGN : AVAILABLE_NONE;
}

/* The capabilities of a detached worker are unknown, so it is not ruled out. */
static bool has_capabilities(const struct worker_entry *worker,
			     const struct placement_requirements *req)
{
	return !worker->attached ||
	       (req->required_capabilities & ~(worker->capabilities | RESULT_ROOM_BITS)) == 0;
}

enum placement_reject placement_check_attributes(const struct worker_table *table,
						 const struct worker_entry *worker,
						 const struct placement_requirements *req)
{
	struct selector failed;

	if (constraint_find_unmet(worker, req->constraints, &failed))
		return PLACEMENT_CONSTRAINT_FAILED;
	if (table->schedulers_only && !worker->is_scheduler)
		return PLACEMENT_NOT_SCHEDULER;
	if (!has_capabilities(worker, req))
		return PLACEMENT_MISSING_CAPABILITY;
	if (!fit_is_possible(worker, &req->need.size))
		return PLACEMENT_TOO_SMALL;
	if (req->need.alone && fit_exceeds_limit(worker, req->flow, false))
		return PLACEMENT_OVER_LIMIT;
	if (result_room_check(table, worker, req->flow) != SHORTAGE_NONE)
		return PLACEMENT_NO_RESULT_ROOM;
	return avoidance_reason(req->flow, req->avoidance, worker) ? PLACEMENT_AVOIDED
								   : PLACEMENT_OK;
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
	if (placement_availability(table, worker) <
	    (req->allow_preassign ? AVAILABLE_PREASSIGN : AVAILABLE_SLOT))
		return PLACEMENT_WORKER_UNAVAILABLE;
	return fit_check(table, worker, &req->need, req->flow) == FIT_OK ? PLACEMENT_OK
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
	struct job_need best = req.need;

	if (size.nodes > 0 || !job_size_any(&size)) /* a gang never gets less than it asks for */
		return (struct job_need){.size = size, .alone = size.exclusive};
	req.flow = NULL;
	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		req.need = fit_need_on(worker, &size);
		if (!worker_entry_has_capacity(worker) ||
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
	int best_rank = 0;

	req.flow = NULL;
	req.avoidance = AVOID_NONE;
	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const struct job_size whole = job_size_of_worker(&req.need.size, &worker->capacity);

		if (!worker_entry_has_capacity(worker) ||
		    placement_check_attributes(table, worker, &req) != PLACEMENT_OK)
			continue;
		const struct limit_excess excess =
			owner_find_excess(owners, owner, NULL, &whole, NULL);

		if (excess.bound != BOUND_NONE) {
			over_limit = excess.needed < least_needed ? worker : over_limit;
			least_needed = MIN(least_needed, excess.needed);
			continue;
		}
		const int rank =
			owner_find_excess(owners, owner, &owner->running, &whole, NULL).bound ==
			BOUND_NONE;

		allowed++;
		if (!best || rank > best_rank ||
		    (rank == best_rank &&
		     worker->capacity.cpu_percent < best->capacity.cpu_percent)) {
			best = worker;
			best_rank = rank;
		}
	}
	return allowed < MAX(req.need.size.nodes, 1) && over_limit ? over_limit : best;
}

static bool has_enough_alternatives(const struct worker_table *table,
				    const struct placement_requirements *req, bool without_failing)
{
	const struct failure_streaks *streaks = &req->flow->submitter->owner->streaks;
	const struct job_size *size = &req->flow->job_class->size;
	uint32_t missing = size->nodes > 0 ? size->nodes : 1;

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; missing > 0 && i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (worker->attached && worker->slots < size->tasks_per_node)
			continue;
		if (without_failing &&
		    (worker->backing_off || failure_streaks_is_failing(streaks, worker->id)))
			continue;
		missing -= avoidance_is_alternative(table, worker) &&
			   placement_check_attributes(table, worker, req) == PLACEMENT_OK;
	}
	return missing == 0;
}

/* As much avoidance as leaves enough eligible workers. */
static enum avoidance find_avoidance(const struct worker_table *table,
				     struct placement_requirements req)
{
	req.avoidance = avoidance_wanted(req.flow);
	while (req.avoidance != AVOID_NONE && !has_enough_alternatives(table, &req, false))
		req.avoidance--;
	return req.avoidance;
}

struct placement_requirements placement_blocked_requirements(const struct job_flow *flow)
{
	const struct job_class *job_class = flow->job_class;

	return (struct placement_requirements){
		.group = job_class->group,
		.constraints = job_class->constraints,
		.required_capabilities = job_class->required_capabilities,
		.allow_preassign = !job_class->block.needs_slot,
		.need = job_class->block.need,
		.flow = flow,
		.avoidance = job_class->block.avoidance,
	};
}

struct placement_requirements placement_flow_requirements(const struct worker_table *table,
							  const struct job_flow *flow)
{
	struct placement_requirements req = placement_blocked_requirements(flow);

	req.allow_preassign = flow->job_class->size.nodes == 0;
	req.avoidance = AVOID_NONE;
	req.need = (struct job_need){.size = flow->job_class->node_size};
	req.need = placement_find_need(table, req);
	req.avoidance = find_avoidance(table, req);
	return req;
}

bool placement_can_avoid_failing(const struct worker_table *table, const struct job_flow *flow)
{
	struct placement_requirements req = placement_flow_requirements(table, flow);

	req.avoidance = AVOID_NONE;
	return has_enough_alternatives(table, &req, true);
}

struct class_block placement_block(const struct worker_table *table,
				   const struct placement_requirements *req)
{
	struct class_block block = {.need = req->need,
				    .avoidance = req->avoidance,
				    .needs_slot = !req->allow_preassign};
	const uint32_t nodes = req->need.size.nodes;
	uint32_t eligible = 0;

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if ((block.wait_mask & worker->wait_bit) ||
		    placement_check_attributes(table, worker, req) != PLACEMENT_OK)
			continue;
		if (nodes > 0) {
			eligible += worker_entry_has_capacity(worker);
			continue;
		}
		block.wait_mask |= worker->wait_bit;
		if (worker_entry_is_schedulable(table, worker))
			block.bottleneck = fit_bottleneck(worker, &req->need.size);
	}
	if (nodes > 0 && eligible >= nodes)
		block.wait_mask = WAIT_BIT_GANG;
	else if (block.wait_mask && job_flow_full_group(table, req->flow))
		block.wait_mask = WAIT_BIT_GROUP;
	return block;
}

/* --- selection --- */

/* The index after the last selected member. If that worker has left a group ordered by id, the
 * index of its successor. */
static uint32_t round_robin_start(struct worker_group *group)
{
	bool listed = group->record.members.len > 1;

	if (group->last_selected_index < group->member_count &&
	    id_equal(group->members[group->last_selected_index].worker->id, group->last_selected))
		return group->last_selected_index + 1;
	for (group->last_selected_index = 0; group->last_selected_index < group->member_count;
	     group->last_selected_index++) {
		int order = id_cmp(group->members[group->last_selected_index].worker->id,
				   group->last_selected);

		if (order == 0)
			return group->last_selected_index + 1;
		if (order > 0 && !listed)
			return group->last_selected_index;
	}
	return 0;
}

/* Rendezvous hashing: the worker with the highest hash gets the key. Adding or removing a worker
 * moves only the keys that it wins or had. */
static uint64_t rendezvous_hash(struct bytes key, struct id id)
{
	uint64_t hash = 0xcbf29ce484222325u ^ id_hash(id);

	for (size_t i = 0; i < key.len; i++)
		hash = (hash ^ key.data[i]) * 0x100000001b3u;
	hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93u;
	hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93u;
	return hash ^ (hash >> 32);
}

/* Best fit by free GPUs, then by free CPU. An operator's policy takes its place. */
uint32_t placement_gpu_score(const struct placement_requirements *req,
			     const struct worker_entry *worker)
{
	const struct room *left = &worker->allocations.free;
	const struct resource_set *named = req->need.size.named;

	if (req->group->has_record && req->group->record.policy != POLICY_PACK_GPUS)
		return UINT32_MAX;
	if (!resource_set_find(&worker->capacity.named, RESOURCE_GPU))
		return UINT32_MAX;
	const int64_t gpus = room_units(left, &worker->capacity, RESOURCE_GPU);
	const int64_t cores =
		named && resource_set_find(named, RESOURCE_GPU) ? left->cpu_percent / 100 : 0;

	return (uint32_t)(0x7fff - MIN(MAX(gpus, 0), 0x7fff)) << 16 |
	       (uint32_t)(0xffff - MIN(MAX(cores, 0), 0xffff));
}

/* Higher is better. Ties are broken round-robin. */
static uint64_t score_worker(const struct placement_requirements *req,
			     const struct worker_entry *worker)
{
	if (id_equal(worker->id, req->preferred))
		return UINT64_MAX;
	if (req->affinity_key.len)
		return rendezvous_hash(req->affinity_key, worker->id);
	return req->group->record.policy == POLICY_LEAST_LOADED ? 1000 - worker_entry_load(worker)
								: placement_gpu_score(req, worker);
}

static struct worker_entry *select_worker(const struct worker_table *table,
					  const struct placement_requirements *req,
					  enum worker_availability min_availability)
{
	struct worker_group *group = req->group;
	bool round_robin = !req->affinity_key.len && id_is_none(req->preferred) &&
			   group->record.policy != POLICY_LEAST_LOADED;
	const struct group_member *best = NULL;
	uint64_t best_score = 0;

	worker_group_refresh(table, group);
	uint32_t start = round_robin_start(group);
	for (uint32_t i = 0; i < group->member_count; i++) {
		const struct group_member *member =
			&group->members[(start + i) % group->member_count];

		if (best && member->priority < best->priority)
			continue;
		if (req->need.size.cpu_percent >
			    MAX(member->worker->allocations.free.cpu_percent, 0) ||
		    placement_availability(table, member->worker) < min_availability ||
		    fit_check(table, member->worker, &req->need, req->flow) != FIT_OK ||
		    placement_check_attributes(table, member->worker, req) != PLACEMENT_OK)
			continue; /* the tests of placement_check, cheapest first */
		uint64_t score = score_worker(req, member->worker);
		if (best && member->priority == best->priority && score <= best_score)
			continue;
		best = member;
		best_score = score;
		if (round_robin && score == UINT32_MAX && member->priority == group->max_priority)
			break; /* no later member can rank higher */
	}
	return best ? best->worker : NULL;
}

/* Preassigns only if no worker has a free slot. */
struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req)
{
	struct worker_entry *worker = select_worker(table, req, AVAILABLE_SLOT);

	return worker || !req->allow_preassign ? worker
					       : select_worker(table, req, AVAILABLE_PREASSIGN);
}

void placement_record_choice(struct worker_group *group, const struct worker_entry *worker)
{
	group->last_selected = worker->id;
	group->last_selected_dirty = true;
}
