/* Classifies the end of a job. */
#include "sched/job/end_cause.h"

#include <string.h>

#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/proto/end_reason.h"
#include "sched/proto/messages/worker_protocol.h"

#define CODE_TERMINATED 143 /* 128 + SIGTERM */

const char *const end_cause_names[] = {
	[END_CAUSE_SUCCEEDED] = "succeeded",
	[END_CAUSE_EXIT_CODE] = "exit_code",
	[END_CAUSE_SIGNAL] = "signal",
	[END_CAUSE_TIMEOUT] = "timeout",
	[END_CAUSE_OUT_OF_MEMORY] = "out_of_memory",
	[END_CAUSE_WORKER] = "worker_error",
	[END_CAUSE_ELEMENTS] = "failed_elements",
	[END_CAUSE_ABORTED] = "aborted",
	[END_CAUSE_CANCELLED] = "cancelled",
	[END_CAUSE_NONE] = NULL,
};

/* Archiving replaces the state, and then only the reason still names it. */
static bool ended_as(const struct job *job, enum job_state state)
{
	return job->state == state ||
	       (job->state == JOB_DONE && text_has_prefix(job->reason, job_state_name(state)));
}

enum end_cause job_end_cause(const struct job *job)
{
	if (!job_state_is_ended(job->state))
		return END_CAUSE_NONE;
	if (job_succeeded(job))
		return END_CAUSE_SUCCEEDED;
	if (ended_as(job, JOB_CANCELLED))
		return END_CAUSE_CANCELLED;
	if (ended_as(job, JOB_ABORTED))
		return END_CAUSE_ABORTED;
	if (job_is_array(job))
		return END_CAUSE_ELEMENTS;
	if (strcmp(job->reason, END_TEXT_TIMEOUT) == 0)
		return END_CAUSE_TIMEOUT;
	if (end_text_is_out_of_memory(job->reason))
		return END_CAUSE_OUT_OF_MEMORY;
	/* The director's code and the worker's. A command that exits with one leaves no reason. */
	if ((job->exit_code == EXIT_RUN_FAILED || job->exit_code == CODE_LOST) && job->reason[0])
		return END_CAUSE_WORKER;
	return job->signal > 0 ? END_CAUSE_SIGNAL : END_CAUSE_EXIT_CODE;
}

/* The keeper gives a reason for every attempt that it has stopped, and no code 0. A SIGTERM from
 * elsewhere, as when the machine shuts down, is not the command's own end either. */
bool report_ended_by_itself(const struct attempt_report *report)
{
	return report->code == 0 || (report->reason[0] == '\0' && report->code != CODE_TERMINATED);
}
