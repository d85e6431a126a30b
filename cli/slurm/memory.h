/* Whether the kernel has killed a process of the job for the job's memory limit. */
#ifndef CLI_SLURM_MEMORY_H
#define CLI_SLURM_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

/* False unless this process's cgroup has exactly that limit, since another may be shared. */
bool slurm_memory_was_exceeded(uint64_t limit);

#endif
