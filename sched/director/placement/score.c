/* The scores of the placement policies. */
#include "sched/director/placement/score.h"

#include <sys/param.h>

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
static uint32_t gpu_score(const struct placement_requirements *req,
			  const struct worker_entry *worker, const struct room *left)
{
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

static uint32_t used_slots(const struct worker_entry *worker, const struct room *left)
{
	return (uint32_t)MAX(worker->slots - left->slots, 0);
}

static struct score score_for_gang(const struct placement_requirements *req,
				   const struct group_member *member, const struct room *left)
{
	const struct worker_entry *worker = member->worker;
	/* A failed job may not show which of its workers is broken. Other combinations do. */
	const struct failure_streak *streak =
		failure_streaks_find(&req->flow->submitter->owner->streaks, worker->id);

	return (struct score){.rank = (uint64_t)member->priority << 32 |
				      (UINT32_MAX - (streak ? streak->count : 0)),
			      .fit = (uint64_t)gpu_score(req, worker, left) << 32 |
				     (UINT32_MAX - used_slots(worker, left))};
}

struct score score_worker(const struct placement_requirements *req,
			  const struct group_member *member, const struct room *left)
{
	const struct worker_entry *worker = member->worker;
	struct score score = {.rank = member->priority};

	if (req->need.size.nodes > 0)
		return score_for_gang(req, member, left);
	if (id_equal(worker->id, req->preferred)) {
		score.fit = UINT64_MAX;
	} else if (req->affinity_key.len) {
		score.fit = rendezvous_hash(req->affinity_key, worker->id);
	} else if (req->group->record.policy == POLICY_LEAST_LOADED) {
		score.fit = 1000 - worker_entry_load(worker, used_slots(worker, left));
	} else {
		score.fit = gpu_score(req, worker, left);
		score.is_perfect = score.fit == UINT32_MAX && id_is_none(req->preferred) &&
				   member->priority == req->group->max_priority;
	}
	return score;
}
