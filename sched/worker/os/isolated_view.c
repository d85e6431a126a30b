/* Reads a job's mounts and processes. */
#include "sched/worker/os/isolated_view.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/shared/proto/exec/job_tmpdir.h"

/* A line of mountinfo has a mount's path on its disk, and then its mount point. */
#define OWN_TMP_PATTERN "*/" TMPDIR_PREFIX "????????????????" TMPDIR_INNER " /tmp *"

bool isolated_view_is_sandbox(void)
{
	char name[32];

	read_file_string("/proc/1/comm", name, sizeof(name));
	return strcmp(name, SANDBOX_INIT_NAME "\n") == 0;
}

static bool has_own_tmp(void)
{
	char *mounts = read_file_text("/proc/self/mountinfo");
	const bool is_found = fnmatch(OWN_TMP_PATTERN, mounts, 0) == 0;

	free(mounts);
	return is_found;
}

/* The job's directories are other mounts, also where the data directory is below `directory`, which ends
 * with a slash. */
static bool is_on_mount_of(const char *directory, const char *target)
{
	const struct linux_open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_NO_XDEV};

	if (!text_has_prefix(target, directory))
		return false;
	AUTO_FD base = open(directory, O_PATH | O_CLOEXEC);
	AUTO_FD file =
		(int)syscall(SYS_openat2, base, target + strlen(directory), &how, sizeof(how));

	return file >= 0;
}

bool isolated_view_is_transient(const char *path)
{
	char target[PATH_MAX];

	if (realpath(path, target) == NULL)
		return false;
	if (is_on_mount_of("/dev/shm/", target))
		return isolated_view_is_sandbox();
	return is_on_mount_of("/tmp/", target) && has_own_tmp();
}

bool isolated_view_is_in_stand_in(void)
{
	struct statfs st;

	return statfs(".", &st) == 0 && st.f_type == TMPFS_MAGIC && st.f_blocks == 1;
}

const char *isolated_view_explain(int errnum)
{
	const int saved = errno;
	const bool may_explain =
		(errnum == ENOENT || errnum == EROFS) && isolated_view_is_sandbox();

	errno = saved;
	return may_explain ? "; " SANDBOX_VIEW_TEXT : "";
}
