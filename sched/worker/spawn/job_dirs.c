/* Creation, reuse and permissions of job directories. */
#include "sched/worker/spawn/job_dirs.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/worker/os/dir_pool.h"
#include "sched/worker/os/file_owner.h"

size_t job_dirs_data_length(const char *out)
{
	size_t len = strlen(out);

	for (uint32_t i = 0; i < 3; i++)
		while (len > 0 && out[--len] != '/')
			;
	return len;
}

/* Add search permission, but not read permission, to the workdir's ancestors so that the job's user
 * can reach it by name. Nothing above the data directory is changed. */
void job_dirs_allow_traversal(const char *directory, size_t data_dir_len)
{
	char path[KEEPER_TEXT_MAX];
	struct stat st;
	char *end;

	snprintf(path, sizeof(path), "%s", directory);
	while ((end = strrchr(path, '/')) != NULL && end != path &&
	       (size_t)(end - path) >= data_dir_len) {
		*end = '\0';
		if (stat(path, &st) == 0 && !(st.st_mode & S_IXOTH))
			(void)!chmod(path, (st.st_mode & 07777) | S_IXOTH);
	}
}

static bool ensure_directory(const char *path, struct os_error *error)
{
	return mkdir(path, 0700) == 0 || errno == EEXIST || os_error_set(error, "mkdir", path);
}

/* Create the parent of `path`, and the grandparent if the whole spool was removed. The agent may
 * create them concurrently. */
static bool ensure_parent(const char *path, bool use_pool, struct launch_plan *plan)
{
	const gid_t guard_gid = plan->isolated ? plan->user.gid : 0;
	struct os_error *error = &plan->error;
	char parent[KEEPER_TEXT_MAX];
	const char *slash = strrchr(path, '/');

	must(slash != NULL);
	must((size_t)(slash - path) < sizeof(parent));
	snprintf(parent, sizeof(parent), "%.*s", (int)(slash - path), path);
	if ((use_pool && dir_pool_take(parent, guard_gid)) || ensure_directory(parent, error))
		return true;
	char *parent_slash = errno == ENOENT ? strrchr(parent, '/') : NULL;
	if (parent_slash == NULL)
		return false;
	*parent_slash = '\0';
	bool created = ensure_directory(parent, error);
	*parent_slash = '/';
	return created && ensure_directory(parent, error);
}

/* If true, `mode` receives the permission bits. */
static bool is_directory_owned_by(const char *directory, uid_t uid, mode_t *mode)
{
	struct stat st;

	if (lstat(directory, &st) != 0 || !S_ISDIR(st.st_mode) || st.st_uid != uid)
		return false;
	*mode = st.st_mode & 07777;
	return true;
}

static bool is_guard(const struct stat *st)
{
	return (st->st_mode & (S_ISVTX | S_IROTH)) == S_ISVTX && st->st_uid == file_owner();
}

/* Length of the attempt's directory if the workdir is in it, else 0. */
static size_t private_guard_length(const struct spawn_request *spawn)
{
	const size_t len = (size_t)(strrchr(spawn->stdout_path, '/') - spawn->stdout_path);

	return strncmp(spawn->directory, spawn->stdout_path, len + 1) == 0 ? len : 0;
}

bool job_dirs_workdir_is_shared(const struct spawn_request *spawn)
{
	return spawn->create_workdir && private_guard_length(spawn) == 0;
}

/* Whether earlier steps ran in this shared workdir before isolation was turned on. */
static bool predates_isolation(const char *directory)
{
	struct stat st;

	return lstat(directory, &st) == 0 && S_ISDIR(st.st_mode) && !is_guard(&st);
}

static bool ensure_real_directory(const char *path, mode_t mode, struct os_error *error)
{
	struct stat st;

	return mkdir(path, mode) == 0 ||
	       (errno == EEXIST && lstat(path, &st) == 0 && S_ISDIR(st.st_mode)) ||
	       os_error_set(error, "mkdir", path);
}

bool job_dirs_workdir_is_missing(const struct spawn_request *spawn)
{
	char work[PATH_MAX];
	struct stat st;

	if (!spawn->require_workdir)
		return false;
	if (lstat(spawn->directory, &st) != 0)
		return errno == ENOENT;
	if ((st.st_mode & 07777) == LAUNCHER_MARKER_MODE)
		return spawn->launch_order.len == 0;
	snprintf(work, sizeof(work), "%s/work", spawn->directory);
	return spawn->isolated_owner[0] == '\0' && is_guard(&st) && access(work, F_OK) == 0;
}

/* The name is unique, because the workdir of a withdrawn early start may still await its removal. */
bool job_dirs_discard_workdir(const char *guard)
{
	char work[PATH_MAX], trash[PATH_MAX];
	struct stat st;

	snprintf(work, sizeof(work), "%s/work", guard);
	if (rmdir(work) == 0 || errno == ENOENT || lstat(work, &st) != 0)
		return false;
	snprintf(trash, sizeof(trash), "%s/" WORKDIR_TRASH ".%llu", guard,
		 (unsigned long long)st.st_ino);
	return rename(work, trash) == 0;
}

bool job_dirs_keep_workdir(const char *workdir, char kept[UNPACKED_PATH_MAX])
{
	snprintf(kept, UNPACKED_PATH_MAX, "%.*s/" UNPACKED_DIRECTORY,
		 (int)(strrchr(workdir, '/') - workdir), workdir);
	return rename(workdir, kept) == 0;
}

/* Whether a pooled directory was last used by the same owner, and is still as it should be. */
static bool is_ready_for(const struct job_user *user, const char *guard, const char *work)
{
	struct stat st;
	mode_t mode;

	return lstat(guard, &st) == 0 && st.st_gid == user->gid &&
	       (st.st_mode & 07777) == GUARD_MODE &&
	       is_directory_owned_by(work, user->uid, &mode) && mode == ISOLATED_WORKDIR_MODE;
}

static bool prepare_isolated_workdir(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const size_t private_len = private_guard_length(spawn);
	char guard[KEEPER_TEXT_MAX];

	snprintf(guard, private_len > 0 ? private_len + 1 : sizeof(guard), "%s", spawn->directory);
	job_dirs_allow_traversal(guard, job_dirs_data_length(spawn->stdout_path));
	plan->adopts_workdir = private_len == 0 && predates_isolation(guard);
	if (plan->adopts_workdir)
		return true;
	snprintf(plan->directory, sizeof(plan->directory), "%s/work", guard);
	if (is_ready_for(&plan->user, guard, plan->directory))
		return true;
	plan->takes_workdir = true;
	if (private_len == 0)
		return ensure_real_directory(guard, S_ISVTX | 0700, &plan->error) &&
		       ensure_real_directory(plan->directory, 0700, &plan->error);
	/* Lock out the previous owner, whose other jobs may hold its workdir open. */
	if (chmod(guard, 0700) != 0)
		return os_error_set(&plan->error, "chmod", guard);
	(void)job_dirs_discard_workdir(guard);
	return mkdir(plan->directory, 0700) == 0 ||
	       os_error_set(&plan->error, "mkdir", plan->directory);
}

/* Create the workdir. An existing one is reused only by the same user, because there is no telling
 * what access another owner has kept. */
static bool prepare_workdir(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	mode_t mode;

	snprintf(plan->directory, sizeof(plan->directory), "%s", spawn->directory);
	plan->takes_workdir = plan->adopts_workdir = false;
	if (!spawn->create_workdir)
		return true;
	if (spawn->launch_order.len > 0)
		return !job_dirs_workdir_is_shared(spawn) ||
		       ensure_real_directory(spawn->directory, LAUNCHER_MARKER_MODE, &plan->error);
	if (plan->isolated)
		return prepare_isolated_workdir(plan);
	if (!plan->switches_user &&
	    is_directory_owned_by(spawn->directory, plan->user.uid, &mode) && mode == 0700)
		return true;
	if (!ensure_parent(spawn->directory, false, plan))
		return false;
	if (plan->switches_user)
		job_dirs_allow_traversal(spawn->directory,
					 job_dirs_data_length(spawn->stdout_path));
	if (mkdir(spawn->directory, 0700) < 0) {
		if (errno != EEXIST)
			return os_error_set(&plan->error, "mkdir", spawn->directory);
		if (is_directory_owned_by(spawn->directory, plan->user.uid,
					  &mode)) /* revoke what it granted others */
			return chmod(spawn->directory, 0700) == 0 ||
			       os_error_set(&plan->error, "chmod", spawn->directory);
		if (rmdir(spawn->directory) < 0 || mkdir(spawn->directory, 0700) < 0)
			return os_error_set(&plan->error, "recreate", spawn->directory);
	}
	return (!plan->switches_user && plan->user.uid == file_owner()) ||
	       chown(spawn->directory, plan->user.uid, plan->user.gid) == 0 ||
	       os_error_set(&plan->error, "chown", spawn->directory);
}

/* Find the workdir that prepare_workdir() made for an attempt that is running. */
static bool find_workdir(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const bool is_in_guard = plan->isolated && job_dirs_workdir_is_shared(spawn) &&
				 !predates_isolation(spawn->directory);

	plan->takes_workdir = plan->adopts_workdir = false;
	snprintf(plan->directory, sizeof(plan->directory), "%s%s", spawn->directory,
		 is_in_guard ? "/work" : "");
	return true;
}

/* For a job of another user that is not isolated. */
static bool hand_over_guarded(struct launch_plan *plan, const char *guard, const char *inner)
{
	if (lchown(inner, plan->user.uid, plan->user.gid) != 0 ||
	    lchown(guard, (uid_t)-1, plan->user.gid) != 0)
		return os_error_set(&plan->error, "chown", inner);
	return chmod(guard, GUARD_MODE) == 0 || os_error_set(&plan->error, "chmod", guard);
}

/* It exists already if an earlier try to start the attempt was refused. */
static bool prepare_tmpdir(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const size_t data_len = job_dirs_data_length(spawn->stdout_path);
	char guard[sizeof(plan->tmpdir_guard)], inner[sizeof(plan->tmpdir)];

	snprintf(guard, sizeof(guard), "%.*s/" TMPDIR_GUARD, (int)data_len, spawn->stdout_path,
		 spawn->tmpdir_key);
	snprintf(inner, sizeof(inner), "%s" TMPDIR_INNER, guard);
	if (!ensure_real_directory(guard, 0700, &plan->error) ||
	    !ensure_real_directory(inner, 0700, &plan->error))
		return false;
	if (!plan->switches_user)
		return true;
	job_dirs_allow_traversal(guard, data_len);
	if (plan->isolated) {
		memcpy(plan->tmpdir_guard, guard, sizeof(guard));
		memcpy(plan->tmpdir, inner, sizeof(inner));
		return true;
	}
	return hand_over_guarded(plan, guard, inner);
}

/* Its jobs may have run under another uid, if the keeper was started differently then. The sticky bit
 * shows that it was made for another user than the keeper's, who may not have taken it over yet. */
static bool cache_suits_user(const struct launch_plan *plan, const char *guard, const char *inner,
			     mode_t *mode)
{
	struct stat outer, st;

	if (lstat(guard, &outer) != 0 || lstat(inner, &st) != 0 || !S_ISDIR(st.st_mode))
		return false;
	if (((outer.st_mode & S_ISVTX) != 0) != plan->switches_user)
		return false;
	*mode = st.st_mode & ALLPERMS;
	return st.st_uid == file_owner() || (plan->switches_user && st.st_uid == plan->user.uid);
}

/* Under the name that the agent gives to its own trash, which it and the janitor delete. */
static bool discard_cache(struct launch_plan *plan, const char *guard, const char *inner)
{
	const char *name = strrchr(guard, '/') + 1;
	char trash[PATH_MAX];
	struct stat st;

	if (lstat(inner, &st) != 0)
		return true;
	snprintf(trash, sizeof(trash), "%.*s.%s-%llu.old", (int)(name - guard), guard, name,
		 (unsigned long long)st.st_ino);
	return rename(guard, trash) == 0 || os_error_set(&plan->error, "rename", guard);
}

static bool create_cache(struct launch_plan *plan, const char *guard, const char *inner)
{
	const mode_t mode = plan->switches_user ? S_ISVTX | 0700 : 0700;

	if (!discard_cache(plan, guard, inner) || !ensure_real_directory(guard, mode, &plan->error))
		return false;
	if (chmod(guard, mode) != 0)
		return os_error_set(&plan->error, "chmod", guard);
	return ensure_real_directory(inner, 0700, &plan->error);
}

void job_dirs_watch_marker(int inotify_fd, const char *path)
{
	(void)inotify_add_watch(inotify_fd, path, IN_MOVE_SELF | IN_DELETE_SELF | IN_ONESHOT);
}

/* As with its TMPDIR, the job does not start without it: its variables name it. */
static bool prepare_cache(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const size_t data_len = job_dirs_data_length(spawn->stdout_path);
	char *guard = plan->cache_guard;
	char inner[sizeof(plan->cache)];
	mode_t mode = 0;

	snprintf(guard, sizeof(plan->cache_guard), "%.*s/spool/%s", (int)data_len,
		 spawn->stdout_path, spawn->cache_name);
	snprintf(inner, sizeof(inner), "%s" OWNER_CACHE_INNER, guard);
	if (spawn->launch_order.len > 0) {
		plan->is_cache_new = access(guard, F_OK) != 0;
		if (!ensure_real_directory(guard, LAUNCHER_MARKER_MODE, &plan->error))
			return false;
		job_dirs_watch_marker(plan->inotify_fd, guard);
		return true;
	}
	plan->is_cache_new = !cache_suits_user(plan, guard, inner, &mode);
	if (plan->is_cache_new && !create_cache(plan, guard, inner))
		return false;
	if (plan->switches_user)
		job_dirs_allow_traversal(guard, data_len);
	if (plan->switches_user && !plan->isolated && !hand_over_guarded(plan, guard, inner))
		return false;
	if (!plan->isolated && (plan->is_cache_new || mode != 0700))
		(void)!chmod(inner, 0700); /* `cp -a` may have changed it */
	memcpy(plan->cache, inner, sizeof(inner));
	return true;
}

static bool mark_sandboxed(struct launch_plan *plan)
{
	const char *out = plan->spawn->stdout_path;
	char directory[KEEPER_TEXT_MAX];

	snprintf(directory, sizeof(directory), "%.*s", (int)(strrchr(out, '/') - out), out);
	return chmod(directory, DIR_POOL_SANDBOXED_MODE) == 0 ||
	       os_error_set(&plan->error, "chmod", directory);
}

bool job_dirs_prepare(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const bool has_workdir = spawn->joins_attempt || spawn->only_packs;

	plan->tmpdir[0] = plan->cache[0] = '\0';
	plan->is_cache_new = false;
	if (!has_workdir && !ensure_parent(spawn->stdout_path, true, plan))
		return false;
	if (spawn->cache_name[0] != '\0' && !spawn->only_packs && !prepare_cache(plan))
		return false;
	if (has_workdir)
		return find_workdir(plan);
	if (!prepare_workdir(plan))
		return false;
	if (plan->sandbox != NULL && !mark_sandboxed(plan))
		return false;
	return plan->spawn->tmpdir_key == 0 || prepare_tmpdir(plan);
}
