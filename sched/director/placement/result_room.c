/* Compares a flow with what the workers have reported about their quotas for results. */
#include "sched/director/placement/result_room.h"

#include "core/base/grow.h"

const struct owner_records *result_room_find_full_records(const struct worker_table *table,
							  const struct job_flow *flow)
{
	const uint32_t hash = flow->submitter->owner->key_hash;
	uint32_t i;

	LOWER_BOUND(i, 0, table->full_record_count, table->full_records[i].owner_hash < hash);
	if (i < table->full_record_count && table->full_records[i].owner_hash == hash)
		return &table->full_records[i];
	return NULL;
}

enum result_shortage result_room_check(const struct worker_table *table,
				       const struct worker_entry *worker,
				       const struct job_flow *flow)
{
	if (!flow || !(flow->job_class->required_capabilities & NEEDS_RESULT_ROOM))
		return SHORTAGE_NONE;
	if (result_room_find_full_records(table, flow))
		return SHORTAGE_RECORDS;
	if (worker->admits_dependents &&
	    (flow->job_class->required_capabilities & NEEDS_ROOM_AS_DEPENDENT))
		return SHORTAGE_NONE;
	if (worker->results_are_full && !flow->submitter->owner->may_use_full_workers)
		return SHORTAGE_WORKER_QUOTA;
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++)
		if (worker->full_owners[i] == flow->submitter->owner->key_hash)
			return SHORTAGE_OWNER_QUOTA;
	return SHORTAGE_NONE;
}

const char *result_shortage_text(enum result_shortage shortage)
{
	static const char *const texts[] = {
		[SHORTAGE_NONE] = "",
		[SHORTAGE_OWNER_QUOTA] = "the owner's quota for results is full",
		[SHORTAGE_WORKER_QUOTA] = "the quota for all results is full",
		[SHORTAGE_RECORDS] =
			"the owner's jobs with results fill their share of the cluster state",
	};

	return texts[shortage];
}
