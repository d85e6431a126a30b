/* Decides whether a job with `always` is new, a repetition or a replacement (control/jobs/always_jobs.h). */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/shared/job/spec/submit_request.h"

/* Call before defaults are filled in. Sets `always.digest`. Returns true if it has responded, with the
 * owner's job that is the same, or with an error. */
bool submit_always_deduplicate(struct director *d, struct submit_request *submit,
			       const struct reply_target *reply);
/* Make the job depend on those that it replaces. `spec` then borrows from `dependencies`. Returns false
 * after refusing the request. */
bool submit_always_find_predecessors(struct director *d, struct job_spec *spec,
				     struct buffer *dependencies, const struct reply_target *reply);
