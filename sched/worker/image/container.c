/* Creates a container: user and mount namespaces, an overlay, and pivot_root. */
#include "sched/worker/image/container.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/worker/image/files.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/report/report.h"

#define NETWORK_FILE_MAX (64u << 20)

/* The container uses the worker's network, so it needs the same names. */
static const char *const network_files[] = {"/etc/resolv.conf", "/etc/hosts"};
#define NETWORK_FILE_COUNT (sizeof(network_files) / sizeof(*network_files))

void binds_add(struct binds *binds, struct bytes host, struct bytes path, bool read_only)
{
	const struct bind bind = {.host = must_strndup((const char *)host.data, host.len),
				  .path = must_strndup((const char *)path.data, path.len),
				  .read_only = read_only};
	uint32_t i = binds->count;

	GROW(binds->items, binds->capacity, binds->count + 1, 16);
	/* Ordered by length, so that no bind hides one below it. */
	for (binds->count++; i > 0 && strlen(binds->items[i - 1].path) > path.len; i--)
		binds->items[i] = binds->items[i - 1];
	binds->items[i] = bind;
}

/* The kernel checks the path with the account's own rights, and keeps restrictions such as
 * read-only on the copy. */
static bool clone_tree(struct bind *bind)
{
	const struct linux_mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};

	bind->tree_fd = linux_open_tree(AT_FDCWD, bind->host,
					OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
	return (bind->tree_fd >= 0 &&
		(!bind->read_only ||
		 linux_mount_setattr(bind->tree_fd, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only) ==
			 0)) ||
	       report("cannot mount the worker's %s: %s%s", bind->host, strerror(errno),
		      isolated_view_explain(errno));
}

bool binds_clone(struct binds *binds)
{
	for (uint32_t i = 0; i < binds->count; i++)
		if (!clone_tree(&binds->items[i]))
			return false;
	return true;
}

bool container_change_root(void)
{
	return (syscall(SYS_pivot_root, ".", ".") == 0 && umount2(".", MNT_DETACH) == 0 &&
		chdir("/") == 0) ||
	       report_errno("enter the container's root", "");
}

static bool enter_scratch(const struct cache *cache, const struct scratch *scratch)
{
	AUTO_FD fd = cache_reopen(cache);

	if (fd < 0)
		return false;
	return chdir(fd_path(fd, scratch->name).s) == 0 ||
	       report_errno("enter the container's root", "");
}

/* Like `mkdir -p`, or the same for an empty file. A dangling symbolic link gets its target. */
static bool create_path(const char *path, bool is_directory)
{
	char missing[PATH_MAX] = "";

	/* On ENOENT, glibc's realpath() leaves the path up to the first missing name. */
	while (access(path, F_OK) != 0 && realpath(path, missing) == NULL) {
		if (errno != ENOENT)
			return false;
		if (!is_directory)
			fd_close(open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0644));
		if (mkdir(missing, 0755) != 0 && errno != EEXIST)
			return false;
	}
	return true;
}

/* After the change of root, so that the image's symbolic links cannot lead out of it. */
static bool attach_tree(const struct bind *bind)
{
	struct stat st;

	if (fstat(bind->tree_fd, &st) != 0 || !create_path(bind->path, S_ISDIR(st.st_mode)) ||
	    linux_move_mount(bind->tree_fd, "", AT_FDCWD, bind->path,
			     MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS) != 0)
		return report("cannot mount %s on %s: %s", bind->host, bind->path,
			      errno == EINVAL ? "only one of them is a directory"
					      : strerror(errno));
	close(bind->tree_fd);
	return true;
}

bool binds_attach(const struct binds *binds)
{
	for (uint32_t i = 0; i < binds->count; i++)
		if (!attach_tree(&binds->items[i]))
			return false;
	return true;
}

static bool complete_root(const struct buffer contents[NETWORK_FILE_COUNT])
{
	if (mkdir("/tmp", 0700) == 0)
		(void)chmod("/tmp", 01777);
	(void)create_path("/etc", true);
	for (size_t i = 0; i < NETWORK_FILE_COUNT; i++)
		if (contents[i].len > 0 &&
		    !file_replace_at(AT_FDCWD, network_files[i], buffer_bytes(&contents[i])))
			return report_errno("write the container's ", network_files[i]);
	return true;
}

/* sshd gives each terminal to its user, which it cannot do with the worker's. But a command that is
 * on one of those needs its name, and under LXC /dev/ptmx is tied to them. */
static void mount_own_terminals(void)
{
	struct stat ptmx, pts;

	if (isatty(STDIN_FILENO) || lstat("/dev/ptmx", &ptmx) != 0 || stat("/dev/pts", &pts) != 0)
		return;
	if (ptmx.st_dev != pts.st_dev)
		(void)mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
			    "gid=5,mode=620,ptmxmode=666");
}

bool container_create(const struct cache *cache, const struct layer_stack *stack,
		      const struct scratch *scratch, const struct image_user *user,
		      struct binds *binds)
{
	const struct overlay root = {cache, stack->keys, stack->count, IMAGE_ROOT};
	struct buffer contents[NETWORK_FILE_COUNT];
	bool ok = overlay_unshare(stack->has_owners, user->uid, user->gid);

	for (size_t i = 0; i < NETWORK_FILE_COUNT; i++) {
		buffer_init(&contents[i], NETWORK_FILE_MAX);
		(void)file_read_at(AT_FDCWD, network_files[i], &contents[i]);
	}
	ok = ok && binds_clone(binds) && enter_scratch(cache, scratch) && overlay_mount(&root) &&
	     container_change_root() && complete_root(contents) && binds_attach(binds);
	if (ok && stack->has_owners)
		mount_own_terminals();
	for (size_t i = 0; i < NETWORK_FILE_COUNT; i++)
		buffer_fini(&contents[i]);
	return ok;
}

bool container_join(int pid_fd)
{
	if (setns(pid_fd, CLONE_NEWUSER | CLONE_NEWNS) != 0)
		return report_errno("enter the job's container", "");
	/* Uncover the worker's terminals, for this session alone. */
	if (isatty(STDIN_FILENO) && !ttyname(STDIN_FILENO) && unshare(CLONE_NEWNS) == 0)
		(void)umount2("/dev/pts", MNT_DETACH);
	return true;
}

/* Unlike a pidfd, the namespace stays usable if the command changes its user or its namespaces. */
bool container_join_mounts(int mount_namespace_fd, const struct layer_stack *stack)
{
	if (!stack->has_owners) { /* only then does it have a user namespace of its own */
		AUTO_FD user_fd = ioctl(mount_namespace_fd, NS_GET_USERNS);

		if (user_fd < 0 || setns(user_fd, CLONE_NEWUSER) != 0)
			return report_errno("enter the job's container", "");
	}
	return setns(mount_namespace_fd, CLONE_NEWNS) == 0 ||
	       report_errno("enter the job's container", "");
}

bool container_enter_directory(const char *path)
{
	return (create_path(path, true) && chdir(path) == 0) ||
	       report_errno("enter the directory ", path);
}

bool container_check(void)
{
	struct bind bind = {.host = (char[]){"/proc"}, .read_only = true};
	struct cache cache = {.path = "/dev"};

	if (!overlay_unshare(false, 0, 0) || !clone_tree(&bind))
		return false;
	if (mount("tmpfs", "/dev", "tmpfs", 0, NULL) != 0 || chdir("/dev") != 0 ||
	    mkdir("lower", 0700) != 0)
		return report_errno("mount a tmpfs", "");
	cache.fd = directory_open(AT_FDCWD, ".");
	return overlay_mount(&(struct overlay){&cache, &(struct cache_key){"lower"}, 1, "."}) &&
	       container_change_root();
}
