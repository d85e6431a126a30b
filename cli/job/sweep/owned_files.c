/* Creates files with the owner of their directory. */
#include "cli/job/sweep/owned_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/directory.h"

void owned_give_to_owner(int fd, int parent)
{
	struct stat st;

	if (geteuid() == 0 && fstat(parent, &st) == 0 && st.st_uid != 0)
		(void)!fchown(fd, st.st_uid, st.st_gid);
}

int owned_create_file(int parent, const char *name)
{
	const int fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

	if (fd >= 0)
		owned_give_to_owner(fd, parent);
	return fd;
}

int owned_open_directory(int parent, const char *name)
{
	return owned_open_directory_like(parent, name, -1);
}

int owned_open_directory_like(int parent, const char *name, int model)
{
	struct stat st;
	const mode_t mode =
		model >= 0 && fstat(model, &st) == 0 ? (st.st_mode & 0777) | 0700 : 0777;
	const bool is_new = mkdirat(parent, name, mode) == 0;

	if (!is_new && errno != EEXIST)
		return -1;
	const int fd = directory_open(parent, name);

	if (fd >= 0 && is_new)
		owned_give_to_owner(fd, parent);
	return fd;
}

bool name_exists_at(int parent, const char *path)
{
	struct stat st;

	return fstatat(parent, path, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

bool is_same_file_at(int a_parent, const char *a_path, int b_parent, const char *b_path)
{
	struct stat a, b;

	return fstatat(a_parent, a_path, &a, AT_SYMLINK_NOFOLLOW) == 0 &&
	       fstatat(b_parent, b_path, &b, AT_SYMLINK_NOFOLLOW) == 0 && a.st_dev == b.st_dev &&
	       a.st_ino == b.st_ino;
}
