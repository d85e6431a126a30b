/* The problem list's entries for maintenance windows. */
#pragma once

struct director;
struct problem_list;

/* A window is listed while jobs run during it, or are expected to. */
void window_problems_list(const struct director *d, struct problem_list *list);
