/* Whether the kernel has killed a process of the job for the job's memory limit. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* False unless this process's cgroup has exactly that limit, since another may be shared. */
bool slurm_memory_was_exceeded(uint64_t limit);
