/* Applies an action to the jobs that a command line names, in one request.
 *
 * These continue after a refusal, print each, and return the exit code of the first job that has one. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/api/jobs.h"

/* The `prefix` of `action` is ignored. */
int named_actions_apply(struct client *c, const struct job_action_request *action,
			const char *const *jobs, uint32_t count);
int named_actions_delete_results(struct client *c, const char *const *jobs, uint32_t count);
