/* Completes the assignment of a job with an image, or cuts it down to the attempt that resolves the
 * image's tag (control/jobs/image_pin.h). */
#pragma once

#include "sched/job/job.h"

struct director;

void image_assignment_complete(const struct director *d, const struct job *job,
			       struct assignment *assignment);
