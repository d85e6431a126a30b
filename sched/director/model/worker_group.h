/* Groups of workers: who belongs to one, who of them is chosen, and how many jobs may run in it at one time.
 *
 * A group is what a person set, a row of the state. Its workers are named one by one, or by what they must have (sched/director/model/constraint.h).
 * Whoever has the highest priority is chosen first; the policy says who comes among those of one priority:
 *
 *     round-robin      each in turn; whose turn it is stands in the state, so that a change of director does not begin anew
 *     fixed-priority   the same: it only numbers the members as they are listed, the first highest
 *     least-loaded     who has most of its scarcest left: slots, cpu or memory
 *     affinity         jobs of one key, or of one name, go to the same one while it can take them
 *
 * The group `all` is always there. All workers are in it, jobs that name no group run in it, and its limit is that of all
 * jobs together.
 *
 * Invariant: a group lives while it has a row or a job names it. */
#ifndef SCHED_DIRECTOR_MODEL_WORKER_GROUP_H
#define SCHED_DIRECTOR_MODEL_WORKER_GROUP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/api/groups.h"
#include "sched/director/model/worker_table.h"

/* A worker in a group. */
struct group_member {
	struct worker_entry *worker;
	uint32_t priority;
};

struct worker_group {
	char name[NAME_MAX_LEN + 1];
	bool has_record; /* it has a row; `all` needs none */
	struct buffer encoded;
	struct group_record record;   /* borrows from `packed` */
	struct id last_selected;      /* who was chosen last, */
	uint32_t last_selected_index; /* and the seat where he was found */
	bool last_selected_dirty;     /* since that was last committed */
	uint32_t active_jobs;         /* jobs that hold a slot; of `all`: all jobs */
	uint32_t ref_count;           /* classes that name it: sched/director/model/fair_queue.h */
	/* as the crew is in that version */
	struct group_member *members; /* in the order of turns: as listed, or by id */
	uint32_t member_count;
	uint64_t table_version;
	uint32_t max_priority; /* the highest priority of any */
};

void worker_groups_init(struct worker_table *table);
void worker_groups_fini(struct worker_table *table);
/* "" is `all`. NULL: nobody knows it. */
struct worker_group *worker_group_find(const struct worker_table *table, const char *name);
/* It is named once more, and made if nobody knew it; once less. */
struct worker_group *worker_group_ref(struct worker_table *table, const char *name);
void worker_group_unref(struct worker_table *table, struct worker_group *group);
/* As its row is now; empty: it has none. A row that can not be read sets nothing. */
void worker_group_set(struct worker_table *table, const char *name, struct bytes record);
/* A job takes a slot in it, or leaves it. */
void worker_group_add_active(struct worker_table *table, struct worker_group *group);
void worker_group_remove_active(struct worker_table *table, struct worker_group *group);
/* Some group wants to know the workers' loads. */
bool worker_groups_need_load(const struct worker_table *table);
/* Its limit is reached. */
bool worker_group_is_full(const struct worker_group *group);
/* Brings the seats up to the crew's version. */
void worker_group_refresh(const struct worker_table *table, struct worker_group *group);
/* Its seat there; NULL: it is not in the group. */
const struct group_member *worker_group_find_member(const struct worker_table *table,
						    struct worker_group *group,
						    const struct worker_entry *worker);

#endif
