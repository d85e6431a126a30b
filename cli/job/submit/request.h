/* Changes an encoded submit request. */
#pragma once

#include "cli/base/fail.h"
#include "sched/shared/job/spec/submit_request.h"

/* `job` may borrow from `request`, and is invalid afterwards. Prints any error and returns the exit
 * code. */
static inline int request_replace(struct buffer *request, const struct submit_request *job)
{
	struct buffer changed = BUFFER_INIT(request->limit);

	if (submit_request_encode(job, &changed) != OK) {
		buffer_fini(&changed);
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	}
	buffer_fini(request);
	*request = changed;
	return EXIT_OK;
}
