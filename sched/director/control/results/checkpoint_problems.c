/* Searches all jobs, but only while the index counts one that lacks its checkpoint. */
#include "sched/director/control/results/checkpoint_problems.h"

#include <stdio.h>
#include <string.h>

#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/owner.h"

/* Job records read in one check. */
#define READS_MAX 10000u

struct blocked_owner {
	struct owner_text name;
	uint32_t job_count;
	const struct job_entry *oldest;
};

struct blocked_owners {
	struct blocked_owner items[PROBLEMS_PER_KIND_MAX];
	uint32_t count;
};

/* Returns false if there are too many owners. */
static bool count_job(const struct director *d, const struct job_entry *entry,
		      struct blocked_owners *owners)
{
	struct job job;

	if (txn_read_job(d, entry, &job) != OK || !checkpoint_blocks_job(&job))
		return true;
	const struct owner owner = OWNER_OF(d->map, &job);
	const struct owner_text name = owner_text(d->map, &owner);

	for (uint32_t i = 0; i < owners->count; i++) {
		if (strcmp(owners->items[i].name.s, name.s) == 0) {
			owners->items[i].job_count++;
			return true;
		}
	}
	if (owners->count == PROBLEMS_PER_KIND_MAX)
		return false;
	owners->items[owners->count++] =
		(struct blocked_owner){.name = name, .job_count = 1, .oldest = entry};
	return true;
}

static bool awaits_owner(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (array && entry->ended && entry->ended_us < array->progress.retried_us)
		return false; /* it is about to run again */
	return file_is_needed(d, entry, FILE_CHECKPOINT);
}

/* Returns false if some are left out. */
static bool find_owners(const struct director *d, struct blocked_owners *owners)
{
	uint32_t read_count = 0;

	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry || !entry->lacks_checkpoint || !job_entry_is_committed(entry) ||
		    !awaits_owner(d, entry))
			continue;
		if (read_count == READS_MAX || !count_job(d, entry, owners))
			return false;
		read_count++;
	}
	return true;
}

static void list_owner(const struct director *d, const struct blocked_owner *owner,
		       struct problem_list *list)
{
	struct job job;

	if (txn_read_job(d, owner->oldest, &job) != OK)
		return;
	struct problem *problem = problem_add(
		list, PROBLEM_CHECKPOINT_UNSTORED, owner->name.s,
		"%u job(s) have no checkpoint to continue from, such as %s: %s", owner->job_count,
		job_name_text(&job).s, checkpoint_reason(&job.checkpoint).s);

	snprintf(problem->remedy, sizeof(problem->remedy), "fix the cause; then %s",
		 checkpoint_remedy(&job).s);
}

void checkpoint_problems_list(const struct director *d, struct problem_list *list)
{
	if (d->jobs.lacks_checkpoint_count == 0)
		return;
	struct blocked_owners owners = {0};

	if (!find_owners(d, &owners))
		problem_add(list, PROBLEM_UNKNOWN, "queue",
			    "too many jobs lack their checkpoint to check them all");
	for (uint32_t i = 0; i < owners.count; i++)
		list_owner(d, &owners.items[i], list);
}
