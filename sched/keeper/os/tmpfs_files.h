/* Finds the files in memory that belong to a job without a memory cgroup.
 *
 * Those are the files in its private workdir and TMPDIR, if they are on a tmpfs, and the memfds and
 * deleted tmpfs files that are younger than the job and that it has open for writing. The kernel does
 * not tell who has written to any other file, so of a new one only the job's mapped pages count. */
#pragma once

#include <sys/types.h>

#include "sched/os/procfs.h"

struct tmpfs_files;

/* A mapping that is shared and writable. */
struct shared_mapping {
	dev_t device;
	uint64_t inode;
	const char *path;
	uint64_t share; /* the process's part of the resident pages, in bytes */
};

/* Borrows both paths, which may be "". */
struct tmpfs_files *tmpfs_files_open(const char *workdir, const char *tmpdir,
				     uint64_t started_wall_us);
void tmpfs_files_close(struct tmpfs_files *files);
/* Measure the files that the processes with this `mark` have open. */
void tmpfs_files_update(struct tmpfs_files *files, const struct procfs_snapshot *processes,
			const void *mark);
bool tmpfs_files_has_directory(const struct tmpfs_files *files);
/* Measure the workdir and TMPDIR. */
void tmpfs_files_measure_directories(struct tmpfs_files *files);
/* Returns the bytes that are the job's although they are in none of these files. */
uint64_t tmpfs_files_own_share(struct tmpfs_files *files, int32_t pid,
			       const struct shared_mapping *mapping);
uint64_t tmpfs_files_bytes(const struct tmpfs_files *files);
