/* Problems as text for people. */
#pragma once

#include "sched/shared/api/problem.h"

struct problem_text {
	char s[PROBLEM_TEXT_MAX + 64];
};

/* The detail, and the time left until the deadline if there is one. */
struct problem_text problem_text_detail(const struct problem *problem);
/* Print each entry of a finished list, in the two columns of `witan status`. */
void problem_text_print(const struct problem_list *list);
