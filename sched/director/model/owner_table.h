/* The owners that have active jobs, limits or recent use, with what their jobs hold. The usage is
 * derived from the job records, so every scheduler has the same numbers. */
#pragma once

#include <sys/queue.h>

#include "sched/director/model/allocation.h"
#include "sched/director/model/failure_streak.h"
#include "sched/director/model/fair_share.h"
#include "sched/shared/auth/owner_limits.h"

struct submitter; /* sched/director/model/fair_queue.h */

struct owner_entry {
	char key[OWNER_KEY_MAX + 1];
	uint32_t key_hash;              /* see owner_key_hash() */
	struct owner_limits *limits;    /* owned; NULL if only the defaults apply */
	struct resource_total running;  /* the assigned attempts */
	uint32_t queued;                /* the other active jobs; an array is one */
	struct resource_total ordinary; /* those of `running` that are not preemptible */
	uint32_t table_index;           /* as of the last snapshot */
	int64_t longest_running_ms;     /* see window_note_running_jobs() */
	struct share_account share;
	struct failure_streaks streaks;
	LIST_HEAD(, submitter) submitters;
};

struct owner_table {
	struct owner_entry **entries; /* sorted by key */
	uint32_t count, capacity;
	struct owner_limits *defaults; /* owned; NULL if there are none */
	uint32_t record_count;         /* owners with limits of their own */
	struct fair_share share;
};

/* What a start can exceed. Named resources follow: the owner's own limits, then the defaults. */
enum owner_bound {
	BOUND_NONE,
	BOUND_RUNNING,
	BOUND_CPU,
	BOUND_MEMORY,
	BOUND_NAMED,
	BOUND_COUNT = BOUND_NAMED + 2 * LIMIT_RESOURCES_MAX,
};

/* A limit that a job would exceed. */
struct limit_excess {
	enum owner_bound bound;
	const char *name; /* borrowed */
	enum limit_unit unit;
	uint64_t limit, used, needed;
};

/* Stands for an owner where there is no room for the key. Never 0. */
uint32_t owner_key_hash(const char *key);

void owner_table_fini(struct owner_table *table);
/* NULL if there is no such entry. */
struct owner_entry *owner_table_find(const struct owner_table *table, const char *key);
/* The same, but an empty entry instead of NULL. */
const struct owner_entry *owner_table_get(const struct owner_table *table, const char *key);
/* Find or create the entry. */
struct owner_entry *owner_table_add(struct owner_table *table, const char *key);
/* Free the entry if it has no jobs, limits, recorded use or failure streaks. */
void owner_table_remove_if_unused(struct owner_table *table, struct owner_entry *owner);
/* Copy the limits of an owner, or with NULL the defaults. Returns true if they changed; the
 * caller must then use fair_queue_reconsider(). */
bool owner_table_set_limits(struct owner_table *table, struct owner_entry *owner,
			    const struct owner_limits *limits);

static inline bool owner_has_limits(const struct owner_table *table,
				    const struct owner_entry *owner)
{
	return owner->limits || table->defaults;
}

/* Whether any limit applies to what the running jobs hold. */
bool owner_has_size_limits(const struct owner_table *table, const struct owner_entry *owner);
/* A number or LIMIT_UNLIMITED. */
uint64_t owner_limit(const struct owner_table *table, const struct owner_entry *owner,
		     enum limit_kind kind);
uint64_t owner_weight(const struct owner_table *table, const struct owner_entry *owner);
/* How many of `count` such jobs the limits allow beside the running ones and `taken`, which then
 * includes them. */
uint64_t owner_take(const struct owner_table *table, const struct owner_entry *owner,
		    const struct job_size *size, uint64_t count, uint64_t taken[BOUND_COUNT]);
/* The limit and its use. The bound must be one that the owner has. */
struct limit_excess owner_describe_bound(const struct owner_table *table,
					 const struct owner_entry *owner, enum owner_bound bound);
/* The first limit that such a job would exceed beside `running`, or BOUND_NONE. With NULL, only
 * the job's size is compared. */
struct limit_excess owner_find_excess(const struct owner_table *table,
				      const struct owner_entry *owner,
				      const struct resource_total *running,
				      const struct job_size *size);
