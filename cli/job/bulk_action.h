/* Applies an action to all jobs of a listing. */
#pragma once

#include "cli/client/pages.h"
#include "cli/format/render.h"
#include "sched/job/job.h"

/* Prints the id of each job that was changed, and continues after a refusal. Returns the exit code
 * of the first failure. */
int bulk_action_apply(struct client *c, struct pages *pages, enum job_action action,
		      enum output_format format);
