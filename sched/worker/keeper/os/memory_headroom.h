/* How much more memory the jobs can take before the kernel kills something: on the machine, or in a
 * cgroup that contains them all, such as a pod's. What the kernel can reclaim or swap counts as free. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "sched/worker/os/cgroup.h"

#define OUTER_CGROUPS_MAX 4u

/* The cgroups above the jobs that have a limit, innermost first. */
struct outer_cgroups {
	uint32_t count;
	struct {
		char path[KEEPER_TEXT_MAX];
		bool is_v2;
		uint64_t limit;
	} items[OUTER_CGROUPS_MAX];
	char own[KEEPER_TEXT_MAX]; /* the memory cgroup of the process itself, or "" */
	bool kills_all; /* memory.oom.group is set, so the kernel would kill the whole worker */
};

struct memory_headroom {
	uint64_t bytes;
	uint64_t limit;
	uint64_t margin; /* with no more than this, memory has run out */
};

/* Stops at 0. */
static inline uint64_t memory_subtract(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

/* `mounts` is /sys/fs/cgroup, and `proc_cgroup` the content of /proc/self/cgroup. `slots_dir` is the
 * parent of the slot cgroups, or "". */
void outer_cgroups_find(struct outer_cgroups *out, const char *mounts, const char *proc_cgroup,
			const char *slots_dir);
/* Of the limit that is the closest to its margin. `meminfo` is the content of /proc/meminfo. */
struct memory_headroom memory_headroom_read(const struct outer_cgroups *cgroups,
					    const char *meminfo);
/* The major page faults so far in the cgroup whose limit is `limit`, or else on the machine. */
uint64_t memory_count_major_faults(const struct outer_cgroups *cgroups, uint64_t limit);
/* The number of processes that the OOM killer has killed on this machine since its boot. */
uint64_t memory_count_oom_kills(void);
/* How many of them were in that cgroup itself, or OOM_KILLS_UNKNOWN. */
uint64_t memory_count_own_oom_kills(const char *cgroup);
