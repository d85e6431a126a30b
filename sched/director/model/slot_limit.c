/* Decides which jobs a slot limit applies to. */
#include "sched/director/model/slot_limit.h"

#include <string.h>
#include <sys/param.h>

uint32_t slot_limit_needed(const struct slot_limit *limit, const char *owner_key,
			   const struct job_size *size, uint32_t tasks)
{
	if (!limit || size->never_preempts)
		return 0;
	if (size->preemptible) /* or it would return to the room that it has just had to make */
		return MIN(tasks, limit->slots);
	for (uint32_t i = 0; i < limit->owner_count; i++)
		if (strcmp(limit->owners[i].key, owner_key) == 0)
			return size->may_crowd || limit->owners[i].limits_all_jobs
				       ? MIN(tasks, limit->slots)
				       : 0;
	return 0;
}

bool slot_limit_counts(const struct slot_limit *limit, const char *owner_key,
		       const struct job_size *size, uint64_t assigned_us)
{
	return assigned_us <= limit->last_assigned_us ||
	       slot_limit_needed(limit, owner_key, size, 1) > 0;
}
