/* Detects the CPU and memory that this process may use: the machine's, reduced by its CPU affinity
 * and by the limits of its cgroup and that cgroup's ancestors. */
#pragma once

#include <stdint.h>

/* Both results are positive. `job_cgroup` is the setting; if it names a cgroup, the limits of that
 * one apply instead. */
void machine_size_detect(const char *job_cgroup, uint64_t *cpu_percent, uint64_t *memory);
/* Lower both values to the limits of the cgroup `directory` and of those above it, in version 1 or
 * 2. Missing directories are skipped, as in a container that sees only its own cgroup. */
void machine_size_apply_cgroup(const char *directory, uint64_t *cpu_percent, uint64_t *memory);
