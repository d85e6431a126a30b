/* The warning in the response to a change of a job. */
#pragma once

#include "cli/base/fail.h"
#include "sched/api/jobs.h"

/* `body` is that of a successful change or action, and is usually empty. */
static inline void set_warning_print(const char *job, struct bytes body)
{
	struct job_set_response response;

	if (job_set_response_decode(body, &response) == OK)
		fail(EXIT_OK, "warning: job %s: %s", job, response.warning);
}
