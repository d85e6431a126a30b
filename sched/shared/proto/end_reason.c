/* The texts and kinds of end reasons. */
#include "sched/shared/proto/end_reason.h"

#include "core/base/must.h"

#define DRAINED "its worker is drained"

const char *end_reason_wire_text(enum end_reason reason)
{
	static const char *const texts[END_REASON_COUNT] = {
		[END_REASON_NONE] = "",
		[END_REASON_TIMEOUT] = "timeout",
		[END_REASON_OUTPUT_LOST] = "job output is incomplete: the worker's disk is full",
		[END_REASON_LEASE_EXPIRED] = "lease",
		[END_REASON_WORKER_STOPPED] = "the worker's machine or keeper was stopped",
		[END_REASON_NO_WORKDIR] = "the directory of its steps is not here any more",
		[END_REASON_NO_RESULT] = "the worker restarted with no recorded exit status",
		[END_REASON_DRAINED_UNSTARTED] = (DRAINED END_TEXT_UNSTARTED),
		[END_REASON_NO_ROOM] = "its worker had no room to unpack its files",
		[END_REASON_LEFT] = DRAINED,
		[END_REASON_DRAINED] = DRAINED,
		[END_REASON_CANCELLED] = "cancelled",
		[END_REASON_ABORTED] = "aborted",
		[END_REASON_PREEMPTED] = "preempted",
		[END_REASON_TASK_FAILED] = "another task has failed",
		[END_REASON_STRAY] = "no longer assigned to this worker",
		[END_REASON_CHECK_FAILED] = "its check kept failing",
	};

	must(reason < END_REASON_COUNT);
	return texts[reason];
}

const char *end_reason_display_text(enum end_reason reason, const char *text)
{
	if (reason == END_REASON_LEASE_EXPIRED)
		return "killed: the lease from the director expired";
	if (reason == END_REASON_OUTPUT_LOST)
		return "job output is incomplete: the worker's disk is full or over quota";
	if (reason == END_REASON_NO_WORKDIR)
		return "the working directory of the job's earlier steps no longer exists";
	return text;
}

bool end_reason_is_lost(enum end_reason reason)
{
	return reason == END_REASON_LEASE_EXPIRED || reason == END_REASON_WORKER_STOPPED ||
	       reason == END_REASON_NO_RESULT;
}

bool end_reason_is_drained(enum end_reason reason)
{
	return reason == END_REASON_DRAINED || reason == END_REASON_DRAINED_UNSTARTED ||
	       reason == END_REASON_LEFT;
}

bool end_reason_is_unstarted(enum end_reason reason)
{
	return reason == END_REASON_UNSTARTED || reason == END_REASON_DRAINED_UNSTARTED;
}

bool end_reason_is_unmet_dependency(enum end_reason reason)
{
	return reason == END_REASON_UNMET_DEPENDENCY || reason == END_REASON_UNMET_ELEMENT;
}

bool end_reason_interrupts_saving(enum end_reason reason)
{
	return reason == END_REASON_CANCELLED || reason == END_REASON_ABORTED;
}
