/* The calendar entries whose runs fail or are skipped. A paused entry has no problem. */
#pragma once

#include "sched/shared/api/problem.h"

struct director;

void calendar_problems_list(const struct director *d, struct problem_list *list);
