/* Creates an attempt's directory in the spool, its workdir, its temporary directory and its owner's cache.
 *
 * An isolated job's workdir is `work` inside a guard directory, which only the node's user and the
 * job's group can enter. The job cannot change the guard, so its files stay private even if it
 * opens up its workdir, as `cp -a` and tar do. The guard of a private workdir is the attempt's
 * directory. For a shared workdir, it is the directory that the worker names. */
#pragma once

#include "sched/shared/proto/files/job_files.h"
#include "sched/worker/spawn/launch_plan.h"

/* The sticky bit tells a guard from a shared workdir that is not isolated. */
#define GUARD_MODE 01710
/* With the node's group, so that the keeper can see whether it is empty. */
#define ISOLATED_WORKDIR_MODE 0750
/* An empty directory that stands for a shared workdir of witan-launcher. */
#define LAUNCHER_MARKER_MODE 01500
#define WORKDIR_TRASH        ".work.old"

/* Remove the workdir in `guard`. Returns true if it was not empty and is now WORKDIR_TRASH.INODE. */
bool job_dirs_discard_workdir(const char *guard);
/* Rename a private workdir to UNPACKED_DIRECTORY, which only the worker removes. */
bool job_dirs_keep_workdir(const char *workdir, char kept[UNPACKED_PATH_MAX]);
/* Its removal is to be followed by a probe, at which the launcher discards what it stands for. */
void job_dirs_watch_marker(int inotify_fd, const char *path);
/* Length of DATA in the path `DATA/spool/ATTEMPT/out`. */
size_t job_dirs_data_length(const char *out);
/* Let every user search the ancestors of `directory`, up to the data directory. */
void job_dirs_allow_traversal(const char *directory, size_t data_dir_len);
/* Whether the workdir of earlier steps was removed, or is out of reach because isolation was turned
 * off. The step must not run in an empty one. */
bool job_dirs_workdir_is_missing(const struct spawn_request *spawn);
/* Whether the job's steps share a workdir that witan provides. */
bool job_dirs_workdir_is_shared(const struct spawn_request *spawn);
/* Sets plan->directory. On failure, sets errno and plan->error. */
bool job_dirs_prepare(struct launch_plan *plan);
