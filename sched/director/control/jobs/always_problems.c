/* A job that keeps failing counts as down also while it runs, so that its entry stays. */
#include "sched/director/control/jobs/always_problems.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/problem.h"

/* NULL if it is up, or is not meant to be. */
static const char *describe_outage(const struct director *d, const struct job_entry *entry,
				   const struct job *job)
{
	if (entry->state == JOB_CANCELLING)
		return NULL;
	if (always_delay_us(job) > 0 &&
	    (!entry->worker || job_entry_run_us(entry, d->wall_us) < ALWAYS_STEADY_US))
		return "keeps ending soon after its start";
	if (entry->state == JOB_PENDING)
		return "waits for the job that it replaces to end";
	if (!entry->worker)
		return "waits for a worker";
	if (job_entry_is_unknown(entry))
		return "is on a worker that does not answer";
	return entry->started_us == 0 ? "has not started yet" : NULL;
}

void always_problems_list(const struct director *d, struct problem_list *list)
{
	for (uint32_t i = 0; i < d->jobs.always.count; i++) {
		const struct job_entry *entry = d->jobs.always.entries[i];
		struct job job;

		if (entry->pending_submit || txn_read_job(d, entry, &job) != OK)
			continue;
		const char *outage = describe_outage(d, entry, &job);

		if (!outage)
			continue;
		const struct owner owner = OWNER_OF(d->map, &job);
		const struct id_text id = id_text(job.id);
		char subject[NAME_MAX_LEN + 1];

		/* Two owners can have the same name. */
		snprintf(subject, sizeof(subject), "%.50s/%.8s", job.spec.name, id.s);
		struct problem *problem =
			problem_add(list, PROBLEM_ALWAYS_DOWN, subject, "this job of %s %s",
				    owner_text(d->map, &owner).s, outage);

		snprintf(problem->remedy, sizeof(problem->remedy),
			 "see `witan why %.8s` and `witan logs %.8s`; if it is no longer wanted: "
			 "witan job cancel %.8s",
			 id.s, id.s, id.s);
	}
}
