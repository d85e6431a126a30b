/* What each cause of an attempt's end costs its job and its worker, and how the job then appears. */
#pragma once

#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/slurm_state.h"

struct cause_rule {
	bool uses_retry;      /* it is a failed try of its step */
	bool is_interruption; /* the cluster has ended it, and the job may start again without a retry */
	bool counts_as_lost; /* towards max_lost_attempts */
	bool marks_worker;   /* if it is quick, it counts towards a pause of the worker */

	/* If the job ends with this attempt. */
	enum end_cause end_cause;
	enum slurm_state slurm_state;
	const char *slurm_reason;
};

const struct cause_rule *cause_rule(enum attempt_cause cause);

/* The cause of an attempt that did not succeed, unless its job was being stopped. */
enum attempt_cause cause_of_failure(enum end_reason reason, int32_t code, int32_t signal);
/* The cause of the attempt with which such a job has ended. An array counts as an exit code. */
enum attempt_cause cause_of_job_end(enum end_cause end);

static inline bool attempt_was_interrupted(const struct past_attempt *attempt)
{
	return cause_rule(attempt->cause)->is_interruption;
}
