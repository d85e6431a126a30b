/* How many of a worker's slots the jobs that have crowded it may use.
 *
 * It applies to the owners whose jobs were stopped there for a shortage: to their stopped jobs and arrays, and
 * to all their jobs once two separate ones have been stopped. It applies to all preemptible jobs, and never
 * to `witan exec`. These jobs share it with those that were running at the latest stop, and no others
 * need it or use it.
 * sched/director/control/workers/slot_limits.h sets it. */
#pragma once

#include "core/base/id.h"
#include "sched/director/model/allocation.h"
#include "sched/shared/auth/owner.h"

#define LIMITED_OWNERS_MAX 8u

struct limited_owner {
	char key[OWNER_KEY_MAX + 1];
	uint64_t stopped_us;  /* when its last job was stopped there */
	struct id single_job; /* the last of those that is not of an array, or id_none */
	bool limits_all_jobs;
};

struct slot_limit {
	uint32_t slots;
	struct limited_owner owners[LIMITED_OWNERS_MAX]; /* the one that was stopped last is last */
	uint32_t owner_count;
	uint64_t last_assigned_us; /* of the jobs that were running at the latest stop */
	uint32_t step;             /* of the next rise */
	uint32_t doublings;
	uint64_t wait_us, rise_us;
	struct id job; /* the stopped job or its array; id_none once that has ended */
	bool is_for_array;
};

/* The part of the limit that a new job with so many tasks needs. With more tasks than the limit allows,
 * it needs all of it. `limit` may be NULL. */
uint32_t slot_limit_needed(const struct slot_limit *limit, const char *owner_key,
			   const struct job_size *size, uint32_t tasks);
/* Whether an attempt that was assigned at that time uses a slot of the limit. */
bool slot_limit_counts(const struct slot_limit *limit, const char *owner_key,
		       const struct job_size *size, uint64_t assigned_us);
