/* Measures the memory that a job holds: its anonymous and shared memory, memfds and tmpfs files, each
 * page once, and with what is swapped out. File pages that the kernel can reclaim do not count.
 *
 * A memory cgroup has that figure. Without one it comes from /proc, where only a walk of the page
 * tables tells which pages are shared. That is slow for a large job, so between walks the figure
 * follows the processes' counters. What cannot be attributed to the job is left out. */
#pragma once

#include <limits.h>

#include "core/base/limits.h"
#include "sched/os/procfs.h"
#include "sched/spawn/launcher_client.h"

/* Where to look for a job's memory. */
struct memory_source {
	char cgroup[KEEPER_TEXT_MAX]; /* its own memory cgroup, or "" */
	bool is_cgroup_v2;
	char workdir[KEEPER_TEXT_MAX]; /* "" unless it is private */
	char tmpdir[PATH_MAX];         /* likewise */
	uint64_t started_wall_us;      /* by the coarse clock, which gives files their times */
	uint64_t limit;                /* bytes; 0: none, or the kernel enforces it */
};

/* When a walk is worth its cost. None is made for a job that has not changed. */
enum memory_walk {
	WALK_NEAR_LIMIT, /* if it may have passed its limit */
	WALK_FOR_SHARED, /* also if it has forked, or mapped other shared memory */
	WALK_ALWAYS,
};

struct job_memory;

/* Borrows both. `launcher` is NULL unless witan-launcher has started the job. */
struct job_memory *job_memory_open(const struct memory_source *source,
				   struct launcher_meter *launcher);
void job_memory_close(struct job_memory *memory);
/* Returns bytes. The job's processes are those with this `mark`. May block on their address spaces. */
uint64_t job_memory_measure(struct job_memory *memory, const struct procfs_snapshot *processes,
			    const void *mark, enum memory_walk walk);
/* The most bytes of files and shared memory that a measurement has found resident in one process. */
uint64_t job_memory_most_file_pages(const struct job_memory *memory);

/* What one process has mapped of such memory, shared or not. The OOM killer goes by that. */
uint64_t process_memory_mapped(int32_t pid);
