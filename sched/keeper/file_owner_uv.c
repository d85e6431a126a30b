#include "sched/keeper/file_owner_uv.h"

#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

void file_owner_adopt(const char *directory)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct capabilities[2];
	struct stat st;

	if (geteuid() != 0 || stat(directory, &st) != 0 || st.st_uid == 0 ||
	    syscall(SYS_capget, &header, capabilities) != 0)
		return;
	setfsgid(st.st_gid);
	setfsuid(st.st_uid);
	/* setfsuid clears root's file capabilities, such as CAP_CHOWN. */
	(void)syscall(SYS_capset, &header, capabilities);
}

uid_t file_owner(void)
{
	return (uid_t)setfsuid((uid_t)-1);
}
