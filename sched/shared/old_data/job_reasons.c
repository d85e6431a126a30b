/* The sentences in old job records. They are copies, so that today's wording is free to change. */
#include "sched/shared/old_data/job_reasons.h"

#include <string.h>

#include "core/base/text.h"

enum end_reason old_job_reason_from_text(const char *text)
{
	if (text[0] == '\0')
		return END_REASON_NONE;
	if (strcmp(text, "timeout") == 0)
		return END_REASON_TIMEOUT;
	if (text_has_prefix(text, "killed: it needed more than "))
		return END_REASON_OUT_OF_MEMORY;
	if (text_has_prefix(text, "prerequisite job ") ||
	    text_has_prefix(text, "the result of prerequisite "))
		return END_REASON_UNMET_DEPENDENCY;
	if (text_has_prefix(text, "the prerequisite's element "))
		return END_REASON_UNMET_ELEMENT;
	return END_REASON_OTHER;
}

/* A job that fails without an attempt has an exit code. */
static enum job_state infer_archived_state(const struct job *job)
{
	if (text_has_prefix(job->reason, "cancelled") ||
	    end_reason_is_unmet_dependency(job->end_reason) ||
	    (job->attempt == 0 && job->exit_code == 0))
		return JOB_CANCELLED;
	return text_has_prefix(job->reason, "aborted") ? JOB_ABORTED : JOB_FAILED;
}

void old_job_reasons_complete(struct job *job)
{
	if (job->end_reason == END_REASON_NONE || job->end_reason >= END_REASON_COUNT)
		job->end_reason = old_job_reason_from_text(job->reason);
	if (!job->archived_unsuccessful)
		job->archived_state = JOB_NONE;
	else if (job->archived_state != JOB_CANCELLED && job->archived_state != JOB_ABORTED &&
		 job->archived_state != JOB_FAILED)
		job->archived_state = infer_archived_state(job);
}
