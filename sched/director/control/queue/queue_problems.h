/* The problems of the queue: jobs that wait for something that will not come by itself. */
#pragma once

#include "sched/shared/api/problem.h"

struct director;

void queue_problems_list(const struct director *d, struct problem_list *list);
