/* The variables that tell a job how many cores it has. */
#pragma once

#include "sched/shared/job/launch.h"

/* `worker_cpu_percent` is what the worker offers. `command` is that of the step that starts.
 * `inherited` is the `inherited_env` of the job or of its array. */
void core_environment_add(const struct job_spec *spec, struct bytes inherited, struct bytes command,
			  uint64_t worker_cpu_percent, struct launch_variables *out);
