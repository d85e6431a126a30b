/* Finds the files in memory that belong to a job without a memory cgroup, and counts each inode once.
 *
 * Those are the files in its own directories, and those that it has open for writing and that have never
 * had a name, such as memfds. The kernel does not tell who has written to any other file. A file that
 * is older than the job is never the job's. */
#pragma once

#include "core/base/limits.h"
#include "sched/worker/os/procfs.h"

/* What tells the job's files from others. */
struct file_ownership {
	char workdir[KEEPER_TEXT_MAX]; /* "" unless it is private */
	char tmpdir[KEEPER_TEXT_MAX];  /* likewise */
	uint64_t started_wall_us;      /* by the coarse clock, which gives files their times */
};

/* The caller sets `ownership`, and the rest starts as zero. */
struct tmpfs_files {
	const struct file_ownership *ownership;
	uint64_t bytes;
	void *inodes; /* a tree of the files that need no further look */
	dev_t memfd_device;
	int32_t mounts_pid;
	char *mounts; /* that process's mountinfo */
};

/* Add the own directories that are on a tmpfs, and what these processes have open. */
void tmpfs_files_find(struct tmpfs_files *files, const struct procfs_snapshot *processes);
void tmpfs_files_fini(struct tmpfs_files *files);
/* Whether the pages of a shared mapping are memory that `bytes` lacks, and that is not older than the
 * job. `path` is as in /proc/PID/maps. */
bool tmpfs_files_lack_mapping(struct tmpfs_files *files, int32_t pid, dev_t device, uint64_t inode,
			      const char *path);
