/* What a node may add to a scheduler's list of problems, and what a worker may read of it. */
#pragma once

#include "sched/shared/api/problem.h"

enum problem_sender {
	PROBLEM_SENDER_WORKER,
	PROBLEM_SENDER_SCHEDULER,
	PROBLEM_SENDER_DIRECTOR,
};

/* Fill the empty `accepted` from the finished list `reported`, and finish it. Entries about the sender
 * have the subject "", and there is at most one of each kind. Only the director has any others. */
void problem_access_accept(const struct problem_list *reported, enum problem_sender sender,
			   struct problem_list *accepted);

/* Fill the empty `shown` from the finished `list`, and finish it. In secure mode a worker may list the
 * workers and their health, but no jobs, owners or settings. So of the rest it gets only the kinds. */
void problem_access_restrict(const struct problem_list *list, struct problem_list *shown);
