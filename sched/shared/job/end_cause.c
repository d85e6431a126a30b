/* Classifies the end of a job. */
#include "sched/shared/job/end_cause.h"

#include "core/proto/rpc.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/messages/worker_protocol.h"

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

enum end_cause job_end_cause(const struct job *job)
{
	if (!job_state_is_ended(job->state))
		return END_CAUSE_NONE;
	if (job_succeeded(job))
		return END_CAUSE_SUCCEEDED;
	if (job_final_state(job) == JOB_CANCELLED)
		return END_CAUSE_CANCELLED;
	if (job_final_state(job) == JOB_ABORTED)
		return END_CAUSE_ABORTED;
	if (job_is_array(job))
		return END_CAUSE_ELEMENTS;
	if (job->end_reason ==
	    END_REASON_MISSING_OUTPUT) /* the job's own fault, despite code 125 */
		return END_CAUSE_EXIT_CODE;
	const enum attempt_cause cause =
		cause_of_failure(job->end_reason, job->exit_code, job->signal);
	const bool is_bare_status = cause == ATTEMPT_EXIT_CODE || cause == ATTEMPT_SIGNAL;
	/* The director's code and the worker's. A command that exits with one leaves no reason. */
	const bool has_own_code = job->exit_code == EXIT_RUN_FAILED || job->exit_code == CODE_LOST;

	if (is_bare_status && has_own_code && !end_reason_is_own_exit(job->end_reason) &&
	    job->end_reason != END_REASON_FILLED_DISK)
		return END_CAUSE_WORKER;
	return cause_rule(cause)->end_cause;
}

/* The keeper gives a reason for every attempt that it has stopped, and no code 0. A SIGTERM from
 * elsewhere, as when the machine shuts down, is not the command's own end either. */
bool report_ended_by_itself(const struct attempt_report *report)
{
	return report->code == 0 ||
	       (end_reason_is_own_exit(report->end_reason) && report->code != CODE_TERMINATED);
}
