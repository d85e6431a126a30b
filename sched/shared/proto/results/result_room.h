/* What a worker reports about its room for result files. The director applies the quotas
 * (sched/director/control/results/result_usage.h). */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"

/* UPGRADE_FROM(0.6.0): delete this, and leave its fields empty on the wire. Its workers decide which
 * quotas are full, and its director relies on that. */
struct quota_verdict {
	bool is_full;             /* for all owners */
	struct id full_owners[2]; /* a job of each, or id_none */
	bool admits_dependents;
	uint64_t uncounted_bytes;
	uint32_t uncounted_count;
	bool is_obsolete; /* the worker leaves the decision to a director that can take it */
};

struct result_room {
	uint64_t spool_max;  /* 0 for no limit */
	uint64_t free_bytes; /* on the spool's disk; 0 if unknown */
	struct quota_verdict verdict;
};

/* The three parts are apart on the wire. */
#define FIELDS_RESULT_ROOM(member)                                                                 \
	FIELD_U64(member.spool_max), FIELD_BOOL(member.verdict.is_full),                           \
		FIELD_ID(member.verdict.full_owners[0]), FIELD_ID(member.verdict.full_owners[1]),  \
		FIELD_BOOL(member.verdict.admits_dependents)

#define FIELDS_UNCOUNTED_RESULTS(member)                                                           \
	FIELD_U64(member.verdict.uncounted_bytes), FIELD_U32(member.verdict.uncounted_count)

#define FIELDS_FREE_SPACE(member)                                                                  \
	FIELD_U64(member.free_bytes), FIELD_BOOL(member.verdict.is_obsolete)

/* Whether the worker still applies the quotas itself, and finds none full. */
static inline bool quota_verdict_admits_all(const struct quota_verdict *verdict)
{
	return !verdict->is_obsolete && !verdict->is_full && id_is_none(verdict->full_owners[0]) &&
	       id_is_none(verdict->full_owners[1]);
}
