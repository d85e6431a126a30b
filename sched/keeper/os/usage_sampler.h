/* Samples the memory that all processes of each job use together.
 *
 * The kernel's own peaks do not serve: ru_maxrss is that of the largest single process, and
 * memory.peak includes the page cache. A sample comes from the cgroup v2 memory controller, or
 * else from /proc. Reading /proc can block on a job's address space, so a thread does the work. It
 * samples young jobs often and old ones rarely, and limits its own CPU time. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "sched/os/process_tree.h"

struct usage_sampler;
struct usage_probe;

struct usage_sampler *usage_sampler_open(void);
/* All probes must have been removed. */
void usage_sampler_close(struct usage_sampler *sampler);

/* Start sampling a copy of `tree`. `in_memory_cgroup`: its cgroup has the v2 memory controller. */
struct usage_probe *usage_sampler_add(struct usage_sampler *sampler,
				      const struct process_tree *tree, bool in_memory_cgroup);
/* Release the probe, and return its highest sample in bytes, or 0. */
uint64_t usage_sampler_remove(struct usage_sampler *sampler, struct usage_probe *probe);
/* The leader of the tree in which the latest sample saw this orphan, or 0. An orphan that has
 * exited has no environment to match it by. */
int32_t usage_sampler_find_leader(struct usage_sampler *sampler, int32_t orphan);
