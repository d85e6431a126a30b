/* Staging and auditing the change that a request makes to a job. */
#include "sched/director/rpc/job_change.h"

#include <stdio.h>

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"

void job_change_audit(struct director *d, struct pending_batch *batch, const struct job *job,
		      const char *action, const struct reply_target *reply)
{
	const struct owner owner = OWNER_OF(d->map, job);
	char what[AUDIT_ACTION_MAX], text[AUDIT_TEXT_MAX];

	if (owner_is_caller(&owner, &reply->caller))
		return;
	snprintf(what, sizeof(what), "job %s", action);
	snprintf(text, sizeof(text), "%s of %s", id_text(job->id).s,
		 principal_text(job->uid, job->owner).s);
	txn_audit(d, batch, reply, what, text);
}

struct pending_batch *job_change_stage(struct director *d, const struct job_entry *entry,
				       const struct job *job)
{
	struct array_state *elements = job_index_parent_array(&d->jobs, entry);
	struct job_entry *recorded = job_index_find(&d->jobs, job->id);
	struct job element = *job;

	if (elements && elements->entry && elements->entry->state == JOB_FAILED && entry->ended &&
	    (!job_state_is_ended(job->state) || job_succeeded(job)))
		arrays_reopen(d, elements->entry);
	return recorded ? txn_stage_job(d, recorded, job)
			: arrays_stage_new_element(d, elements, &element);
}

const char *job_change_check_element(const struct director *d, const struct job_entry *entry,
				     enum job_action action)
{
	const struct array_state *elements = job_index_parent_array(&d->jobs, entry);

	if (!elements || !entry->ended)
		return NULL;
	if (action == JOB_ACTION_ARCHIVE || !elements->entry)
		return "cannot apply this action to an ended array element; apply it to the whole "
		       "array";
	if (elements->progress.cancelled ||
	    (elements->entry->ended && elements->entry->state != JOB_FAILED))
		return "its array was cancelled or archived; submit the element's index again";
	return NULL;
}
