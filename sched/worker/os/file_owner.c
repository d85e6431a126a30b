/* Selects the owner of new files through the file system uid and gid. */
#include "sched/worker/os/file_owner.h"

#include <errno.h>
#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

uid_t file_owner_set(uid_t uid)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct capabilities[2];
	const uid_t previous = file_owner();
	const int saved_errno = errno;

	if (uid != previous && syscall(SYS_capget, &header, capabilities) == 0) {
		setfsuid(uid);
		/* setfsuid clears root's file capabilities, such as CAP_CHOWN. */
		(void)syscall(SYS_capset, &header, capabilities);
	}
	errno = saved_errno;
	return previous;
}

void file_owner_adopt(const char *directory)
{
	struct stat st;

	if (geteuid() != 0 || stat(directory, &st) != 0 || st.st_uid == 0)
		return;
	setfsgid(st.st_gid);
	file_owner_set(st.st_uid);
}

uid_t file_owner(void)
{
	const uid_t euid = geteuid();

	/* Only root changes it, and a unit's system call filter may forbid setfsuid. */
	return euid == 0 ? (uid_t)setfsuid((uid_t)-1) : euid;
}
