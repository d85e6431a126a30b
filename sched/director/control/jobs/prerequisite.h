/* Whether one dependency of a job is met. */
#pragma once

#include "sched/shared/job/job.h"
#include "sched/shared/job/spec/dependency.h"

struct director;

enum prerequisite_status { PREREQUISITE_PENDING, PREREQUISITE_MET, PREREQUISITE_FAILED };

/* Writes `reason` only for PREREQUISITE_FAILED. */
enum prerequisite_status prerequisite_check(const struct director *d, const struct job *dependent,
					    const struct job_dependency *dependency,
					    char reason[JOB_REASON_MAX]);
/* Whether the job has asked to stay pending if it can no longer meet its dependencies. */
bool prerequisite_failure_keeps_pending(const struct director *d, const struct job *job);
/* Whether a job that has not ended keeps the rules in sched/shared/old_data/slurm_dependencies.h. */
bool prerequisite_has_old_rules(const struct director *d, const struct job *job);
/* Writes a warning for the submitter if the job has indexes that an array which it follows lacks. */
void prerequisite_describe_warning(const struct director *d, const struct job *job, char *out,
				   size_t size);
