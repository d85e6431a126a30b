/* A worker's quota for the result files that it has promised to keep. While one is full, the director
 * sends the worker no job that would add to it.
 *
 * Nothing frees an input before its dependents have run. So for a job with inputs, the results that
 * dependents need do not count. */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"

/* Attempts, for one owner and in all. */
#define PROMISED_PER_OWNER_MAX RETAINED_OUTPUTS_MAX
#define PROMISED_MAX           (PROMISED_PER_OWNER_MAX + PROMISED_PER_OWNER_MAX / 5)
/* Shares of spool_max. The rest is left for output, so that clients can still read the latest, and
 * for the results of other owners. */
#define RESULTS_OWNER_PERCENT 70u
#define RESULTS_TOTAL_PERCENT 90u

/* An owner's quota is more than half of the total. Unless that is full too, one owner at most can
 * have filled theirs by size, and one by number. */
#define FULL_OWNERS_MAX 2u

struct result_usage {
	uint64_t bytes;
	uint32_t count;
};

struct result_room {
	uint64_t spool_max;                     /* 0 for no limit */
	bool is_full;                           /* for all owners */
	struct id full_owners[FULL_OWNERS_MAX]; /* a job of each, or id_none */
	bool admits_dependents; /* a quota is full, but none would be without the inputs */
	/* Delivered results that do not count: all if `is_full`, or else a full owner's. The director
	 * cannot tell them from the others. */
	struct result_usage exempt;
};

#define FIELDS_RESULT_ROOM(member)                                                                 \
	FIELD_U64(member.spool_max), FIELD_BOOL(member.is_full), FIELD_ID(member.full_owners[0]),  \
		FIELD_ID(member.full_owners[1]), FIELD_BOOL(member.admits_dependents)

#define FIELDS_EXEMPT_RESULTS(member) FIELD_U64(member.exempt.bytes), FIELD_U32(member.exempt.count)

static inline bool result_room_blocks_jobs(struct result_room room)
{
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++)
		if (!id_is_none(room.full_owners[i]))
			return true;
	return room.is_full;
}

static inline bool result_usage_fills_owner(struct result_usage usage, uint64_t spool_max)
{
	return usage.count >= PROMISED_PER_OWNER_MAX ||
	       (spool_max > 0 && usage.bytes >= spool_max / 100 * RESULTS_OWNER_PERCENT);
}

static inline bool result_usage_fills_total(struct result_usage usage, uint64_t spool_max)
{
	return usage.count >= PROMISED_MAX ||
	       (spool_max > 0 && usage.bytes >= spool_max / 100 * RESULTS_TOTAL_PERCENT);
}
