/* Blocking file operations in the data directory. */
#include "net/os/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "net/os/safe_path.h"
#include "net/os/sockaddr.h"
#include "net/os/wal_prealloc.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/os/dir_pool.h"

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

/* --- open-file cache --- */

void file_cache_init(struct file_cache *cache)
{
	memset(cache, 0, sizeof *cache);
}

static void cached_file_close(struct cached_file *file)
{
	if (file->name[0] != 0 && file->fd >= 0)
		close(file->fd);
	file->name[0] = 0;
}

void file_cache_fini(struct file_cache *cache)
{
	for (uint32_t i = 0; i < FILE_CACHE_SIZE; i++)
		cached_file_close(&cache->files[i]);
	tdestroy(cache->failed_names, free);
	cache->failed_names = NULL;
}

static struct cached_file *file_cache_find(struct file_cache *cache, const char *name)
{
	for (uint32_t i = 0; i < FILE_CACHE_SIZE; i++)
		if (cache->files[i].name[0] != 0 && strcmp(cache->files[i].name, name) == 0)
			return &cache->files[i];
	return NULL;
}

static int compare_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

static char *find_failed_name(const struct file_cache *cache, const char *name)
{
	char *const *node = tfind(name, &cache->failed_names, compare_text);

	return node ? *node : NULL;
}

static void forget_failed_name(struct file_cache *cache, const char *name)
{
	char *stored = find_failed_name(cache, name);

	tdelete(name, &cache->failed_names, compare_text);
	free(stored);
}

/* The kernel may forget a write error once a file is closed, so wait for the outcome first. That
 * also bounds the data that a later sync has to wait for. */
static void finish_writing_out(struct file_cache *cache, const struct cached_file *file)
{
	if (file->write_err == OK &&
	    sync_file_range(file->fd, 0, 0,
			    SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
				    SYNC_FILE_RANGE_WAIT_AFTER) == 0)
		return;
	if (find_failed_name(cache, file->name))
		return;
	const bool is_added = tsearch(must_strdup(file->name), &cache->failed_names, compare_text);

	must(is_added);
}

/* Return a free slot, evicting the least recently used file if necessary. Files with a write error
 * go last, because eviction forgets the error. */
static struct cached_file *file_cache_claim_slot(struct file_cache *cache)
{
	struct cached_file *victim = &cache->files[0];

	for (uint32_t i = 0; i < FILE_CACHE_SIZE; i++) {
		struct cached_file *file = &cache->files[i];

		if (file->name[0] == 0)
			return file;
		if ((file->write_err == OK) != (victim->write_err == OK)) {
			if (file->write_err == OK)
				victim = file;
		} else if (file->last_used < victim->last_used) {
			victim = file;
		}
	}
	if (victim->is_writing_out)
		finish_writing_out(cache, victim);
	cached_file_close(victim);
	return victim;
}

/* Evict `name` and, if it is a directory, every file below it. */
static void file_cache_evict_tree(struct file_cache *cache, const char *name)
{
	size_t len = strlen(name);

	for (uint32_t i = 0; i < FILE_CACHE_SIZE; i++) {
		struct cached_file *file = &cache->files[i];

		if (strncmp(file->name, name, len) == 0 &&
		    (file->name[len] == 0 || file->name[len] == '/'))
			cached_file_close(file);
	}
}

/* What to do about a missing file. Only CREATE_DURABLE syncs its directory entry (invariant 2). */
enum creation { CREATE_NEVER, CREATE_LAZY, CREATE_DURABLE };

/* Create a file with `reserve` bytes preallocated. */
static int create_file_at(int dir_fd, const char *leaf, enum creation creation, uint32_t reserve)
{
	int fd = reserve > 0 ? wal_prealloc_create(dir_fd, leaf, reserve)
			     : openat(dir_fd, leaf,
				      O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0 || creation == CREATE_LAZY || fsync(dir_fd) == 0)
		return fd;
	int saved_errno = errno;
	close(fd);
	unlinkat(dir_fd, leaf, 0);
	errno = saved_errno;
	return -1;
}

static int open_file(struct data_dir *dir, const char *name, int flags)
{
	const char *leaf;
	AUTO_FD dir_fd = safe_path_open_parent(dir->root_fd, name, &leaf);

	if (dir_fd < 0)
		return -1;
	return openat(dir_fd, leaf, flags | O_NOFOLLOW | O_CLOEXEC);
}

static int create_file(struct data_dir *dir, const char *name, enum creation creation,
		       uint32_t reserve)
{
	struct safe_path_new_dirs new_dirs;
	const char *leaf;
	int dir_fd = safe_path_create_parent(dir->root_fd, name, &leaf, &new_dirs);

	if (dir_fd < 0)
		return -1;
	int fd = create_file_at(dir_fd, leaf, creation, reserve);
	fd_close(dir_fd);
	if (safe_path_sync_new_dirs(&new_dirs, fd >= 0) < 0) {
		fd_close(fd);
		return -1;
	}
	return fd;
}

/* Return the cached file, opening or creating it. On failure returns NULL and
 * sets errno. */
static struct cached_file *file_cache_open(struct data_dir *dir, struct file_cache *cache,
					   const char *name, enum creation creation,
					   uint32_t reserve)
{
	struct cached_file *file = file_cache_find(cache, name);

	must(data_dir_name_is_valid(name));
	if (file == NULL) {
		int fd = open_file(dir, name, O_RDWR);

		if (fd < 0 && errno == ENOENT && creation != CREATE_NEVER)
			fd = create_file(dir, name, creation, reserve);
		if (fd < 0)
			return NULL;
		file = file_cache_claim_slot(cache);
		*file = (struct cached_file){.fd = fd, .unsynced_offset = UINT64_MAX};
		snprintf(file->name, sizeof file->name, "%s", name);
	}
	file->last_used = ++cache->use_counter;
	return file;
}

static void cached_file_mark_failed(struct cached_file *file, enum err err, uint64_t lost_offset)
{
	must(err != OK);
	if (file->write_err == OK || lost_offset < file->lost_offset)
		file->lost_offset = lost_offset;
	if (file->write_err != ERR_IO)
		file->write_err = err;
}

/* Remember an append that was lost because the file could not be opened, so that the next sync
 * fails. */
static void file_cache_record_open_failure(struct file_cache *cache, const char *name, enum err err,
					   uint64_t lost_offset)
{
	struct cached_file *file = file_cache_claim_slot(cache);

	*file = (struct cached_file){.fd = -1, .last_used = ++cache->use_counter};
	snprintf(file->name, sizeof file->name, "%s", name);
	cached_file_mark_failed(file, err == OK ? ERR_IO : err, lost_offset);
}

/* --- file operations --- */

static void append(struct data_dir *dir, struct file_cache *cache, const char *name,
		   uint64_t offset, struct bytes body, enum creation creation, uint32_t reserve)
{
	struct cached_file *file = file_cache_find(cache, name);

	if (file != NULL && file->fd < 0) { /* an earlier open failed */
		if (offset > file->lost_offset)
			return;
		cached_file_close(file);
	}
	file = file_cache_open(dir, cache, name, creation, reserve);
	if (file == NULL) {
		file_cache_record_open_failure(cache, name, err_from_file_errno(errno), offset);
		return;
	}
	if (file->write_err != OK && offset > file->lost_offset)
		return;
	if (offset < file->unsynced_offset)
		file->unsynced_offset = offset;
	while (body.len > 0) {
		ssize_t n = pwrite(file->fd, body.data, body.len, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0) {
			cached_file_mark_failed(file, n < 0 ? err_from_file_errno(errno) : ERR_IO,
						offset);
			return;
		}
		offset += (uint64_t)n;
		body = bytes_of(body.data + n, body.len - (size_t)n);
	}
	if (file->write_err == ERR_NO_SPACE)
		file->write_err = OK; /* the lost range has been rewritten */
}

void data_dir_append(struct data_dir *dir, struct file_cache *cache, const char *name,
		     uint64_t offset, struct bytes body, uint32_t reserve)
{
	append(dir, cache, name, offset, body, CREATE_DURABLE, reserve);
}

void data_dir_append_lazy(struct data_dir *dir, struct file_cache *cache, const char *name,
			  uint64_t offset, struct bytes body)
{
	append(dir, cache, name, offset, body, offset == 0 ? CREATE_LAZY : CREATE_NEVER, 0);
}

enum err data_dir_append_result(struct file_cache *cache, const char *name)
{
	const struct cached_file *file = file_cache_find(cache, name);
	struct stat st;

	must(file != NULL);
	if (file->write_err != OK)
		return file->write_err;
	return fstat(file->fd, &st) == 0 && st.st_nlink > 0 ? OK : ERR_NOT_FOUND;
}

void data_dir_write_behind(struct file_cache *cache, const char *name, uint64_t offset, size_t len)
{
	const uint64_t stride = UINT64_C(8) << 20, start = offset - offset % stride;
	const struct cached_file *file = file_cache_find(cache, name);

	if (file != NULL && file->fd >= 0 && offset + len >= start + stride)
		(void)sync_file_range(file->fd, (off_t)start, (off_t)stride, SYNC_FILE_RANGE_WRITE);
}

void data_dir_start_sync(struct data_dir *dir, struct file_cache *cache, const char *name)
{
	struct cached_file *file = file_cache_open(dir, cache, name, CREATE_NEVER, 0);

	if (file == NULL || file->fd < 0)
		return;
	file->is_writing_out = true;
	/* The call may be unavailable. The file keeps an error of the sync for its next one. */
	if (sync_file_range(file->fd, 0, 0, SYNC_FILE_RANGE_WRITE) < 0)
		(void)!data_dir_sync(dir, cache, name);
}

enum err data_dir_sync(struct data_dir *dir, struct file_cache *cache, const char *name)
{
	struct cached_file *file = file_cache_open(dir, cache, name, CREATE_NEVER, 0);

	if (file == NULL)
		return err_from_file_errno(errno);
	if (file->write_err != OK)
		return file->write_err;
	if (find_failed_name(cache, name))
		return ERR_IO;
	if (fdatasync(file->fd) == 0) {
		file->unsynced_offset = UINT64_MAX;
		file->is_writing_out = false;
		return OK;
	}
	if (err_from_file_errno(errno) == ERR_NO_SPACE && file->unsynced_offset != UINT64_MAX)
		/* ENOSPC can surface as late as the sync. Any unsynced data may be lost. */
		cached_file_mark_failed(file, ERR_NO_SPACE, file->unsynced_offset);
	else
		cached_file_mark_failed(file, ERR_IO, 0);
	return file->write_err;
}

enum err data_dir_truncate(struct data_dir *dir, struct file_cache *cache, const char *name,
			   uint64_t size)
{
	struct cached_file *file = file_cache_find(cache, name);

	if (file != NULL && file->fd < 0)
		cached_file_close(file);
	file = file_cache_open(dir, cache, name, CREATE_NEVER, 0);
	if (file == NULL)
		return err_from_file_errno(errno);
	if (ftruncate(file->fd, (off_t)size) < 0 || fdatasync(file->fd) < 0)
		return err_from_file_errno(errno);
	if (file->write_err != OK && size <= file->lost_offset)
		file->write_err = OK;
	return OK;
}

/* Fast path for a lazy put: write a new or empty file in place. A partial write then destroys no
 * earlier content. */
static bool write_if_empty(int dir_fd, const char *leaf, struct bytes body)
{
	AUTO_FD fd = openat(dir_fd, leaf, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct stat st;
	return fd >= 0 && fstat(fd, &st) == 0 && st.st_size == 0 && fd_write_all(fd, body);
}

/* Write a temporary file and rename it over `leaf` (invariant 1). With `sync`, sync the file before
 * the rename and the directory after it. */
static enum err replace_atomically(int dir_fd, const char *leaf, struct bytes body, bool sync)
{
	char temp_name[FILE_NAME_MAX + 8];

	snprintf(temp_name, sizeof temp_name, ".%s.new", leaf);
	int fd = openat(dir_fd, temp_name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
			0600);
	if (fd < 0)
		return err_from_file_errno(errno);
	enum err err = fd_write_all(fd, body) ? OK : err_from_file_errno(errno);
	if (err == OK && sync && fdatasync(fd) < 0)
		err = err_from_file_errno(errno);
	close(fd);
	if (err == OK && renameat(dir_fd, temp_name, dir_fd, leaf) < 0)
		err = err_from_file_errno(errno);
	if (err != OK) {
		unlinkat(dir_fd, temp_name, 0);
		return err;
	}
	return !sync || fsync(dir_fd) == 0 ? OK : err_from_file_errno(errno);
}

enum err data_dir_put(struct data_dir *dir, struct file_cache *cache, const char *name,
		      struct bytes body, bool sync)
{
	struct safe_path_new_dirs new_dirs;
	const char *leaf;
	int dir_fd = safe_path_create_parent(dir->root_fd, name, &leaf, &new_dirs);

	if (dir_fd < 0)
		return err_from_file_errno(errno);
	file_cache_evict_tree(cache, name); /* a cached fd would refer to the replaced file */
	enum err err = !sync && write_if_empty(dir_fd, leaf, body)
			       ? OK
			       : replace_atomically(dir_fd, leaf, body, sync);
	close(dir_fd);
	if (safe_path_sync_new_dirs(&new_dirs, err == OK && sync) < 0)
		err = err_from_file_errno(errno);
	return err;
}

/* A directory is renamed first, so that it disappears atomically. Deleting its contents is then
 * only cleanup. */
enum err data_dir_remove(struct data_dir *dir, struct file_cache *cache, const char *name,
			 bool sync)
{
	const char *leaf;
	char trash_name[FILE_NAME_MAX + 8];
	AUTO_FD dir_fd = safe_path_open_parent(dir->root_fd, name, &leaf);
	enum err err = OK;

	if (dir_fd < 0)
		return errno == ENOENT ? OK : err_from_file_errno(errno);
	file_cache_evict_tree(cache, name);
	forget_failed_name(cache, name);
	if (unlinkat(dir_fd, leaf, 0) < 0) {
		bool is_directory = errno == EISDIR || errno == EPERM;

		if (is_directory && !sync && dir_pool_put(dir_fd, leaf))
			return OK;
		if (is_directory) {
			snprintf(trash_name, sizeof trash_name, ".%s.old", leaf);
			tree_remove(dir_fd, trash_name);
			if (renameat(dir_fd, leaf, dir_fd, trash_name) < 0)
				err = err_from_file_errno(errno);
			else if (sync && fsync(dir_fd) < 0)
				err = err_from_file_errno(errno);
			tree_remove(dir_fd, trash_name);
		} else if (errno != ENOENT) {
			err = err_from_file_errno(errno);
		}
	} else if (sync && fsync(dir_fd) < 0) {
		err = err_from_file_errno(errno);
	}
	return err;
}

void data_dir_clear_dir(struct data_dir *dir, const char *name)
{
	const char *leaf;
	AUTO_FD dir_fd = safe_path_open_parent(dir->root_fd, name, &leaf);

	if (dir_fd < 0)
		return;
	tree_empty_at(dir_fd, leaf);
}

enum err data_dir_rename_lazy(struct data_dir *dir, struct file_cache *cache, const char *name,
			      const char *to)
{
	const char *leaf, *slash = strrchr(to, '/');
	AUTO_FD dir_fd = safe_path_open_parent(dir->root_fd, name, &leaf);

	if (dir_fd < 0)
		return err_from_file_errno(errno);
	must((size_t)(leaf - name) == (slash == NULL ? 0 : (size_t)(slash + 1 - to)));
	file_cache_evict_tree(cache, name);
	if (renameat2(dir_fd, leaf, dir_fd, slash == NULL ? to : slash + 1, RENAME_NOREPLACE) < 0)
		return errno == EEXIST ? ERR_EXISTS : err_from_file_errno(errno);
	return OK;
}

enum err data_dir_sync_parent(struct data_dir *dir, const char *name)
{
	const char *leaf;
	AUTO_FD dir_fd = safe_path_open_parent(dir->root_fd, name, &leaf);

	if (dir_fd < 0)
		return errno == ENOENT ? OK : err_from_file_errno(errno);
	return fsync(dir_fd) == 0 ? OK : err_from_file_errno(errno);
}

enum err data_dir_rename(struct data_dir *dir, struct file_cache *cache, const char *name,
			 const char *to)
{
	const enum err err = data_dir_rename_lazy(dir, cache, name, to);

	return err == OK || err == ERR_NOT_FOUND ? data_dir_sync_parent(dir, name) : err;
}

enum err data_dir_read(struct data_dir *dir, const char *name, uint64_t offset, uint8_t *to,
		       uint32_t len, uint32_t *bytes_read)
{
	int fd = open_file(dir, name, O_RDONLY | O_NONBLOCK);
	uint32_t total = 0;

	if (fd < 0)
		return err_from_file_errno(errno);
	while (total < len) {
		ssize_t n = pread(fd, to + total, len - total, (off_t)(offset + total));

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			fd_close(fd);
			return err_from_file_errno(errno);
		}
		if (n == 0)
			break;
		total += (uint32_t)n;
	}
	close(fd);
	*bytes_read = total;
	return OK;
}

/* --- opening and locking --- */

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
		snprintf(part, sizeof(part), "%.*s", (int)i, path);
		if (mkdir(part, 0750) < 0 && errno != EEXIST && errno != EISDIR && errno != EROFS)
			return -1;
	}
	return 0;
}

bool data_dir_is_locked(const char *path)
{
	char lock_path[PATH_MAX];

	snprintf(lock_path, sizeof(lock_path), "%s/lock", path);
	AUTO_FD fd = open(lock_path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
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
		snprintf(error, DATA_DIR_ERROR_MAX, "cannot write to data directory %s: %s", path,
			 strerror(errno));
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
		snprintf(error, DATA_DIR_ERROR_MAX, "cannot write to data directory %s: %s", path,
			 strerror(errno));
		close(dir->lock_fd);
		return ERR_IO;
	}
	return OK;
}

enum err data_dir_open(struct data_dir *dir, const char *path, char error[DATA_DIR_ERROR_MAX])
{
	must(path[0] == '/');
	if (make_directories(path) < 0) {
		snprintf(error, DATA_DIR_ERROR_MAX, "cannot create data directory %s: %s", path,
			 strerror(errno));
		return ERR_DENIED;
	}
	dir->root_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir->root_fd < 0) {
		snprintf(error, DATA_DIR_ERROR_MAX, "cannot open data directory %s: %s", path,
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

/* --- startup reads and file system size --- */

static enum err disk_read(void *self, const char *file, struct buffer *out)
{
	struct data_dir *dir = self;
	size_t initial_len = out->len;

	must(data_dir_name_is_valid(file));
	int fd = open_file(dir, file, O_RDONLY | O_NONBLOCK);
	if (fd < 0)
		return err_from_file_errno(errno);
	bool is_complete = fd_read_all(fd, out);
	fd_close(fd);
	if (is_complete)
		return OK;
	out->len = initial_len;
	return errno == EFBIG ? ERR_TOO_BIG : err_from_file_errno(errno);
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

	must(data_dir_name_is_valid(directory));
	int fd = open_file(dir, directory, O_RDONLY | O_DIRECTORY);
	if (fd < 0)
		return errno == ENOENT ? OK : err_from_file_errno(errno);
	int count = scandirat(fd, ".", &entries, is_visible, compare_names);
	fd_close(fd);
	if (count < 0)
		return err_from_file_errno(errno);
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
	struct disk_capacity disk;

	(void)disk_capacity_read(dir->root_fd, &disk);
	return disk.bytes.total;
}

enum err data_dir_measure(const struct data_dir *dir, const char *name, struct file_measure *out)
{
	struct stat st;

	*out = (struct file_measure){0};
	if (fstatat(dir->root_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return errno == ENOENT ? OK : ERR_IO;
	out->size = (uint64_t)st.st_size;
	out->disk_bytes = (uint64_t)st.st_blocks * S_BLKSIZE;
	return OK;
}

/* With fewer, a job's files do not fit, and the disk counts as full. */
#define FREE_INODES_MIN 16u

uint64_t data_dir_free_bytes(const struct data_dir *dir)
{
	struct disk_capacity disk;

	if (!disk_capacity_read(dir->root_fd, &disk))
		return 0;
	if (disk.may_lag && disk.bytes.free < disk_reserve_bytes(disk.bytes.total) &&
	    syncfs(dir->root_fd) == 0 && !disk_capacity_read(dir->root_fd, &disk))
		return 0;
	if (disk.inodes.total > 0 && disk.inodes.free < FREE_INODES_MIN)
		return 1;
	return disk.bytes.free + 1;
}
