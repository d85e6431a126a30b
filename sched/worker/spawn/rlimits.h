/* The resource limits with which the keeper and the launcher start a job's processes.
 *
 * A job gets the limits that this process started with, except those that are configured. Raising a
 * hard limit needs a privilege that the keeper gives up, so both raise their own at once. */
#pragma once

#include <sys/resource.h>

#include "core/config/job_rlimits.h"

struct launch_rlimits {
	struct rlimit values[JOB_RLIMIT_COUNT];
	uint32_t capped_mask; /* the configured limits that this process's hard limit lowers */
};

/* The RLIMIT_ constant of each enum job_rlimit. */
extern const unsigned rlimits_resources[JOB_RLIMIT_COUNT];

/* Record the limits that jobs inherit, then raise this process's hard limits as far as it may. Only
 * the first call has an effect. */
void rlimits_init(void);
struct launch_rlimits rlimits_choose(const struct job_rlimits *configured);
/* Log each setting that a hard limit lowers. */
void rlimits_log_capped(const struct launch_rlimits *limits, const char *prefix);
