/* The records of schedulers, under the key `scheduler/` + id.
 *
 * A scheduler that is down may return with copies of results until it is removed. The stores soon forget
 * it, so only its record tells a new director of it. That expires after output_keep_s, but not while a
 * needed file is missing. A cluster has no records until it makes its first copy, or its first
 * backup with files. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/director/control/module.h"

struct director;

struct scheduler_record {
	struct id id;
	char name[NAME_MAX_LEN + 1];
	uint64_t down_since_us; /* wall clock; 0 while it runs */
};

extern const struct director_module scheduler_records_module;

/* Call before a copy or a backup is made. */
void scheduler_records_enable(struct director *d);
/* Whether they were enabled after the last check. */
bool scheduler_records_await_check(const struct director *d);
/* Bring the records up to date. Returns the delay until the next call, or UINT64_MAX. */
uint64_t scheduler_records_check(struct director *d);
/* Whether a scheduler is down that may return with copies. */
bool scheduler_records_any_down(const struct director *d);
/* The same, and which one. */
bool scheduler_records_find_down(const struct director *d, struct scheduler_record *out);
/* Give the schedulers with this name or id prefix a named entry in the worker table. */
void scheduler_records_add_entries(struct director *d, const char *text);
