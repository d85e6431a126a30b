/* Finds the files in memory that belong to a job without a memory cgroup.
 *
 * Those are the files in its private workdir, if that is on a tmpfs, and the memfds and tmpfs files
 * that it is seen to have open or mapped for writing. Other programs can write to a file with a name,
 * so such files count only for their growth, and for no more than the job has written or mapped. */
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

/* Borrows `workdir`, which may be "". */
struct tmpfs_files *tmpfs_files_open(const char *workdir, uint64_t started_wall_us);
void tmpfs_files_close(struct tmpfs_files *files);
/* Measure the known files, and those that the processes with this `mark` have open. */
void tmpfs_files_update(struct tmpfs_files *files, const struct procfs_snapshot *processes,
			const void *mark);
bool tmpfs_files_has_workdir(const struct tmpfs_files *files);
/* Measures the workdir. Add all of the job's mappings afterwards. */
void tmpfs_files_begin_walk(struct tmpfs_files *files);
/* Returns the bytes that are the job's although they are in none of these files. */
uint64_t tmpfs_files_add_mapping(struct tmpfs_files *files, int32_t pid,
				 const struct shared_mapping *mapping);
uint64_t tmpfs_files_bytes(const struct tmpfs_files *files);
