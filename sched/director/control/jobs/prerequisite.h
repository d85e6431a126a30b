/* Whether one dependency of a job is met. */
#pragma once

#include <stdbool.h>

#include "sched/job/dependency.h"
#include "sched/job/job.h"

struct director;

enum prerequisite_status { PREREQUISITE_PENDING, PREREQUISITE_MET, PREREQUISITE_FAILED };

/* Writes `reason` only for PREREQUISITE_FAILED. */
enum prerequisite_status prerequisite_check(const struct director *d, const struct job *dependent,
					    const struct job_dependency *dependency,
					    char reason[JOB_REASON_MAX]);
/* Whether the job has asked to stay pending if it can no longer meet its dependencies. */
bool prerequisite_failure_keeps_pending(const struct job *job);
