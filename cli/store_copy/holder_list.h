/* Names the first few jobs, services and calendar entries that lack a file, and counts the others. */
#pragma once

#include "sched/shared/api/file_references.h"

#define HOLDER_NAMES_MAX 240u

/* Zeroed, it is empty. */
struct holder_list {
	char names[HOLDER_NAMES_MAX]; /* separated by commas */
	uint32_t count, named_count;
	char last[sizeof(struct holder_text)];
};

struct holder_list_text {
	char s[HOLDER_NAMES_MAX + 32];
};

/* Does nothing if `name` is the same as in the previous call. */
void holder_list_add(struct holder_list *list, struct bytes name);
/* For example "service report, job 1a2b3c4d and 12 more". */
struct holder_list_text holder_list_text(const struct holder_list *list);
