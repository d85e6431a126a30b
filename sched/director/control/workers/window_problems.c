/* Finds the windows whose workers will not be idle. */
#include "sched/director/control/workers/window_problems.h"

#include <stdlib.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/windows.h"
#include "sched/shared/api/problem.h"

/* As in the planner, a job without a timeout is expected to run as long again as it has. */
static bool is_expected_in(const struct window_job *job, const struct window *window,
			   int64_t now_ms)
{
	const struct job_entry *entry = job->entry;

	if (entry->flow->job_class->size.is_admin_exec)
		return false;
	if (window_is_active(window, now_ms) || job->timeout_ms != 0)
		return true;
	return entry->worker &&
	       now_ms - (int64_t)(entry->run_start_us / 1000) > window->start_ms - now_ms;
}

static void check_window(const struct director *d, const struct window *window,
			 struct problem_list *list)
{
	const int64_t now_ms = d->window_table.now_ms;
	const struct window_jobs jobs = windows_list_jobs(d, window);
	struct id last = id_none;
	uint32_t count = 0;

	for (uint32_t i = 0; i < jobs.count; i++) {
		if (id_equal(jobs.items[i].job, last) ||
		    !is_expected_in(&jobs.items[i], window, now_ms))
			continue;
		last = jobs.items[i].job;
		count++;
	}
	free(jobs.items);
	if (count == 0)
		return;
	if (window_is_active(window, now_ms)) {
		problem_add(list, PROBLEM_WINDOW_BUSY, window->name,
			    "it has begun, and its workers still have %u job%s", count,
			    count == 1 ? "" : "s");
		return;
	}
	struct problem *problem =
		problem_add(list, PROBLEM_WINDOW_BUSY, window->name,
			    "%u job%s may still run when it begins at %s", count,
			    count == 1 ? "" : "s", text_time(window->record.start_us).s);

	problem->deadline_us = window->record.start_us;
}

void window_problems_list(const struct director *d, struct problem_list *list)
{
	const struct window_table *table = &d->window_table;

	for (uint32_t i = 0; i < table->count; i++)
		if (table->items[i]->end_ms > table->now_ms)
			check_window(d, table->items[i], list);
}
