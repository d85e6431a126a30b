/* The path is derived from the packing job's workdir, and not taken from the record: that has it from
 * the agent, which must not choose what an account's packer reads. */
#include "sched/worker/supervisor/kept_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/tree_usage.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/kept_name.h"
#include "sched/worker/image/upload_overlay.h"
#include "sched/worker/report/report.h"

uint64_t kept_directory_measure(void)
{
	struct tree_usage usage = {0};
	AUTO_FD fd = directory_open(AT_FDCWD, ".");

	tree_usage_add(fd, ".", &usage);
	return max_u64(usage.bytes, 1);
}

/* Follows no link in the last component, which the job may have replaced. */
static bool enter(const char *path, struct kept_directory *out)
{
	AUTO_FD fd = directory_open(AT_FDCWD, path);

	return fd >= 0 && fstat(fd, &out->st) == 0 && fchdir(fd) == 0 &&
	       getcwd(out->path, sizeof(out->path)) != NULL;
}

/* Leaves ENOENT only if it has none of the possible names. */
static bool enter_private(char *attempt, struct kept_directory *out)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "../../%s/" UNPACKED_DIRECTORY, attempt);
	if (enter(path, out))
		return true;
	if (errno != ENOENT)
		return false;
	for (char *c = attempt; (c = strchr(c, '.'));)
		*c = '_';
	snprintf(path, sizeof(path), "../" LAUNCHER_CACHED_PREFIX "%s", attempt);
	if (enter(path, out))
		return true;
	if (errno != ENOENT)
		return false;
	snprintf(path, sizeof(path), "../" LAUNCHER_UNPACKED_PREFIX "%s", attempt);
	return enter(path, out);
}

/* An isolated job's is inside a guard, which belongs to the node (sched/worker/spawn/job_dirs.h). */
static bool enter_shared(const char *name, struct kept_directory *out)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "../../%s", name);
	if (lstat(path, &st) != 0)
		snprintf(path, sizeof(path), "../%s", name); /* the launcher's */
	else if (st.st_uid != geteuid())
		snprintf(path, sizeof(path), "../../%s/work", name);
	return enter(path, out);
}

static bool report_gone(void)
{
	return report("the job's directory is no longer on its worker; it goes when its room is "
		      "needed, or for age");
}

bool kept_directory_enter(const char *source, struct kept_directory *out)
{
	char attempt[KEPT_NAME_MAX + 1];
	const size_t len = strcspn(source, " ");

	if (!bytes_to_string(bytes_of(source, len), attempt, sizeof(attempt)) ||
	    !kept_name_is_valid(attempt))
		return report(SOURCE_VARIABLE " is malformed");
	const bool is_shared = kept_name_is_shared(attempt);

	if (is_shared ? !enter_shared(attempt, out) : !enter_private(attempt, out))
		return errno == ENOENT ? report_gone()
				       : report_errno("enter the job's directory", "");
	if (strcmp(source + len, SOURCE_OVERLAY_SUFFIX) == 0)
		upload_overlay_enter_changes();
	return true;
}

/* In a sandbox the directory is a mount point, whose path stays. The fourth field of its line in
 * mountinfo has the path on the disk. That ends with the directory's name and its parent's, unless one
 * was renamed. */
static bool mount_has_its_name(const char *path)
{
	const char *name = strrchr(path, '/');
	const char *parent = memrchr(path, '/', (size_t)(name - path));
	char *mounts = read_file_text("/proc/self/mountinfo");
	char field_end[PATH_MAX];

	snprintf(field_end, sizeof(field_end), "%s /",
		 strcmp(name, "/" UNPACKED_DIRECTORY) == 0 ? parent : name);
	const bool is_found = strstr(mounts, field_end) != NULL;

	free(mounts);
	return is_found;
}

/* The agent and the launcher rename a directory before they delete what it has. */
bool kept_directory_remains(const struct kept_directory *directory)
{
	struct statx st;

	if (statx(AT_FDCWD, directory->path, AT_SYMLINK_NOFOLLOW, STATX_INO, &st) != 0 ||
	    st.stx_ino != directory->st.st_ino)
		return report_gone();
	if ((st.stx_attributes & STATX_ATTR_MOUNT_ROOT) && !mount_has_its_name(directory->path))
		return report_gone();
	return true;
}
