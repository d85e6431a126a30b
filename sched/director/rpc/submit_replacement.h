/* Keeps a job with `always` from being stopped for a successor that could not start in its place. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/job/spec/spec.h"

/* Call once the owner's defaults are filled in. Returns false after refusing the request. */
bool submit_replacement_admit(struct director *d, const struct job_spec *spec,
			      const struct reply_target *reply);
