/* Keeps a job with `always` from being stopped for a successor that could not start in its place. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/director/placement/kept_room.h"
#include "sched/shared/job/spec/submit_request.h"

/* Call once the owner's defaults are filled in. Sets its place and room. Returns false after refusing the request. */
bool submit_replacement_admit(struct director *d, struct submit_request *submit,
			      const struct reply_target *reply);

struct replacement_preview {
	const struct job_entry
		*replaced; /* NULL if it would replace no job; `out` is then unchanged */
	const struct worker_entry *room; /* or NULL */
};

/* For `witan plan`: what the submission would do. */
struct replacement_preview submit_replacement_describe(struct director *d,
						       const struct job_spec *spec,
						       const struct principal *caller,
						       struct kept_rooms rooms, char *out,
						       size_t size);
