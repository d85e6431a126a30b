/* A command locks its file. Some network file systems do not show that lock to other machines, so a
 * file is abandoned only if nobody has written to it for long either. O_TMPFILE would not work on NFS. */
#include "cli/store_copy/partial_backup.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/os/fd.h"

#define NAME_PATTERN "*.witan-part-??????"
#define IDLE_MIN_S   3600

static void delete_if_abandoned(int directory_fd, const char *name)
{
	struct stat st;

	if (fstatat(directory_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode) ||
	    st.st_uid != geteuid() || st.st_mtime > time(NULL) - IDLE_MIN_S)
		return;
	AUTO_FD fd = openat(directory_fd, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
		(void)unlinkat(directory_fd, name, 0);
}

/* Also those of other names, because a backup's name may have the date. */
static void delete_abandoned_beside(const char *path)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	DIR *directory = opendir(dirname(copy));

	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));)
		if (fnmatch(NAME_PATTERN, entry->d_name, 0) == 0)
			delete_if_abandoned(dirfd(directory), entry->d_name);
	closedir(directory);
}

int partial_backup_create(char *path)
{
	delete_abandoned_beside(path);
	const int fd = mkostemp(path, O_CLOEXEC); /* mode 0600 */

	if (fd >= 0)
		(void)flock(fd, LOCK_EX); /* not every network file system can */
	return fd;
}
