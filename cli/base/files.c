/* Blocking whole-file I/O. */
#include "cli/base/files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/os/fd.h"

#define CONCURRENT_WRITERS_MAX 1000u

static enum err err_from_errno(int errnum)
{
	switch (errnum) {
	case ENOENT:
	case ENOTDIR:
		return ERR_NOT_FOUND;
	case EACCES:
	case EPERM:
	case EROFS:
		return ERR_DENIED;
	case ENOSPC:
	case EDQUOT:
		return ERR_NO_SPACE;
	default:
		return ERR_IO;
	}
}

enum err file_read(const char *path, struct buffer *out)
{
	/* Under sudo or su, the pipe belongs to another user and cannot be opened again. */
	int fd = strcmp(path, "/dev/stdin") == 0 ? dup(STDIN_FILENO)
						 : open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_from_errno(errno);
	const bool is_complete = fd_read_all(fd, out);

	fd_close(fd);
	if (is_complete)
		return OK;
	return errno == EFBIG ? ERR_TOO_BIG : err_from_errno(errno);
}

static enum err write_and_sync(int fd, struct bytes text)
{
	return fd_write_all(fd, text) && fsync(fd) == 0 ? OK : err_from_errno(errno);
}

/* Open and lock the temporary file. Another writer keeps it locked until it has renamed or deleted
 * it, so after a wait the name may belong to a new file. Returns -1 and sets errno on failure. */
static int open_temporary(const char *temp_path, mode_t mode)
{
	for (unsigned i = 0; i < CONCURRENT_WRITERS_MAX; i++) {
		struct stat opened, named;
		int fd = open(temp_path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode);

		if (fd < 0)
			return -1;
		(void)flock(fd, LOCK_EX); /* not every network file system can */
		if (fstat(fd, &opened) != 0) {
			fd_close(fd);
			return -1;
		}
		if (lstat(temp_path, &named) == 0 && named.st_ino == opened.st_ino)
			return fd;
		close(fd);
	}
	errno = EBUSY;
	return -1;
}

enum err file_write(const char *path, struct bytes text, mode_t mode, gid_t group)
{
	char temp_path[PATH_MAX];

	if ((size_t)snprintf(temp_path, sizeof(temp_path), "%s.new", path) >= sizeof(temp_path))
		return ERR_TOO_BIG;
	int fd = open_temporary(temp_path, mode);
	if (fd < 0)
		return err_from_errno(errno);
	enum err err = ftruncate(fd, 0) == 0 && fchmod(fd, mode) == 0 ? OK : err_from_errno(errno);
	if (!err && group != (gid_t)-1 && fchown(fd, (uid_t)-1, group) != 0)
		err = err_from_errno(errno);
	if (!err)
		err = write_and_sync(fd, text);
	if (!err && rename(temp_path, path) != 0)
		err = err_from_errno(errno);
	if (err)
		unlink(temp_path);
	close(fd);
	return err;
}

enum err directory_create(const char *path, mode_t mode)
{
	char prefix[PATH_MAX];
	size_t len = strlen(path);
	struct stat info;

	if (len == 0 || len >= sizeof(prefix))
		return ERR_TOO_BIG;
	memcpy(prefix, path, len + 1);
	for (size_t i = 1; i <= len; i++) {
		if (prefix[i] != '/' && prefix[i] != '\0')
			continue;
		char saved = prefix[i];
		prefix[i] = '\0';
		if (mkdir(prefix, mode) != 0 && errno != EEXIST)
			return err_from_errno(errno);
		prefix[i] = saved;
	}
	if (stat(path, &info) == 0 && S_ISDIR(info.st_mode))
		return OK;
	errno = ENOTDIR;
	return ERR_NOT_FOUND;
}

int file_error_exit_code(enum err err)
{
	if (err == ERR_DENIED)
		return EXIT_DENIED;
	return err == ERR_NO_SPACE || err == ERR_IO ? EXIT_ERROR : EXIT_CONFIG;
}

int fail_file(const char *path, enum err err)
{
	return fail(file_error_exit_code(err), "%s: %s", path, err_text(err));
}

bool file_exists(const char *path)
{
	return access(path, F_OK) == 0;
}

bool file_is_regular(const char *path)
{
	struct stat info;

	return stat(path, &info) == 0 && S_ISREG(info.st_mode);
}
