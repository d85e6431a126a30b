/* Creates the namespaces that an overlay needs, and mounts it. */
#include "sched/worker/image/overlay.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/report/report.h"

static bool write_proc(const char *path, const char *text)
{
	return write_file_string(path, text) || report_errno("write ", path);
}

bool overlay_unshare(bool keeps_users, uint32_t uid, uint32_t gid)
{
	char uid_map[32], gid_map[32];

	if (keeps_users)
		return unshare(CLONE_NEWNS) == 0 || report_errno("create a mount namespace", "");
	snprintf(uid_map, sizeof(uid_map), "%u %u 1", uid, geteuid());
	snprintf(gid_map, sizeof(gid_map), "%u %u 1", gid, getegid());
	if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0)
		return report("cannot create a user namespace: %s",
			      errno == ENOSPC ? "user.max_user_namespaces is too low"
					      : strerror(errno));
	return write_proc("/proc/self/setgroups", "deny") &&
	       write_proc("/proc/self/uid_map", uid_map) &&
	       write_proc("/proc/self/gid_map", gid_map);
}

/* Descriptors name the layers, because a comma or colon in a path would be syntax. `volatile` spares
 * the sync of the whole file system when it is unmounted. */
static bool mount_layers(const struct overlay *overlay, int cache_fd)
{
	char options[4096] = "userxattr,volatile,workdir=work,upperdir=" OVERLAY_UPPER ",lowerdir";
	int fds[OVERLAY_LAYERS_MAX];

	for (uint32_t i = 0; i < overlay->count; i++) {
		char name[128];

		snprintf(name, sizeof(name), "%s/%s", overlay->layers[overlay->count - 1 - i].s,
			 overlay->subdirectory);
		fds[i] = directory_open(cache_fd, name);
		text_append(options, sizeof(options), "%c%s", i == 0 ? '=' : ':',
			    fd_path(fds[i], "").s);
	}
	const bool is_mounted = mount("overlay", ".", "overlay", 0, options) == 0;

	for (uint32_t i = 0; i < overlay->count; i++)
		fd_close(fds[i]);
	return is_mounted || report_errno("mount an overlay on the image cache's file system", "");
}

bool overlay_mount(const struct overlay *overlay)
{
	if (mkdir(OVERLAY_UPPER, 0755) != 0 || mkdir("work", 0700) != 0)
		return report_errno("create the overlay's directories", "");
	/* The cache's own descriptor belongs to the previous mount namespace. */
	AUTO_FD cache_fd = cache_reopen(overlay->cache);

	if (cache_fd < 0 || !mount_layers(overlay, cache_fd))
		return false;
	/* Unlike ".", this path crosses the mount point. */
	return chdir("work/..") == 0 || report_errno("enter the overlay", "");
}

struct open_request {
	const struct overlay *overlay;
	int directory;
	int fd; /* the number that the overlay gets */
};

/* In a child that shares its parent's descriptors. Returns its exit code. */
static int open_in_child(void *context)
{
	const struct open_request *request = context;

	if (fchdir(request->directory) != 0 || !overlay_unshare(id_range_is_entered(), 0, 0))
		return 1;
	if (!overlay_mount(request->overlay))
		return 1;
	AUTO_FD fd = directory_open(AT_FDCWD, ".");

	return dup2(fd, request->fd) >= 0 ? 0 : 1;
}

int overlay_open(const struct overlay *overlay, int directory)
{
	static alignas(16) char stack[256u << 10];
	struct open_request request = {overlay, directory, dup(directory)};
	const pid_t pid =
		clone(open_in_child, stack + sizeof(stack), CLONE_FILES | SIGCHLD, &request);
	int status;

	if (pid < 0)
		report_errno("start a process", "");
	else if (waitpid(pid, &status, 0) == pid && status == 0)
		return request.fd;
	fd_close(request.fd);
	return -1;
}
