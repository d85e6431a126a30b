/* A scratch directory is abandoned if nobody holds its lock. */
#include "sched/worker/os/image_scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/directory.h"
#include "core/os/fd.h"

int directory_lock(int parent, const char *name, int operation)
{
	const int fd = directory_open(parent, name);
	struct stat locked, named;

	if (fd < 0)
		return -1;
	if (flock(fd, operation) == 0 && fstat(fd, &locked) == 0 &&
	    fstatat(parent, name, &named, AT_SYMLINK_NOFOLLOW) == 0) {
		if (locked.st_ino == named.st_ino)
			return fd;
		errno = ENOENT;
	}
	fd_close(fd);
	return -1;
}

int image_account_enter(int parent, const char *account)
{
	const int fd = openat(parent, account, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return -1;
	if (fstat(fd, &st) == 0) {
		(void)setfsuid(st.st_uid);
		if ((uid_t)setfsuid((uid_t)-1) == st.st_uid) /* that only returns the current one */
			return fd;
	}
	close(fd);
	return -1;
}

void image_account_leave(int fd)
{
	(void)setfsuid(geteuid());
	close(fd);
}

void image_scratch_sweep(int parent, const char *cache, scratch_remover *remove,
			 const void *context)
{
	DIR *directory = directory_list(parent, cache);

	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));) {
		if (strncmp(entry->d_name, SCRATCH_PREFIX, strlen(SCRATCH_PREFIX)) != 0)
			continue;
		const int fd = directory_lock(dirfd(directory), entry->d_name, LOCK_EX | LOCK_NB);

		if (fd < 0)
			continue;
		remove(context, dirfd(directory), entry->d_name, fd);
		close(fd);
	}
	closedir(directory);
}

void image_scratch_sweep_account(int parent, const char *account, scratch_remover *remove,
				 const void *context)
{
	DIR *directory = directory_list(parent, account);

	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));)
		if (entry->d_name[0] != '.')
			image_scratch_sweep(dirfd(directory), entry->d_name, remove, context);
	closedir(directory);
}

void image_scratch_measure(int parent, const char *account, struct attempt attempt,
			   struct tree_usage *usage)
{
	DIR *directory = directory_list(parent, account);
	char name[96];

	if (!directory)
		return;
	snprintf(name, sizeof(name), SCRATCH_PREFIX "%s.%u.%u", id_text(attempt.job).s,
		 attempt.step, attempt.number);
	for (const struct dirent *entry; (entry = readdir(directory));) {
		AUTO_FD cache_fd = entry->d_name[0] == '.'
					   ? -1
					   : directory_open(dirfd(directory), entry->d_name);

		if (cache_fd >= 0)
			tree_usage_add(cache_fd, name, usage);
	}
	closedir(directory);
}
