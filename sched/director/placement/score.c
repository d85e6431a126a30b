/* The scores of the placement policies. */
#include "sched/director/placement/score.h"

#include <sys/param.h>

/* The fields of a packing score, from the highest. */
enum { GPU_BITS = 12, CPU_BITS = 24, MEMORY_MIB_BITS = 28 };
/* What an idle worker without GPUs scores for a job that reserves anything. */
#define IDLE_PACKING_SCORE (UINT64_MAX << (CPU_BITS + MEMORY_MIB_BITS))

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

/* Append `value` to `score` as its lowest `bits` bits, saturating. */
static uint64_t append_field(uint64_t score, int64_t value, unsigned bits)
{
	return score << bits | (uint64_t)MIN(MAX(value, 0), (INT64_C(1) << bits) - 1);
}

/* Prefers no GPUs, or else the fewest free ones. For a job that reserves anything, it then prefers
 * the most reserved CPU and memory, so that idle workers stay idle. Those score the same whatever
 * their size. An operator's policy takes its place. */
static uint64_t packing_score(const struct placement_requirements *req,
			      const struct worker_entry *worker, const struct room *left)
{
	const struct resources *capacity = &worker->capacity;
	int64_t gpu_rank = INT64_MAX, cpu_percent = INT64_MAX, memory = INT64_MAX;

	if (req->group->has_record && req->group->record.policy != POLICY_PACK_GPUS)
		return UINT64_MAX;
	if (resource_set_find(&capacity->named, RESOURCE_GPU))
		gpu_rank = (1 << GPU_BITS) - 2 - MAX(room_units(left, capacity, RESOURCE_GPU), 0);
	if (job_size_any(&req->need.size)) {
		const struct room all = room_of(capacity);

		cpu_percent = all.cpu_percent - left->cpu_percent;
		memory = all.memory - left->memory;
	}
	uint64_t score = append_field(0, gpu_rank, GPU_BITS);

	score = append_field(score, cpu_percent, CPU_BITS);
	return append_field(score, memory >> 20, MEMORY_MIB_BITS);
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
			      .fit = packing_score(req, worker, left),
			      .emptiness = UINT32_MAX - used_slots(worker, left)};
}

struct score score_worker(const struct placement_requirements *req,
			  const struct group_member *member, const struct room *left)
{
	const struct worker_entry *worker = member->worker;
	struct score score = {.rank = 2 * (uint64_t)member->priority};

	if (req->need.size.nodes > 0)
		return score_for_gang(req, member, left);
	if (id_equal(worker->id, req->preferred)) {
		score.rank++; /* above any fit, but below the next priority */
	} else if (req->affinity_key.len) {
		score.fit = rendezvous_hash(req->affinity_key, worker->id);
	} else if (req->group->record.policy == POLICY_LEAST_LOADED) {
		score.fit = 1000 - worker_entry_load(worker, used_slots(worker, left));
	} else {
		const bool has_best_rank =
			id_is_none(req->preferred) && member->priority == req->group->max_priority;

		score.fit = packing_score(req, worker, left);
		score.is_perfect = has_best_rank && score.fit == UINT64_MAX;
		score.rules_out_idle = has_best_rank && score.fit >= IDLE_PACKING_SCORE;
	}
	return score;
}
