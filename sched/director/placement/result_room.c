/* Compares a flow with what the workers have reported about their quotas for results. */
#include "sched/director/placement/result_room.h"

#include "core/base/crc.h"

uint32_t result_room_hash_owner(const char *key)
{
	return crc32c(0, bytes_str(key)) | 1;
}

enum result_shortage result_room_check(const struct worker_table *table,
				       const struct worker_entry *worker,
				       const struct job_flow *flow)
{
	if (!flow || !(flow->job_class->required_capabilities & NEEDS_RESULT_ROOM))
		return SHORTAGE_NONE;
	if (table->result_records_are_full)
		return SHORTAGE_RECORDS;
	if (worker->admits_dependents &&
	    (flow->job_class->required_capabilities & NEEDS_ROOM_AS_DEPENDENT))
		return SHORTAGE_NONE;
	if (worker->results_are_full)
		return SHORTAGE_WORKER_QUOTA;
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++)
		if (worker->full_owners[i] != 0 &&
		    worker->full_owners[i] == result_room_hash_owner(flow->submitter->owner->key))
			return SHORTAGE_OWNER_QUOTA;
	return SHORTAGE_NONE;
}

const char *result_shortage_text(enum result_shortage shortage)
{
	static const char *const texts[] = {
		[SHORTAGE_NONE] = "",
		[SHORTAGE_OWNER_QUOTA] = "the owner's quota for results is full",
		[SHORTAGE_WORKER_QUOTA] = "the quota for all results is full",
		[SHORTAGE_RECORDS] = "the cluster state has no room for more jobs with results",
	};

	return texts[shortage];
}
