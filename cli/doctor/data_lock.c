/* The lock file keeps the pid of its last holder, and /proc/locks tells whether that still has it. */
#include "cli/doctor/data_lock.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"

/* The device is not compared: on btrfs and overlayfs, stat() reports another. */
static bool has_flock(uint32_t pid, ino_t inode)
{
	FILE *locks = fopen("/proc/locks", "re");
	char pattern[96], line[256];
	bool found = false;

	if (!locks)
		return false;
	snprintf(pattern, sizeof(pattern), "*: FLOCK * WRITE %u *:%llu *", pid,
		 (unsigned long long)inode);
	while (!found && fgets(line, sizeof(line), locks))
		found = fnmatch(pattern, line, 0) == 0;
	(void)fclose(locks);
	return found;
}

uint32_t data_lock_holder(const char *data_dir)
{
	char path[PATH_MAX + 8], text[16] = "";
	struct stat info;
	uint32_t pid;

	snprintf(path, sizeof(path), "%s/lock", data_dir);
	AUTO_FD fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || fstat(fd, &info) != 0 || read(fd, text, sizeof(text) - 1) <= 0)
		return 0;
	text[strcspn(text, "\n")] = '\0';
	return text_to_u32(text, &pid) == OK && has_flock(pid, info.st_ino) ? pid : 0;
}
