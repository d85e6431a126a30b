/* The warning in the response to a change of a job. */
#pragma once

#include "cli/base/fail.h"
#include "cli/client/failover.h"
#include "sched/shared/api/jobs.h"

/* `body` is that of a successful change or action, and is usually empty. */
static inline void set_warning_print(const char *job, struct bytes body)
{
	struct job_set_response response;

	if (job_set_response_decode(body, &response) == OK)
		print_warning("job %s: %s", job, response.warning);
}

/* Like client_call_or_fail(), for a change of `job`. Also prints its warning. */
static inline int set_warning_call(struct client *c, enum rpc_method method, const char *job,
				   struct bytes arguments)
{
	struct bytes body;
	const int code = client_call_or_fail(c, method, arguments, &body);

	if (code == EXIT_OK)
		set_warning_print(job, body);
	return code;
}
