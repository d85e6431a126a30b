/* Reads /proc/PID/fd, and walks the job's own directories. */
#include "sched/keeper/os/tmpfs_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define FILES_MAX        1024u
#define DEVICES_MAX      16u
#define DIRECTORIES_MAX  2u
#define TREE_ENTRIES_MAX 100000u
#define BLOCK_BYTES      512u

/* A file that the job has open for writing. */
struct file {
	dev_t device;
	uint64_t inode, bytes;
	bool is_open;
	bool is_new;   /* younger than the job */
	bool had_name; /* so other programs may have it open, even once it is deleted */
};

struct tmpfs_files {
	const char *directories[DIRECTORIES_MAX]; /* the job's own that are on a tmpfs */
	uint32_t directory_count;
	uint64_t started_wall_us, directory_bytes;
	struct file *items;
	uint32_t count, capacity;
	struct {
		dev_t number;
		bool is_tmpfs;
	} devices[DEVICES_MAX];
	uint32_t device_count;
};

static void add_directory(struct tmpfs_files *f, const char *path)
{
	struct statfs fs;

	if (statfs(path, &fs) == 0 && fs.f_type == TMPFS_MAGIC)
		f->directories[f->directory_count++] = path;
}

struct tmpfs_files *tmpfs_files_open(const char *workdir, const char *tmpdir,
				     uint64_t started_wall_us)
{
	struct tmpfs_files *f = must_calloc(1, sizeof(*f));
	/* The kernel's own tmpfs, for memfds and anonymous shared memory, is mounted nowhere. */
	AUTO_FD memfd = memfd_create("witan", MFD_CLOEXEC);
	struct stat st;

	if (fstat(memfd, &st) == 0) {
		f->devices[0].number = st.st_dev;
		f->devices[f->device_count++].is_tmpfs = true;
	}
	add_directory(f, workdir);
	add_directory(f, tmpdir);
	f->started_wall_us = started_wall_us;
	return f;
}

void tmpfs_files_close(struct tmpfs_files *f)
{
	free(f->items);
	free(f);
}

/* statfs() would ask a file server, which may hang. */
static bool is_tmpfs(struct tmpfs_files *f, int32_t pid, dev_t device)
{
	bool found = false;
	char *rest;

	if (major(device) != 0)
		return false;
	for (uint32_t i = 0; i < f->device_count; i++)
		if (f->devices[i].number == device)
			return f->devices[i].is_tmpfs;
	char *mounts = procfs_read_protected(pid, "mountinfo");
	const bool is_readable = mounts[0] != '\0';

	for (char *line = strtok_r(mounts, "\n", &rest); line != NULL && !found;
	     line = strtok_r(NULL, "\n", &rest)) {
		unsigned number;

		found = sscanf(line, "%*u %*u 0:%u", &number) == 1 && number == minor(device) &&
			strstr(line, " - tmpfs ") != NULL;
	}
	free(mounts);
	if (is_readable && f->device_count < DEVICES_MAX) {
		f->devices[f->device_count].number = device;
		f->devices[f->device_count++].is_tmpfs = found;
	}
	return found;
}

static bool stat_file(int directory, const char *name, struct statx *st)
{
	return statx(directory, name, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT,
		     STATX_BASIC_STATS | STATX_BTIME, st) == 0 &&
	       S_ISREG(st->stx_mode);
}

static dev_t device_of(const struct statx *st)
{
	return makedev(st->stx_dev_major, st->stx_dev_minor);
}

static bool stat_same_file(const char *path, dev_t device, uint64_t inode, struct statx *st)
{
	return stat_file(AT_FDCWD, path, st) && device_of(st) == device && st->stx_ino == inode;
}

static struct file *find_file(const struct tmpfs_files *f, dev_t device, uint64_t inode)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (f->items[i].inode == inode && f->items[i].device == device)
			return &f->items[i];
	return NULL;
}

static bool is_in_directory(const struct tmpfs_files *f, const char *path)
{
	for (uint32_t i = 0; i < f->directory_count; i++) {
		const size_t length = strlen(f->directories[i]);

		if (strncmp(path, f->directories[i], length) == 0 && path[length] == '/')
			return true;
	}
	return false;
}

/* Before Linux 5.18, a tmpfs does not record when a file was created. */
static bool is_new(const struct tmpfs_files *f, const struct statx *st)
{
	if (!(st->stx_mask & STATX_BTIME))
		return st->stx_nlink == 0;
	return (uint64_t)st->stx_btime.tv_sec * 1000000 + st->stx_btime.tv_nsec / 1000 >=
	       f->started_wall_us;
}

static void add_file(struct tmpfs_files *f, const struct statx *st, const char *path)
{
	struct file *file = find_file(f, device_of(st), st->stx_ino);
	const bool has_name = st->stx_nlink > 0;

	if (has_name && is_in_directory(f, path))
		return;
	if (file == NULL && f->count == FILES_MAX)
		return;
	if (file == NULL) {
		GROW(f->items, f->capacity, f->count + 1, 4);
		file = &f->items[f->count++];
		*file = (struct file){
			.device = device_of(st), .inode = st->stx_ino, .is_new = is_new(f, st)};
	}
	file->bytes = st->stx_blocks * BLOCK_BYTES;
	file->is_open = true;
	file->had_name |= has_name;
}

static void add_descriptor(struct tmpfs_files *f, int32_t pid, int directory, const char *name)
{
	char path[PATH_MAX] = "";
	struct statx st;
	struct stat link;

	if (!stat_file(directory, name, &st) || !is_tmpfs(f, pid, device_of(&st)))
		return;
	/* The link's mode shows how the file was opened. */
	if (fstatat(directory, name, &link, AT_SYMLINK_NOFOLLOW) == 0 && (link.st_mode & S_IWUSR) &&
	    readlinkat(directory, name, path, sizeof(path) - 1) > 0)
		add_file(f, &st, path);
}

static void add_descriptors(struct tmpfs_files *f, int32_t pid)
{
	const struct procfs_reader previous = procfs_become_owner(pid);
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	DIR *descriptors = opendir(path);

	if (descriptors != NULL) {
		for (const struct dirent *entry; (entry = readdir(descriptors)) != NULL;)
			if (entry->d_name[0] != '.')
				add_descriptor(f, pid, dirfd(descriptors), entry->d_name);
		closedir(descriptors);
	}
	procfs_restore_reader(previous);
}

void tmpfs_files_update(struct tmpfs_files *f, const struct procfs_snapshot *processes,
			const void *mark)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < f->count; i++)
		f->items[i].is_open = false;
	for (uint32_t i = 0; i < processes->count; i++)
		if (processes->items[i].mark == mark)
			add_descriptors(f, processes->items[i].pid);
	for (uint32_t i = 0; i < f->count; i++)
		if (f->items[i].is_open)
			f->items[kept++] = f->items[i];
	f->count = kept;
}

bool tmpfs_files_has_directory(const struct tmpfs_files *f)
{
	return f->directory_count > 0;
}

static uint64_t measure_tree(const char *path)
{
	char *roots[] = {must_strdup(path), NULL};
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	uint64_t bytes = 0;

	for (uint32_t i = 0; tree != NULL && i < TREE_ENTRIES_MAX; i++) {
		const FTSENT *entry = fts_read(tree);

		if (entry == NULL)
			break;
		if (entry->fts_info == FTS_F && entry->fts_statp->st_nlink > 0)
			bytes += (uint64_t)entry->fts_statp->st_blocks * BLOCK_BYTES /
				 entry->fts_statp->st_nlink;
	}
	if (tree != NULL)
		fts_close(tree);
	free(roots[0]);
	return bytes;
}

void tmpfs_files_measure_directories(struct tmpfs_files *f)
{
	f->directory_bytes = 0;
	for (uint32_t i = 0; i < f->directory_count; i++)
		f->directory_bytes += measure_tree(f->directories[i]);
}

/* A container has other paths for the files in those directories, which are counted already. */
static bool holds_directory(const struct tmpfs_files *f, dev_t device)
{
	struct stat st;

	for (uint32_t i = 0; i < f->directory_count; i++)
		if (stat(f->directories[i], &st) == 0 && st.st_dev == device)
			return true;
	return false;
}

uint64_t tmpfs_files_own_share(struct tmpfs_files *f, int32_t pid,
			       const struct shared_mapping *mapping)
{
	const struct file *file = find_file(f, mapping->device, mapping->inode);
	struct statx st;

	if (!is_tmpfs(f, pid, mapping->device))
		return 0;
	const bool is_reachable =
		stat_same_file(mapping->path, mapping->device, mapping->inode, &st);
	const bool is_deleted = fnmatch("* (deleted)", mapping->path, 0) == 0;

	if (!is_reachable && !is_deleted && holds_directory(f, mapping->device))
		return 0;
	if (file != NULL)
		return file->is_new && file->had_name ? mapping->share : 0;
	if (!is_reachable)
		return mapping->share;
	return is_new(f, &st) && !is_in_directory(f, mapping->path) ? mapping->share : 0;
}

uint64_t tmpfs_files_bytes(const struct tmpfs_files *f)
{
	uint64_t bytes = f->directory_bytes;

	for (uint32_t i = 0; i < f->count; i++)
		if (f->items[i].is_new && !f->items[i].had_name)
			bytes += f->items[i].bytes;
	return bytes;
}
