/* Measures the memory that a job holds: its anonymous and shared memory, memfds and tmpfs files, each
 * page once, and with what is swapped out. File pages that the kernel can reclaim do not count.
 *
 * A memory cgroup has that figure. Without one it takes a scan (sched/worker/os/memory_scan.h), which is slow
 * for a large job and can block. So each scan has its own thread, and until it ends, and between scans,
 * the figure follows the processes' counters. What cannot be attributed to the job is left out. */
#pragma once

#include "sched/worker/os/memory_scan.h"

/* While this many scans have outlasted their jobs, no other starts. Each holds a thread, and perhaps a
 * process of the launcher. */
#define ABANDONED_SCANS_MAX 512u

/* Where to look for a job's memory. */
struct memory_source {
	char cgroup[KEEPER_TEXT_MAX]; /* its own memory cgroup, or "" */
	bool is_cgroup_v2;
	uint64_t limit; /* bytes; 0: none, or the kernel enforces it */
	struct file_ownership ownership;
	/* The launcher scans the jobs that it has started, and knows their directories. */
	int32_t supervisor; /* 0: the keeper has started it */
	struct attempt attempt;
	uint32_t uid;
};

/* When a walk of the page tables is worth its cost. None is made for a job that has not changed. */
enum memory_walk {
	WALK_NEAR_LIMIT, /* if it may have passed its limit */
	WALK_FOR_SHARED, /* also if it has forked or mapped other shared memory, or if walks are quick */
	WALK_ALWAYS,
};

struct memory_sample {
	uint64_t bytes; /* above the limit only if that is certain */
	/* The most bytes of files and shared memory that any sample has found resident in one process. */
	uint64_t most_file_pages;
	uint64_t scan_cpu_us; /* of the scans that have ended since the last sample */
};

struct job_memory;

/* Copies `source`. */
struct job_memory *job_memory_open(const struct memory_source *source);
void job_memory_close(struct job_memory *memory);
/* The job's processes are those with this `mark`. Waits only briefly for a scan. */
struct memory_sample job_memory_measure(struct job_memory *memory,
					const struct procfs_snapshot *all, const void *mark,
					enum memory_walk walk);

/* What one process has mapped of such memory, shared or not. The OOM killer goes by that. */
uint64_t process_memory_mapped(int32_t pid);
