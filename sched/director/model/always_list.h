/* The jobs with `always` that have not ended, in no particular order. */
#pragma once

#include <stdint.h>

struct job_entry;

/* Starts as zero. */
struct always_list {
	struct job_entry **entries;
	uint32_t count, capacity;
};

void always_list_fini(struct always_list *list);
void always_list_add(struct always_list *list, struct job_entry *entry);
void always_list_remove(struct always_list *list, const struct job_entry *entry);
