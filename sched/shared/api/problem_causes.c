/* A scheduler whose store has a fault still runs, so it does not help to start it. */
#include "sched/shared/api/problem_causes.h"

#include <stdio.h>

#include "core/base/text.h"

/* The first entry of this kind about `node`, or about any node if that is id_none. */
static const struct problem *find(const struct problem_list *list, enum problem_kind kind,
				  struct id node)
{
	for (uint32_t i = 0; i < list->count; i++) {
		const struct problem *problem = &list->items[i];

		if (problem->kind == kind && !id_is_none(problem->node) &&
		    (id_is_none(node) || id_equal(problem->node, node)))
			return problem;
	}
	return NULL;
}

static bool is_missing_scheduler(enum problem_kind kind)
{
	return kind == PROBLEM_NO_DIRECTOR || kind == PROBLEM_NO_QUORUM ||
	       kind == PROBLEM_NO_STANDBY || kind == PROBLEM_JOBS_AT_RISK;
}

static bool has_full_disk(const struct problem_list *list, struct id node)
{
	return !id_is_none(node) &&
	       (find(list, PROBLEM_DISK_FULL, node) || find(list, PROBLEM_INODES_FULL, node));
}

static const struct problem *find_cause(const struct problem_list *list,
					const struct problem *problem)
{
	if (problem->kind == PROBLEM_DISK_FAULT && has_full_disk(list, problem->node))
		return problem;
	if (problem->kind == PROBLEM_VOTER_DOWN && !id_is_none(problem->node))
		return find(list, PROBLEM_DISK_FAULT, problem->node);
	if (!is_missing_scheduler(problem->kind))
		return NULL;
	const struct problem *fault = find(list, PROBLEM_DISK_FAULT, id_none);

	return fault ? fault : find(list, PROBLEM_DATABASE_FAULT, id_none);
}

static void describe_repair(const struct problem_list *list, const struct problem *cause,
			    char out[PROBLEM_TEXT_MAX])
{
	if (cause->kind == PROBLEM_DATABASE_FAULT)
		snprintf(out, PROBLEM_TEXT_MAX,
			 "%s runs, but cannot use its database: `witan store` shows the cause",
			 cause->subject);
	else if (has_full_disk(list, cause->node))
		snprintf(out, PROBLEM_TEXT_MAX,
			 "%s runs, but the disk of its data directory is full: free some space "
			 "there",
			 cause->subject);
	else
		snprintf(out, PROBLEM_TEXT_MAX,
			 "%s runs, but cannot write to its disk: see its log, and free or repair "
			 "that disk",
			 cause->subject);
}

void problem_causes_apply(struct problem_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct problem *problem = &list->items[i];
		const struct problem *cause = find_cause(list, problem);
		char remedy[PROBLEM_TEXT_MAX];

		if (!cause)
			continue;
		describe_repair(list, cause, remedy);
		if (is_missing_scheduler(problem->kind))
			text_append(remedy, sizeof(remedy),
				    "; also start any scheduler that is down");
		snprintf(problem->remedy, sizeof(problem->remedy), "%s", remedy);
	}
}
