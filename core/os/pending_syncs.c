/* Whatever cannot be synced by itself is covered by syncing its file system. */
#include "core/os/pending_syncs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/os/directory.h"
#include "core/os/fd.h"

#ifndef FUSE_SUPER_MAGIC /* before Linux 5.17 */
#define FUSE_SUPER_MAGIC 0x65735546
#endif

#define WRITEBACK_COUNT_MIN 8u
/* Descriptors that are left for the rest of the process. */
#define SPARE_DESCRIPTORS 16u

bool pending_syncs_enter(struct pending_syncs *p, int directory)
{
	struct statfs fs;
	struct stat st;

	if (fstatat(directory, ".", &st, 0) != 0)
		return false;
	/* A directory is added before it changes, so it needs a place. */
	if (st.st_dev == p->device && !(p->is_fuse && p->count > PENDING_SYNCS_MAX / 2))
		return true;
	if (!pending_syncs_flush(p))
		return false;
	p->directory_fd = directory_open(directory, ".");
	p->device = st.st_dev;
	p->is_fuse = fstatfs(p->directory_fd, &fs) == 0 && fs.f_type == FUSE_SUPER_MAGIC;
	return true;
}

static bool has_directory(const struct pending_syncs *p, const struct stat *st)
{
	for (size_t i = 0; i < p->count; i++)
		if (S_ISDIR(st->st_mode) && st->st_dev == p->device &&
		    p->files[i].inode == st->st_ino)
			return true;
	return false;
}

/* `fd` was the lowest free descriptor. */
static bool leaves_spare_descriptors(int fd)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
	       (rlim_t)fd + SPARE_DESCRIPTORS < limit.rlim_cur;
}

/* A job may leave a file that its owner cannot read. Only FUSE has no other way to sync it. */
static int open_for_sync(struct pending_syncs *p, int parent, const char *path, mode_t mode)
{
	const int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	const int fd = openat(parent, path, flags);

	if (fd >= 0 || errno != EACCES || !p->is_fuse ||
	    fchmodat(parent, path, (mode & ALLPERMS) | S_IRUSR, 0) != 0)
		return fd;
	const int readable = openat(parent, path, flags);

	if (fchmodat(parent, path, mode & ALLPERMS, 0) != 0 && p->error == 0)
		p->error = errno;
	return readable;
}

static bool add_file(struct pending_syncs *p, int parent, const char *path)
{
	struct stat st;

	if (fstatat(parent, path, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	if (has_directory(p, &st))
		return true;
	if (p->count == PENDING_SYNCS_MAX && !p->is_fuse)
		return false;
	const int fd = open_for_sync(p, parent, path, st.st_mode);

	if (fd < 0)
		return false;
	if (p->count == PENDING_SYNCS_MAX || !leaves_spare_descriptors(fd)) {
		if (p->is_fuse && fsync(fd) != 0 && errno != EINVAL && p->error == 0)
			p->error = errno;
		fd_close(fd);
		return p->is_fuse;
	}
	p->files[p->count++] = (struct pending_file){fd, S_ISDIR(st.st_mode) ? st.st_ino : 0};
	return true;
}

/* Whether all that is added from now on will be synced with its file system. */
static bool is_covered(const struct pending_syncs *p)
{
	return p->needs_file_system && !p->is_fuse;
}

void pending_syncs_add(struct pending_syncs *p, int parent, const char *path)
{
	if (!is_covered(p) && !add_file(p, parent, path))
		p->needs_file_system = true;
}

/* A symbolic link is synced with its directory. */
static void add_entry(struct pending_syncs *p, int parent, const char *name)
{
	struct stat st;

	if (fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		p->needs_file_system = true;
	else if (S_ISDIR(st.st_mode))
		pending_syncs_add_tree(p, parent, name);
	else if (S_ISREG(st.st_mode))
		pending_syncs_add(p, parent, name);
}

/* Each level of the recursion takes a place in `files`, or on FUSE a descriptor, which limits its depth. */
void pending_syncs_add_tree(struct pending_syncs *p, int parent, const char *name)
{
	pending_syncs_add(p, parent, name);
	if (is_covered(p))
		return;
	DIR *list = directory_list(parent, name);

	if (!list) {
		p->needs_file_system = true;
		return;
	}
	while (!is_covered(p)) {
		errno = 0;
		const struct dirent *entry = readdir(list);

		if (!entry) {
			p->needs_file_system |= errno != 0;
			break;
		}
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			add_entry(p, dirfd(list), entry->d_name);
	}
	closedir(list);
}

void pending_syncs_add_with_ancestors(struct pending_syncs *p, int directory)
{
	char path[sizeof("/..") * (PENDING_SYNCS_MAX + 1)] = ".";
	ino_t previous_inode = 0;
	struct stat st;

	for (size_t level = 0; level < PENDING_SYNCS_MAX && !is_covered(p); level++) {
		if (fstatat(directory, path, &st, 0) != 0) {
			/* This user has not created a directory that it cannot search. */
			p->needs_file_system |= errno != EACCES;
			return;
		}
		if (st.st_dev != p->device || st.st_ino == previous_inode || has_directory(p, &st))
			return;
		previous_inode = st.st_ino;
		/* This user has created nothing in a closed directory, as /home often is. */
		if (faccessat(directory, path, R_OK, AT_EACCESS) == 0 ||
		    faccessat(directory, path, W_OK, AT_EACCESS) == 0)
			pending_syncs_add(p, directory, path);
		memcpy(path + strlen(path), "/..", sizeof("/.."));
	}
	p->needs_file_system = true;
}

/* Otherwise each fsync() would wait for a commit of its own. */
static void start_writeback(const struct pending_syncs *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->files[i].inode == 0)
			(void)sync_file_range(p->files[i].fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static bool sync_all(struct pending_syncs *p)
{
	if (p->error != 0) {
		errno = p->error;
		return false;
	}
	if (!p->needs_file_system && p->count >= WRITEBACK_COUNT_MIN)
		start_writeback(p);
	for (size_t i = 0; !is_covered(p) && i < p->count; i++) {
		if (fsync(p->files[i].fd) == 0)
			continue;
		if (errno != EINVAL) /* some file systems sync no directories */
			return false;
		p->needs_file_system = true;
	}
	if (!p->needs_file_system)
		return true;
	if (p->directory_fd >= 0)
		return syncfs(p->directory_fd) == 0;
	sync();
	return true;
}

bool pending_syncs_flush(struct pending_syncs *p)
{
	if (p->device == 0)
		return true;
	const bool ok = sync_all(p);

	pending_syncs_fini(p);
	return ok;
}

void pending_syncs_fini(struct pending_syncs *p)
{
	for (size_t i = 0; i < p->count; i++)
		fd_close(p->files[i].fd);
	if (p->device != 0)
		fd_close(p->directory_fd);
	*p = (struct pending_syncs){0};
}
