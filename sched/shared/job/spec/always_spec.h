/* Which attributes go with `always` and `lease`. */
#pragma once

#include "sched/shared/job/spec/spec.h"

#define ALWAYS_LEASE_MS 5000u /* unless the job has a `lease` */

#define ERROR_ALWAYS_IN_RUN                                                                        \
	"a job with `always` never ends; use `witan submit`, and then `witan logs -f`"
#define ERROR_ALWAYS_IN_CALENDAR                                                                   \
	"a job with `always` never ends, so it cannot be a calendar job; submit it once"

/* Returns NULL, or the reason why the job is refused. */
const char *always_check_spec(const struct job_spec *spec, uint32_t step_count,
			      const struct job_step *first_step);
