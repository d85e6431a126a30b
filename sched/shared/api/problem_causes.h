/* Replaces the remedy of a problem that another entry of the same list explains. */
#pragma once

#include "sched/shared/api/problem.h"

/* Takes a finished list, which should have the entries of every node. May be repeated. */
void problem_causes_apply(struct problem_list *list);
