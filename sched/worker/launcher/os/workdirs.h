/* The working directories of the launcher's jobs.
 *
 *     LAUNCHER_DIR/work/UID/JOB.STEP.ATTEMPT.PID    private to one attempt; PID is its supervisor
 *     LAUNCHER_DIR/work/UID/JOB.RUN                 shared by a job's steps
 *     LAUNCHER_DIR/work/UID/images                  the account's cache of container images
 *     LAUNCHER_DIR/work/UID/cache-*                 an owner's cache (sched/shared/proto/exec/owner_cache.h)
 *     LAUNCHER_DIR/work/UID/unpacked_JOB_STEP_ATTEMPT     a private one whose files are not saved
 *     LAUNCHER_DIR/work/UID/cached_JOB_STEP_ATTEMPT       a private one that has missed a path
 *     LAUNCHER_DIR/work/tmp.PID/tmp                 the TMPDIR of that supervisor's attempt
 *     LAUNCHER_DIR/trash/                           waiting to be deleted
 *
 * They are outside the node's data directory, where the agent could fill or swap them. UID and
 * tmp.PID belong to the account, with mode 0700. Root follows no symbolic link in them. A job can
 * rename its TMPDIR, but not tmp.PID, which is what gets removed. */
#pragma once

#include "core/os/tree_usage.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/os_error.h"
#include "sched/worker/launcher/os/settings.h"
#include "sched/worker/os/job_user.h"
#include "sched/worker/os/tmpfs_files.h"

#define IMAGE_CACHE_NAME  "images"
#define TMPDIR_INNER_NAME "tmp"
#define TRASH_SIGNAL      SIGUSR1

struct workdirs {
	pid_t main_pid;                 /* gets TRASH_SIGNAL when there is something to delete */
	char root[CONFIG_PATH_MAX + 1]; /* "": not open */
	int work_fd, trash_fd;
	bool is_locked; /* others can tell from work/ that this process is alive */
	int account_fd; /* -1: none */
	uid_t uid;
	char account_path[CONFIG_PATH_MAX + 24];
	/* In account_fd: the running job's, or an empty one to reuse; or "". */
	char private_name[80];
	char tmpdir_name[24];  /* in work_fd: the running job's, or "" */
	bool uses_image_cache; /* the running job may leave its container's root behind */
};

/* `w` starts as zero, except for main_pid. Does nothing if it is already open at `root`. */
bool workdirs_open(struct workdirs *w, const char *root, struct os_error *error);
void workdirs_close(struct workdirs *w);

/* Create the account's directory, and set w->account_path. */
bool workdirs_set_account(struct workdirs *w, const struct job_user *user, struct os_error *error);
bool workdirs_create_image_cache(struct workdirs *w, const struct job_user *user,
				 struct os_error *error);
/* Create the cache of that name, and return its path in `path`. False if the name is not a cache's. The job
 * runs even if the directory cannot be created. */
bool workdirs_prepare_cache(const struct workdirs *w, const struct owner_cache_name *name,
			    const struct job_user *user, char path[KEEPER_TEXT_MAX]);
/* Find or create the job's workdir. Fails with ENOENT if that of earlier steps is gone. */
bool workdirs_prepare(struct workdirs *w, const struct assignment *assignment,
		      const struct job_user *user, char path[KEEPER_TEXT_MAX],
		      struct os_error *error);
/* Sets w->tmpdir_name. */
bool workdirs_create_tmpdir(struct workdirs *w, const struct job_user *user,
			    struct os_error *error);
/* Keep the ended job's private workdir for as long as its attempt has a RESULTS_FILE, and update `path`.
 * With `is_cache`, the attempt needs an UNPACKED_DIRECTORY too. Returns false if the job has no such
 * workdir. It may be repeated, unless it was for cache. */
bool workdirs_keep_private(struct workdirs *w, struct attempt attempt, bool is_cache,
			   char path[KEEPER_TEXT_MAX]);
void workdirs_discard_kept(const struct workdirs *w, struct attempt attempt);
/* Call when the job has ended. */
void workdirs_end_job(struct workdirs *w);

/* Add the directories of a running job, whichever process supervises it. */
void workdirs_measure(const struct workdirs *w, struct attempt attempt, uid_t uid, pid_t supervisor,
		      struct tree_usage *usage);
void workdirs_measure_cache(const struct workdirs *w, const struct owner_cache_name *name,
			    uid_t uid, struct tree_usage *usage);
/* In every account. Another user could add to this size, so it must only be a baseline: a larger one
 * gets no job stopped. */
void workdirs_measure_any_cache(const struct workdirs *w, const struct owner_cache_name *name,
				struct tree_usage *usage);
/* Set the paths that such a job's private workdir and TMPDIR have, if it has them. */
void workdirs_name_private(const char *root, struct attempt attempt, uid_t uid, pid_t supervisor,
			   struct file_ownership *out);
/* For a disk that is low. */
void workdirs_trim_image_caches(const struct workdirs *w);

/* Discard the shared workdirs and caches that have no namesake in the worker's spool, and the private ones and
 * the containers' roots whose supervisor has died. */
void workdirs_discard_unused(const struct workdirs *w, int spool_fd);
/* Discard all private ones. No job may be running. */
void workdirs_discard_private(const struct workdirs *w);
/* Empty the trash, unless another process is doing that, and exit. */
[[noreturn]] void workdirs_become_cleaner(const struct workdirs *w);
