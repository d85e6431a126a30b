/* Filters a list of problems by the trust in its sender or reader. */
#include "sched/shared/api/problem_access.h"

#include <stdio.h>
#include <string.h>

static bool is_directors_finding(const struct problem *problem)
{
	return problem_describe(problem->kind)->scope == PROBLEM_SCOPE_DIRECTOR ||
	       problem->kind == PROBLEM_OTHER;
}

/* Only a scheduler can have a critical problem of its own. */
static bool may_have(enum problem_sender sender, const struct problem *problem)
{
	const struct problem_description *kind = problem_describe(problem->kind);

	return kind->scope == PROBLEM_SCOPE_NODE &&
	       strcmp(problem->subject, PROBLEM_SUBJECT_OTHERS) != 0 &&
	       (sender != PROBLEM_SENDER_WORKER || kind->severity != PROBLEM_SEVERITY_CRITICAL);
}

void problem_access_accept(const struct problem_list *reported, enum problem_sender sender,
			   struct problem_list *accepted)
{
	for (uint32_t i = 0; i < reported->count; i++) {
		struct problem problem = reported->items[i];

		if (sender == PROBLEM_SENDER_DIRECTOR && is_directors_finding(&problem)) {
			problem_list_put(accepted, &problem);
		} else if (may_have(sender, &problem)) {
			problem.subject[0] = '\0';
			problem.node = id_none;
			problem.count = 1;
			if (sender == PROBLEM_SENDER_WORKER)
				problem.remedy[0] = '\0'; /* an admin may run it as root */
			problem_list_put(accepted, &problem);
		}
	}
	problem_list_finish(accepted);
}

/* Whether the listings of the workers and of the director tell as much. */
static bool is_public(const struct problem *problem)
{
	switch (problem_describe(problem->kind)->scope) {
	case PROBLEM_SCOPE_NODE:
		return problem->kind == PROBLEM_UNHEALTHY ||
		       problem->kind == PROBLEM_SELF_TEST_FAILED;
	case PROBLEM_SCOPE_DIRECTOR:
		return !id_is_none(problem->node);
	case PROBLEM_SCOPE_VIEW:
		return true;
	}
	return false;
}

void problem_access_restrict(const struct problem_list *list, struct problem_list *shown)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct problem problem = list->items[i];

		if (!is_public(&problem)) {
			snprintf(problem.detail, sizeof(problem.detail), "%s",
				 problem_describe(problem.kind)->problem);
			problem.remedy[0] = '\0';
			if (id_is_none(problem.node))
				snprintf(problem.subject, sizeof(problem.subject),
					 PROBLEM_SUBJECT_OTHERS);
		}
		problem_list_put(shown, &problem);
	}
	problem_list_finish(shown);
}
