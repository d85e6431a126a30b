/* Lists the jobs with `always` that are down. */
#pragma once

struct director;
struct problem_list;

void always_problems_list(const struct director *d, struct problem_list *list);
