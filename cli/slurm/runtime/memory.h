/* Lets the supervisor outlast and notice a kill for the job's memory limit. */
#pragma once

#include <stdint.h>

/* False unless this process's cgroup has exactly that limit, since another may be shared. */
bool slurm_memory_was_exceeded(uint64_t limit);
/* In a child of the supervisor: make the kernel kill this process and its descendants first. The
 * supervisor is otherwise the largest if the memory is in a tmpfs, or a victim's is not yet freed. */
void slurm_memory_prefer_as_victim(uint64_t limit);
