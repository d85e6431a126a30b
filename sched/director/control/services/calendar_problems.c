/* Lists the calendar's problems. */
#include "sched/director/control/services/calendar_problems.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/calendar_overlap.h"
#include "sched/director/control/services/calendar_records.h"

static void list_failure(const struct director *d, const struct next_run *item,
			 struct problem_list *list)
{
	struct fired_record fired = {0};

	(void)calendar_records_read_fired(d, item->name, &fired);
	if (id_is_none(fired.job) && fired.reason[0] != '\0')
		problem_add(list, PROBLEM_CALENDAR_FAILED, item->name,
			    "its run could not start: %s", fired.reason);
	else
		problem_add(list, PROBLEM_CALENDAR_FAILED, item->name,
			    "its latest run failed; `witan calendar show %s` has the job",
			    item->name);
}

/* The latest run was skipped, and the job that it was skipped for is still active. */
static void list_overlap(const struct director *d, const struct next_run *item,
			 struct problem_list *list)
{
	const struct job_entry *job =
		job_index_find(&d->jobs, calendar_overlap_blocking_job(d, item));
	struct fired_record fired;

	if (!job || !calendar_records_read_fired(d, item->name, &fired) ||
	    fired.reason[0] == '\0' ||
	    job->submitted_us / CALENDAR_SECOND_US > (uint64_t)fired.time_s)
		return;
	struct problem *problem =
		problem_add(list, PROBLEM_CALENDAR_BLOCKED, item->name,
			    "its runs are skipped, because job %.8s of %s has not ended",
			    id_text(job->id).s, text_time(job->submitted_us).s);

	snprintf(problem->remedy, sizeof(problem->remedy),
		 "if it hangs: witan job cancel %.8s; a timeout prevents this", id_text(job->id).s);
}

void calendar_problems_list(const struct director *d, struct problem_list *list)
{
	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		const struct next_run *item = &d->next_runs.slots[d->next_runs.by_name[i]];

		if (item->paused)
			continue;
		if (calendar_failures_has(d, item->name))
			list_failure(d, item, list);
		if (item->no_overlap)
			list_overlap(d, item, list);
	}
}
