/* What the director adds to a job's command and environment when it starts an attempt. */
#ifndef SCHED_JOB_LAUNCH_H
#define SCHED_JOB_LAUNCH_H

#include "sched/job/job.h"

struct launch_variables {
	char *entries[LAUNCH_VARIABLES_MAX]; /* owned; NAME=value */
	uint32_t count;
};

void launch_add(struct launch_variables *variables, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Each result borrows from its input, or from `scratch`, which it clears. */

/* The job's environment with `added`, which replace its own, and are freed. */
struct bytes launch_environment(const struct job *job, struct launch_variables *added,
				struct buffer *scratch);
/* If the job has output files or `warn_before`, a shell that sets them up and executes `command`.
 * Both thus have the job's rights, and no more. */
struct bytes launch_command(const struct job *job, uint32_t number, struct bytes command,
			    struct buffer *scratch);
bool launch_needs_shell(const struct job_spec *spec);
/* Returns NULL, or why the spec's output files or warning are invalid. */
const char *launch_check_spec(const struct job_spec *spec);

#endif
