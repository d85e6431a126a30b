/* Chooses an attempt's mounts, and makes them. */
#include "sched/worker/spawn/job_mounts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/files/kept_name.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/job_dirs.h"

#define TMP "/tmp"

static const char *find_variable(const char *const *env, const char *prefix)
{
	for (; *env != NULL; env++)
		if (text_has_prefix(*env, prefix))
			return *env + strlen(prefix);
	return NULL;
}

static void keep(struct job_mounts *mounts, const char *path)
{
	must(mounts->kept_count < JOB_MOUNTS_MAX);
	snprintf(mounts->kept[mounts->kept_count++], JOB_MOUNT_PATH_MAX, "%s", path);
}

/* The director names it, and only for a job of the same owner: see sched/shared/job/launch.h. */
static void keep_packing_source(struct job_mounts *mounts, const char *source)
{
	const int len = (int)strcspn(source, " ");
	char path[JOB_MOUNT_PATH_MAX], name[KEPT_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", len, source);
	if (!kept_name_is_valid(name))
		return;
	snprintf(path, sizeof(path), "%s/spool/%s%s", mounts->data_dir, name,
		 kept_name_is_shared(name) ? "" : "/" UNPACKED_DIRECTORY);
	if (access(path, F_OK) == 0)
		keep(mounts, path);
}

static void keep_own_directories(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	const char *source = find_variable(spawn->env, SOURCE_VARIABLE "=");
	struct job_mounts *mounts = &plan->mounts;

	if (spawn->create_workdir && (!spawn->only_signals || access(plan->directory, F_OK) == 0))
		keep(mounts, plan->directory);
	if (mounts->tmp[0] != '\0' && find_variable(spawn->env, TMPDIR_VARIABLE "=") != NULL)
		keep(mounts, mounts->tmp);
	if (spawn->uses_image_cache)
		keep(mounts, image_helper_cache(plan));
	if (plan->cache[0] != '\0')
		keep(mounts, plan->cache);
	if (source != NULL)
		keep_packing_source(mounts, source);
}

static bool is_below_tmp(const char *path)
{
	return text_has_prefix(path, TMP "/");
}

/* The first directory above the data directory that other users cannot enter, or "". */
static void find_closed_ancestor(const char *data_dir, char out[KEEPER_TEXT_MAX])
{
	struct stat st;

	for (const char *end = data_dir; (end = strchr(end + 1, '/')) != NULL;) {
		snprintf(out, KEEPER_TEXT_MAX, "%.*s", (int)(end - data_dir), data_dir);
		if (stat(out, &st) == 0 && !(st.st_mode & S_IXOTH))
			return;
	}
	out[0] = '\0';
}

static void keep_data_dir(struct job_mounts *mounts)
{
	const bool is_covered_by_tmp = mounts->tmp[0] != '\0' && is_below_tmp(mounts->data_dir);

	/* The jobs of root have no group that could let them in. */
	if (!is_covered_by_tmp && geteuid() == 0)
		find_closed_ancestor(mounts->data_dir, mounts->covered);
	if (is_covered_by_tmp || mounts->covered[0] != '\0')
		keep(mounts, mounts->data_dir);
}

void job_mounts_prepare(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	struct job_mounts *mounts = &plan->mounts;

	mounts->is_needed = plan->sandbox != NULL || plan->isolated;
	if (!mounts->is_needed)
		return;
	mounts->kept_count = 0;
	mounts->tmp[0] = mounts->covered[0] = '\0';
	snprintf(mounts->data_dir, sizeof(mounts->data_dir), "%.*s",
		 (int)job_dirs_data_length(spawn->stdout_path), spawn->stdout_path);
	if (spawn->tmpdir_key != 0)
		snprintf(mounts->tmp, sizeof(mounts->tmp), "%s/" TMPDIR_GUARD TMPDIR_INNER,
			 mounts->data_dir, spawn->tmpdir_key);
	if (plan->isolated) {
		keep_data_dir(mounts);
		return;
	}
	memcpy(mounts->covered, mounts->data_dir, sizeof(mounts->covered));
	keep_own_directories(plan);
}

/* --- In the child --- */

static int clone_directory(const char *path)
{
	return linux_open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
}

/* Create the directories of `path` that lie beyond its first `base_len` bytes, and open the last.
 * No link among those is followed, because a running job may have made them. */
static int create_below(const char *path, size_t base_len)
{
	char names[JOB_MOUNT_PATH_MAX], *rest;

	memcpy(names, path, strlen(path) + 1);
	names[base_len] = '\0';
	int fd = open(names, O_PATH | O_DIRECTORY | O_CLOEXEC);

	for (const char *name = strtok_r(names + base_len + 1, "/", &rest); name != NULL && fd >= 0;
	     name = strtok_r(NULL, "/", &rest)) {
		(void)mkdirat(fd, name, 0755);
		const int inner = openat(fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

		fd_close(fd);
		fd = inner;
	}
	return fd;
}

static bool attach(int tree_fd, const char *path, size_t base_len)
{
	AUTO_FD fd = create_below(path, base_len);

	return fd >= 0 && linux_move_mount(tree_fd, "", fd, "",
					   MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0;
}

static bool mount_tmp(const struct job_mounts *mounts)
{
	return mounts->tmp[0] == '\0' || mount(mounts->tmp, TMP, NULL, MS_BIND, NULL) == 0;
}

static bool cover(const struct job_mounts *mounts)
{
	if (mounts->tmp[0] != '\0' && is_below_tmp(mounts->covered)) {
		AUTO_FD fd = create_below(mounts->covered, strlen(TMP));

		if (fd < 0)
			return false;
	}
	return mount("tmpfs", mounts->covered, "tmpfs", MS_NOSUID | MS_NODEV, STAND_IN_OPTIONS) ==
	       0;
}

const char *job_mounts_apply(const struct job_mounts *mounts)
{
	const struct linux_mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};
	const bool covers = mounts->covered[0] != '\0';
	const size_t base_len = covers ? strlen(mounts->covered) : strlen(TMP);
	int tree_fds[JOB_MOUNTS_MAX];

	for (uint32_t i = 0; i < mounts->kept_count; i++) {
		tree_fds[i] = clone_directory(mounts->kept[i]);
		if (tree_fds[i] < 0)
			return mounts->kept[i];
	}
	if (!mount_tmp(mounts))
		return TMP;
	if (covers && !cover(mounts))
		return mounts->covered;
	for (uint32_t i = 0; i < mounts->kept_count; i++) {
		if (!attach(tree_fds[i], mounts->kept[i], base_len))
			return mounts->kept[i];
		close(tree_fds[i]);
	}
	if (covers && linux_mount_setattr(AT_FDCWD, mounts->covered, 0, &read_only) != 0)
		return mounts->covered;
	return NULL;
}
