/* Compares the time that a job needs with the windows of a worker. */
#include "sched/director/placement/window_fit.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/model/run_estimate.h"
#include "sched/director/placement/profile.h"
#include "sched/shared/proto/wait_cause.h"

static void note_running_job(const struct plan_request *request, const struct job_entry *entry)
{
	const struct job_size *size = &entry->flow->job_class->size;
	struct owner_entry *owner = entry->flow->submitter->owner;
	const int64_t age_ms =
		(int64_t)(request->stamp_us / 1000) - (int64_t)(entry->run_start_us / 1000);

	if (size->duration_us == 0 && !size->preemptible && !size->never_preempts &&
	    !size->is_always)
		owner->longest_running_ms =
			MAX(owner->longest_running_ms, MIN(age_ms, request->long_running_after_ms));
}

void window_note_running_jobs(const struct plan_request *request)
{
	const struct worker_table *workers = request->index->workers;
	const struct owner_table *owners = &request->index->fair_queue.owners;
	const struct job_entry *entry;

	if (!workers->windows)
		return;
	for (uint32_t i = 0; i < owners->count; i++)
		owners->entries[i]->longest_running_ms = 0;
	for (uint32_t i = 0; i < workers->count; i++)
		LIST_FOREACH (entry, &workers->entries[i]->jobs, worker_link)
			if (!entry->has_vacated)
				note_running_job(request, entry);
}

int64_t window_clearance_ms(const struct worker_table *table, const struct job_flow *flow)
{
	const struct job_class *job_class = flow->job_class;
	const struct owner_entry *owner = flow->submitter->owner;
	const struct worker_entry *home =
		id_is_none(job_class->pinned_worker)
			? NULL
			: worker_table_find(table, job_class->pinned_worker);
	int64_t duration_ms = (int64_t)(job_class->size.duration_us / 1000);

	if (job_class->size.is_admin_exec || (home && home->planned.state & WORKER_RUNS_PINNED))
		return 0;
	if (job_class->size.preemptible || job_class->size.is_always)
		return 1;
	/* The owner's estimate is for a whole job, and says nothing about a step or an `exec`. */
	if (job_class->size.duration_us == 0 && !home && !job_class->size.never_preempts) {
		const uint64_t estimate_us =
			run_estimates_get_us(table->windows->estimates, owner->key_hash);

		duration_ms = MAX((int64_t)(estimate_us / 1000), owner->longest_running_ms);
	}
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

const struct window *window_find_obstacle(const struct worker_table *table,
					  const struct worker_entry *worker,
					  const struct job_flow *flow)
{
	const struct window_table *windows = table->windows;

	if (!windows)
		return NULL;
	const int64_t clearance_ms = flow ? window_clearance_ms(table, flow) : 1;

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
