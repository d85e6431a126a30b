/* The view of one job. */
#pragma once

#include "cli/view/view.h"

struct job_view {
	const struct table *job;   /* RPC_JOB */
	const struct table *steps; /* RPC_JOB_STEPS */
	const char *error;         /* a line of its stderr, or "" */
	bool output_is_denied;
};

void view_job(const struct screen *screen, const struct job_view *job);
/* A line that says when the job will start, if that is known. `job` is the response to RPC_JOB. */
void view_job_start(const struct screen *screen, const struct table *job);
