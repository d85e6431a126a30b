/* Lists, for each owner, the jobs that wait because their only checkpoint cannot be used. */
#pragma once

#include "sched/shared/api/problem.h"

struct director;

void checkpoint_problems_list(const struct director *d, struct problem_list *list);
