/* Mounts extended copies of the account files for one job user. */
#include "sched/worker/spawn/job_passwd.h"

#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/os/job_namespace.h"

static bool copy_with_entry(const char *from, const char *to, const char *entry)
{
	AUTO_FD in = open(from, O_RDONLY | O_CLOEXEC);
	char last = '\n';
	off_t size = 0;

	if (in < 0)
		return false;
	unlink(to);
	AUTO_FD out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	return out >= 0 && fchmod(out, 0644) == 0 && sendfile(out, in, &size, INT_MAX) > 0 &&
	       pread(in, &last, 1, size - 1) == 1 &&
	       dprintf(out, "%s%s\n", last == '\n' ? "" : "\n", entry) > 0;
}

/* Root may lack CAP_SYS_CHROOT for that. Entering also leaves a chroot, which jobs must not. */
static bool can_be_entered(int fd)
{
	struct stat before, after;

	return stat("/", &before) == 0 && setns(fd, CLONE_NEWNS) == 0 && stat("/", &after) == 0 &&
	       before.st_dev == after.st_dev && before.st_ino == after.st_ino;
}

/* In a child: create the namespace and put it on `fd`. */
static bool mount_copies(int fd, int user_namespace_fd, const char *passwd, const char *group)
{
	if (user_namespace_fd >= 0 && setns(user_namespace_fd, CLONE_NEWUSER) != 0)
		return false;
	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0 ||
	    mount(passwd, "/etc/passwd", NULL, MS_BIND, NULL) != 0 ||
	    mount(group, "/etc/group", NULL, MS_BIND, NULL) != 0)
		return false;
	AUTO_FD own_fd = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);

	if (own_fd < 0 || !can_be_entered(own_fd))
		return false;
	return dup3(own_fd, fd, O_CLOEXEC) >= 0;
}

static int create_namespace(int user_namespace_fd, const char *passwd, const char *group)
{
	int status, fd = open("/dev/null", O_RDONLY | O_CLOEXEC); /* reserves the number */

	if (fd < 0)
		return -1;
	const pid_t pid = job_namespace_fork();
	if (pid == 0)
		_exit(mount_copies(fd, user_namespace_fd, passwd, group) ? 0 : 1);
	if (pid > 0 && waitpid(pid, &status, 0) == pid && status == 0)
		return fd;
	close(fd);
	return -1;
}

int job_passwd_open_namespace(int user_namespace_fd, const struct job_user *user,
			      const char *directory)
{
	char passwd[PATH_MAX], group[PATH_MAX], user_entry[160], group_entry[96];
	int fd = -1;

	snprintf(passwd, sizeof(passwd), "%s/.passwd", directory);
	snprintf(group, sizeof(group), "%s/.group", directory);
	snprintf(user_entry, sizeof(user_entry), "%s:x:%u:%u:witan job:/nonexistent:/bin/sh",
		 user->name, user->uid, user->gid);
	snprintf(group_entry, sizeof(group_entry), "%s:x:%u:", user->name, user->gid);
	if (copy_with_entry("/etc/passwd", passwd, user_entry) &&
	    copy_with_entry("/etc/group", group, group_entry))
		fd = create_namespace(user_namespace_fd, passwd, group);
	unlink(passwd);
	unlink(group);
	return fd;
}
