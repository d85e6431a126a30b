/* Compares the time that a job needs with the windows of a worker. */
#include "sched/director/placement/window_fit.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/model/run_estimate.h"
#include "sched/director/placement/profile.h"

int64_t window_clearance_ms(const struct worker_table *table, const struct job_flow *flow,
			    int64_t duration_ms)
{
	const struct job_class *job_class = flow->job_class;
	const struct worker_entry *home =
		id_is_none(job_class->pinned_worker)
			? NULL
			: worker_table_find(table, job_class->pinned_worker);

	if (job_class->size.is_admin_exec || (home && home->plan_state & WORKER_RUNS_PINNED))
		return 0;
	if (job_class->size.preemptible || duration_ms == NEVER_MS)
		return 1;
	/* The owner's estimate is for a whole job, and says nothing about a step or an `exec`. */
	if (job_class->size.duration_us == 0 && (home || job_class->size.never_preempts))
		return 1;
	return MAX(duration_ms, 1);
}

static bool overlaps(const struct window *window, int64_t from_ms, int64_t clearance_ms)
{
	return clearance_ms > 0 && from_ms < window->end_ms &&
	       end_of(from_ms, clearance_ms) > window->start_ms;
}

/* One pass is enough, because the windows are ordered by their start. */
int64_t window_earliest_ms(const struct window_table *windows, uint64_t mask, int64_t from_ms,
			   int64_t clearance_ms)
{
	for (; mask != 0; mask &= mask - 1) {
		const struct window *window = windows->items[__builtin_ctzll(mask)];

		if (overlaps(window, from_ms, clearance_ms))
			from_ms = window->end_ms;
	}
	return from_ms;
}

static int64_t planned_duration_ms(const struct window_table *windows, const struct job_flow *flow)
{
	uint64_t duration_us = flow->job_class->size.duration_us;

	if (duration_us == 0)
		duration_us =
			run_estimates_get_us(windows->estimates, flow->submitter->owner->key_hash);
	return duration_us ? (int64_t)(duration_us / 1000) : NEVER_MS;
}

const struct window *window_find_obstacle(const struct worker_table *table,
					  const struct worker_entry *worker,
					  const struct job_flow *flow)
{
	const struct window_table *windows = table->windows;

	if (!windows)
		return NULL;
	const int64_t clearance_ms =
		flow ? window_clearance_ms(table, flow, planned_duration_ms(windows, flow)) : 1;

	for (uint32_t i = 0; i < windows->count; i++) {
		const struct window *window = windows->items[i];

		if (overlaps(window, windows->now_ms, clearance_ms) &&
		    (worker ? window_may_have(window, worker) : window->name_count == 0))
			return window;
	}
	return NULL;
}

const char *window_wait_reason(const struct worker_table *table, const struct window *window,
			       char out[PLACEMENT_REASON_MAX])
{
	if (window_is_active(window, table->windows->now_ms))
		snprintf(out, PLACEMENT_REASON_MAX, WINDOW_WAIT_REASON "%s until %.20s",
			 window->name, text_time(window->record.end_us).s);
	else
		snprintf(out, PLACEMENT_REASON_MAX,
			 WINDOW_WAIT_REASON "%s: it would not end before %.20s", window->name,
			 text_time(window->record.start_us).s);
	return out;
}
