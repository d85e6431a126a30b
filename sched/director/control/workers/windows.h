/* The life of maintenance windows: their records, their start and end, and the jobs that run into them.
 *
 * When a window begins, the preemptible jobs on its workers are stopped. No other job is. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/window_table.h"
#include "sched/shared/state/kv.h"

struct director;
struct job_entry;
struct pending_batch;

extern const struct director_module windows_module;

/* `value` is empty for a deletion. */
void windows_apply(struct director *d, struct bytes name, struct bytes value);

/* Only one change is uncommitted at a time, so that each is based on the one before it. */
bool windows_are_changing(const struct director *d);
/* Write the record, or delete it if `record` is NULL. */
struct pending_batch *windows_stage(struct director *d, const char *name,
				    const struct window_record *record);

/* A job's part on one of a window's workers. */
struct window_job {
	const struct job_entry *entry; /* a step's, or else the job's */
	const struct worker_entry *worker;
	struct id job;
	int64_t timeout_ms; /* wall clock; 0 if it has no timeout, or is queued */
};

/* Sorted by job, and then by worker. The caller frees `items`. */
struct window_jobs {
	struct window_job *items;
	uint32_t count, capacity;
	uint32_t job_count;
};

/* The jobs that are on the window's workers now, and may still be there during it. */
struct window_jobs windows_list_jobs(const struct director *d, const struct window *window);
/* The window into which the job would newly run if it had this long from its current step, or NULL. */
const struct window *windows_find_reached(const struct director *d, const struct job_entry *entry,
					  uint64_t duration_us);
