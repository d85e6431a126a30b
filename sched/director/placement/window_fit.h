/* Which jobs a maintenance window keeps from starting.
 *
 * A job starts on a worker only if it is planned to end before the worker's next window. A job without a
 * timeout also needs as long as its owner's running ones have had, up to long_running_after_s: beyond
 * that, one service would hold its owner's other jobs for weeks.
 *
 * A preemptible job starts until the window begins. Only an admin's `exec` starts during a window,
 * and a job with its workdir there that a drain or a reboot waits for. */
#pragma once

#include "sched/director/model/fair_queue.h"
#include "sched/director/model/window_table.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/snapshot.h"

/* Update each owner's longest_running_ms, if there are windows. */
void window_note_running_jobs(const struct plan_request *request);
/* For how long from its start the flow's job must be clear of windows. 0 if they do not apply to it.
 * There must be windows. */
int64_t window_clearance_ms(const struct worker_table *table, const struct job_flow *flow);
/* The first time, from `from_ms` on, that is clear of the windows in `mask` for that long. */
int64_t window_earliest_ms(const struct window_table *windows, uint64_t mask, int64_t from_ms,
			   int64_t clearance_ms);

/* For explanations: the window that keeps the job from starting there now, or NULL. `flow` is NULL for
 * no job in particular, and `worker` for one that has yet to join. */
const struct window *window_find_obstacle(const struct worker_table *table,
					  const struct worker_entry *worker,
					  const struct job_flow *flow);
/* Returns `out`. */
const char *window_wait_reason(const struct worker_table *table, const struct window *window,
			       char out[PLACEMENT_REASON_MAX]);
