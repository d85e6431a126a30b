/* Worker groups in memory: members, round-robin position and number of active jobs.
 *
 * An operator defines a group with a record (sched/shared/api/groups.h) that either lists its workers or
 * selects them by constraints. The group `all` always exists and contains every worker.
 *
 * Invariant: any other group exists exactly while it has a record or a job refers to it. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/api/groups.h"

struct group_member {
	struct worker_entry *worker;
	uint32_t priority;
};

enum demand_kind { DEMAND_SLOTS, DEMAND_CPU_PERCENT, DEMAND_MEMORY, DEMAND_GPUS, DEMAND_COUNT };

struct worker_group {
	char name[NAME_MAX_LEN + 1];
	bool has_record; /* optional for `all` */
	struct buffer encoded;
	struct group_record record;       /* borrows from `encoded` */
	struct id last_selected;          /* round-robin position */
	uint32_t last_selected_index;     /* lookup hint into `members` */
	bool last_selected_dirty;         /* not yet written to a batch */
	uint32_t active_jobs;             /* jobs using a slot; for `all`, those of every group */
	uint32_t next_preemptible_member; /* their own rotation, which is not stored */
	uint32_t table_index;             /* as of the last snapshot */
	uint32_t ref_count;               /* selectors in the fair queue */
	uint64_t demand[DEMAND_COUNT];    /* as of the last demand_update() */

	/* Cached by worker_group_refresh; valid for `table_version`. */
	struct group_member *members; /* in rotation order: as listed, or by id */
	uint32_t member_count;
	uint64_t table_version;
	uint32_t max_priority;
};

void worker_groups_init(struct worker_table *table);
void worker_groups_fini(struct worker_table *table);
/* An empty name means `all`. Returns NULL for an unknown group. */
struct worker_group *worker_group_find(const struct worker_table *table, const char *name);
/* Take a reference, creating the group without members if it is unknown. */
struct worker_group *worker_group_ref(struct worker_table *table, const char *name);
void worker_group_unref(struct worker_table *table, struct worker_group *group);
/* Apply the group's record, or its deletion if `record` is empty. Ignores a malformed record. */
void worker_group_set(struct worker_table *table, const char *name, struct bytes record);
/* Count a job that takes or releases a slot, in this group and in `all`. */
void worker_group_add_active(struct worker_table *table, struct worker_group *group);
void worker_group_remove_active(struct worker_table *table, struct worker_group *group);
/* True if any group uses the least-loaded policy. */
bool worker_groups_need_load(const struct worker_table *table);
/* True if max_active allows this many in all. */
bool worker_group_allows(const struct worker_group *group, uint32_t active);
/* True if the group has reached max_active. */
bool worker_group_is_full(const struct worker_group *group);
/* Rebuild the member list if the worker table has changed. */
void worker_group_refresh(const struct worker_table *table, struct worker_group *group);
/* Returns NULL if the worker is not a member. */
const struct group_member *worker_group_find_member(const struct worker_table *table,
						    struct worker_group *group,
						    const struct worker_entry *worker);
