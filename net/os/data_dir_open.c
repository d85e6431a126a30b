/* Opening and locking the data directory, and reading it at startup. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/base/must.h"
#include "net/os/data_dir.h"
#include "net/os/safe_path.h"
#include "net/os/sockaddr.h"

bool data_dir_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > FILE_NAME_MAX || name[0] == '/' || name[len - 1] == '/')
		return false;
	for (const char *part = name; part != NULL;) {
		const char *slash = strchr(part, '/');

		if (part[0] == '.' || part[0] == '/')
			return false;
		part = slash == NULL ? NULL : slash + 1;
	}
	return true;
}

/* Like mkdir -p. Mode 0750 lets the group reach the local socket. */
static int make_directories(const char *path)
{
	char part[4096];
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof part) {
		errno = ENAMETOOLONG;
		return -1;
	}
	for (size_t i = 1; i <= len; i++) {
		if (path[i] != '/' && path[i] != 0)
			continue;
		memcpy(part, path, i);
		part[i] = 0;
		if (mkdir(part, 0750) < 0 && errno != EEXIST && errno != EISDIR && errno != EROFS)
			return -1;
	}
	return 0;
}

/* The lock belongs to a descriptor that no child inherits, so a killed node leaves no stale
 * lock. */
static enum err acquire_lock(struct data_dir *dir, const char *path, char error[DATA_DIR_ERROR_MAX])
{
	char holder_pid[32] = "";
	char own_pid[32];

	dir->lock_fd =
		openat(dir->root_fd, "lock", O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (dir->lock_fd < 0) {
		snprintf(error, DATA_DIR_ERROR_MAX, "data directory %s can not be written to: %s",
			 path, strerror(errno));
		return ERR_DENIED;
	}
	if (flock(dir->lock_fd, LOCK_EX | LOCK_NB) < 0) {
		ssize_t n = pread(dir->lock_fd, holder_pid, sizeof holder_pid - 1, 0);

		holder_pid[n > 0 ? n : 0] = 0;
		holder_pid[strcspn(holder_pid, "\n")] = 0;
		snprintf(error, DATA_DIR_ERROR_MAX, "data directory %s is in use by process %s",
			 path, holder_pid[0] != 0 ? holder_pid : "(unknown)");
		close(dir->lock_fd);
		return ERR_EXISTS;
	}
	int len = snprintf(own_pid, sizeof own_pid, "%d\n", (int)getpid());
	if (ftruncate(dir->lock_fd, 0) < 0 ||
	    pwrite(dir->lock_fd, own_pid, (size_t)len, 0) != len) {
		snprintf(error, DATA_DIR_ERROR_MAX, "data directory %s can not be written to: %s",
			 path, strerror(errno));
		close(dir->lock_fd);
		return ERR_IO;
	}
	return OK;
}

enum err data_dir_open(struct data_dir *dir, const char *path, char error[DATA_DIR_ERROR_MAX])
{
	must(path[0] == '/');
	if (make_directories(path) < 0) {
		snprintf(error, DATA_DIR_ERROR_MAX, "data directory %s can not be made: %s", path,
			 strerror(errno));
		return ERR_DENIED;
	}
	dir->root_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir->root_fd < 0) {
		snprintf(error, DATA_DIR_ERROR_MAX, "data directory %s can not be opened: %s", path,
			 strerror(errno));
		return ERR_DENIED;
	}
	enum err err = acquire_lock(dir, path, error);
	if (err != OK) {
		close(dir->root_fd);
		return err;
	}
	safe_path_remove_leftovers(dir->root_fd);
	return OK;
}

void data_dir_close(struct data_dir *dir)
{
	close(dir->lock_fd);
	close(dir->root_fd);
	dir->lock_fd = dir->root_fd = -1;
}

static enum err disk_read(void *self, const char *file, struct buffer *out)
{
	struct data_dir *dir = self;
	size_t initial_len = out->len;
	uint32_t bytes_read;

	must(data_dir_name_is_valid(file));
	do {
		uint8_t *to = buffer_reserve(out, INPUT_MAX);
		uint8_t small_chunk[4096];
		uint32_t chunk_len = to == NULL ? sizeof small_chunk : INPUT_MAX;

		/* Near the buffer's size limit, continue in small chunks. */
		enum err err = data_dir_read(dir, file, out->len - initial_len,
					     to == NULL ? small_chunk : to, chunk_len, &bytes_read);
		if (err == OK && to == NULL)
			err = buffer_append(out, bytes_of(small_chunk, bytes_read));
		else if (err == OK)
			out->len += bytes_read;
		if (err != OK) {
			out->len = initial_len;
			return err == ERR_FULL ? ERR_TOO_BIG : err;
		}
	} while (bytes_read > 0);
	return OK;
}

static int is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static enum err disk_list(void *self, const char *directory,
			  void (*callback)(void *context, const char *name), void *context)
{
	struct data_dir *dir = self;
	struct dirent **entries;
	const char *leaf;

	must(data_dir_name_is_valid(directory));
	int parent = safe_path_open_parent(dir->root_fd, directory, &leaf);
	if (parent < 0)
		return errno == ENOENT ? OK : err_from_file_errno(errno);
	int fd = openat(parent, leaf, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int saved_errno = errno;
	close(parent);
	if (fd < 0)
		return saved_errno == ENOENT ? OK : err_from_file_errno(saved_errno);
	int count = scandirat(fd, ".", &entries, is_visible, compare_names);
	saved_errno = errno;
	close(fd);
	if (count < 0)
		return err_from_file_errno(saved_errno);
	for (int i = 0; i < count; i++) {
		callback(context, entries[i]->d_name);
		free(entries[i]);
	}
	free(entries);
	return OK;
}

struct disk_reader data_dir_disk(struct data_dir *dir)
{
	return (struct disk_reader){.self = dir, .read = disk_read, .list = disk_list};
}

uint64_t data_dir_total_bytes(const struct data_dir *dir)
{
	struct statvfs fs;

	return fstatvfs(dir->root_fd, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize : 0;
}

uint64_t data_dir_free_bytes(const struct data_dir *dir)
{
	struct statvfs fs;

	return fstatvfs(dir->root_fd, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize + 1 : 0;
}
