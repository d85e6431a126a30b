/* The table of the causes of an attempt's end. */
#include "sched/shared/job/cause_rules.h"

#include "core/base/must.h"

/* clang-format off */
static const struct cause_rule rules[ATTEMPT_CAUSE_COUNT] = {
	/*                         retry  interr lost   marks */
	[ATTEMPT_SUCCEEDED]     = {false, false, false, false, END_CAUSE_SUCCEEDED,     SLURM_COMPLETED,     "None"},
	[ATTEMPT_EXIT_CODE]     = {true,  false, false, true,  END_CAUSE_EXIT_CODE,     SLURM_FAILED,        "NonZeroExitCode"},
	[ATTEMPT_SIGNAL]        = {true,  false, false, true,  END_CAUSE_SIGNAL,        SLURM_FAILED,        "JobLaunchFailure"},
	/* The job's own limits are the same on every worker. */
	[ATTEMPT_TIMEOUT]       = {true,  false, false, false, END_CAUSE_TIMEOUT,       SLURM_TIMEOUT,       "TimeLimit"},
	[ATTEMPT_OUT_OF_MEMORY] = {true,  false, false, false, END_CAUSE_OUT_OF_MEMORY, SLURM_OUT_OF_MEMORY, "OutOfMemory"},
	[ATTEMPT_CANCELLED]     = {false, false, false, false, END_CAUSE_CANCELLED,     SLURM_CANCELLED,     "None"},
	[ATTEMPT_ABORTED]       = {false, false, false, false, END_CAUSE_ABORTED,       SLURM_CANCELLED,     "None"},
	/* on_lost applies to both. Only a loss can be the job's doing, so only that has a limit. */
	[ATTEMPT_DRAINED]       = {false, true,  false, false, END_CAUSE_WORKER,        SLURM_NODE_FAIL,     "NodeDown"},
	[ATTEMPT_LOST]          = {false, true,  true,  false, END_CAUSE_WORKER,        SLURM_NODE_FAIL,     "NodeDown"},
	[ATTEMPT_PREEMPTED]     = {false, true,  false, false, END_CAUSE_NONE,          SLURM_PENDING,       "None"},
	/* on_lost applies, and sched/shared/job/shortages.h has the limit. */
	[ATTEMPT_SHORTAGE]      = {false, true,  false, false, END_CAUSE_WORKER,        SLURM_NODE_FAIL,     "NodeDown"},
	[ATTEMPT_CHECK_FAILED]  = {true,  false, false, true,  END_CAUSE_EXIT_CODE,     SLURM_FAILED,        "NonZeroExitCode"},
};
/* clang-format on */

const struct cause_rule *cause_rule(enum attempt_cause cause)
{
	must(cause < ATTEMPT_CAUSE_COUNT);
	return &rules[cause];
}

enum attempt_cause cause_of_failure(enum end_reason reason, int32_t code, int32_t signal)
{
	if (end_reason_is_drained(reason))
		return ATTEMPT_DRAINED;
	if (end_reason_is_lost(reason) && code == CODE_LOST)
		return ATTEMPT_LOST;
	if (reason == END_REASON_TIMEOUT)
		return ATTEMPT_TIMEOUT;
	if (reason == END_REASON_OUT_OF_MEMORY)
		return ATTEMPT_OUT_OF_MEMORY;
	if (reason == END_REASON_SHORTAGE)
		return ATTEMPT_SHORTAGE;
	if (reason == END_REASON_CHECK_FAILED)
		return ATTEMPT_CHECK_FAILED;
	return signal > 0 ? ATTEMPT_SIGNAL : ATTEMPT_EXIT_CODE;
}

enum attempt_cause cause_of_job_end(enum end_cause end)
{
	if (end == END_CAUSE_WORKER)
		return ATTEMPT_LOST;
	for (uint32_t cause = 0; cause < ATTEMPT_CAUSE_COUNT; cause++)
		if (rules[cause].end_cause == end)
			return (enum attempt_cause)cause;
	return ATTEMPT_EXIT_CODE;
}
