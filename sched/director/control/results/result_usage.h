/* Adds up the needed files (file_need.h) of each owner on each worker, and applies the quotas:
 *
 *     An owner waits at OWNER_SPOOL_PERCENT of the worker's spool_max, or OWNER_ATTEMPTS_MAX attempts.
 *     Once all owners together reach spool_max, or that many attempts, so do those who have an equal
 *     share or more.
 *
 * So whoever waits has files there, and can make room without anybody's help. */
#pragma once

#include "sched/director/model/job_index.h"

#define OWNER_SPOOL_PERCENT   70u
#define OWNER_ATTEMPTS_MAX    100000u
#define QUOTA_WARNING_PERCENT 80u

struct director;

enum usage_kind {
	USAGE_UNFETCHED, /* results that wait for their owner; their size always counts */
	/* Nobody may ever fetch the others. Their size counts only while it exceeds the free space. */
	USAGE_OTHER,
	USAGE_CHECKPOINT,
	USAGE_INPUT, /* and never against a dependent, because only dependents can free it */
	/* It has a quota of its own, so that it keeps no job with results from running. */
	USAGE_OUTPUT,
	USAGE_KIND_COUNT,
};

/* Starts as zero. */
struct result_usage {
	struct owner_usage *items; /* sorted by worker, then by owner */
	uint32_t count, capacity;
};

void result_usage_fini(struct result_usage *usage);
/* Add one attempt's archive. */
void result_usage_add(struct result_usage *usage, struct id worker, uint32_t owner_hash,
		      enum usage_kind kind, uint64_t bytes);
/* The owner has needed results of a packing job there. */
void result_usage_mark_packed(struct result_usage *usage, struct id worker, uint32_t owner_hash,
			      bool has_copy);
/* Add all that is needed of a job or element. */
void result_usage_add_job(struct result_usage *usage, const struct director *d,
			  const struct job_entry *entry);
/* Append the quotas that are full on the worker, in the order of their owners. */
void result_usage_list_full(const struct result_usage *usage, const struct worker_entry *worker,
			    struct full_quotas *out);
/* The same, as if the limits were QUOTA_WARNING_PERCENT of what they are. */
void result_usage_list_nearly_full(const struct result_usage *usage,
				   const struct worker_entry *worker, struct full_quotas *out);
