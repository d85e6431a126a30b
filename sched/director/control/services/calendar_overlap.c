/* Finds the active job that keeps a calendar entry with `no_overlap` from running. */
#include "sched/director/control/services/calendar_overlap.h"

#include <string.h>

#include "sched/director/control/context.h"
#include "sched/shared/job/records/state_key.h"

static struct id last_manual_job(const struct director *d, const char *name)
{
	struct id job = id_none;
	struct bytes value;

	if (state_find(d->map, state_key_named(STATE_MANUAL_RUN, name), &value) &&
	    value.len == sizeof(job))
		memcpy(&job, value.data, sizeof(job));
	return job;
}

struct id calendar_overlap_blocking_job(const struct director *d, const struct next_run *item)
{
	if (!item->no_overlap)
		return id_none;
	const struct id jobs[] = {item->admitted_job, item->last_job,
				  last_manual_job(d, item->name)};

	for (size_t i = 0; i < sizeof(jobs) / sizeof(*jobs); i++) {
		const struct job_entry *entry = job_index_find(&d->jobs, jobs[i]);

		if (entry && !job_state_is_ended(entry->state))
			return jobs[i];
	}
	return id_none;
}

void calendar_overlap_stage_manual_run(struct director *d, struct pending_batch *batch,
				       struct next_run *item)
{
	item->admitted_job = pending_submits_last(&d->pending_submits)->job;
	stage_put(d, batch, state_key_named(STATE_MANUAL_RUN, item->name),
		  bytes_of(&item->admitted_job, sizeof(item->admitted_job)));
}

void calendar_overlap_stage_removal(struct director *d, struct pending_batch *batch,
				    const char *name)
{
	stage_delete(d, batch, state_key_named(STATE_MANUAL_RUN, name));
}
