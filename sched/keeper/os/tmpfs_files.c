/* Reads /proc/PID/fd, and remembers a file by its path once the job has closed it. */
#include "sched/keeper/os/tmpfs_files.h"

#include <dirent.h>
#include <fcntl.h>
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
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define FILES_MAX           1024u
#define DEVICES_MAX         16u
#define WORKDIR_ENTRIES_MAX 100000u
#define BLOCK_BYTES         512u

struct file {
	dev_t device;
	uint64_t inode;
	char *path; /* owned; NULL if it has no name */
	bool exists;
	uint64_t bytes, earlier_bytes;
	uint64_t mapped, most_mapped; /* by the job, in the latest walk and in any */
};

struct tmpfs_files {
	const char *workdir; /* NULL unless it is on a tmpfs */
	uint64_t started_wall_us, workdir_bytes;
	uint64_t written; /* the most that the job's processes have shown, to any kind of file */
	struct file *items;
	uint32_t count, capacity;
	struct {
		dev_t number;
		bool is_tmpfs;
	} devices[DEVICES_MAX];
	uint32_t device_count;
};

struct tmpfs_files *tmpfs_files_open(const char *workdir, uint64_t started_wall_us)
{
	struct tmpfs_files *f = must_calloc(1, sizeof(*f));
	/* The kernel's own tmpfs, for memfds and anonymous shared memory, is mounted nowhere. */
	AUTO_FD memfd = memfd_create("witan", MFD_CLOEXEC);
	struct statfs fs;
	struct stat st;

	if (fstat(memfd, &st) == 0) {
		f->devices[0].number = st.st_dev;
		f->devices[f->device_count++].is_tmpfs = true;
	}
	if (statfs(workdir, &fs) == 0 && fs.f_type == TMPFS_MAGIC)
		f->workdir = workdir;
	f->started_wall_us = started_wall_us;
	return f;
}

void tmpfs_files_close(struct tmpfs_files *f)
{
	for (uint32_t i = 0; i < f->count; i++)
		free(f->items[i].path);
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

static bool is_in_workdir(const struct tmpfs_files *f, const char *path)
{
	return f->workdir != NULL && strncmp(path, f->workdir, strlen(f->workdir)) == 0 &&
	       path[strlen(f->workdir)] == '/';
}

/* Before Linux 5.18, a tmpfs does not record when a file was created. */
static bool is_new(const struct tmpfs_files *f, const struct statx *st)
{
	if (!(st->stx_mask & STATX_BTIME))
		return st->stx_nlink == 0;
	return (uint64_t)st->stx_btime.tv_sec * 1000000 + st->stx_btime.tv_nsec / 1000 >=
	       f->started_wall_us;
}

/* Returns NULL if the file is counted with the workdir, or is one too many. */
static struct file *add_file(struct tmpfs_files *f, const struct statx *st, const char *path)
{
	const uint64_t bytes = st->stx_blocks * BLOCK_BYTES;
	struct file *file = find_file(f, device_of(st), st->stx_ino);

	if (st->stx_nlink > 0 && is_in_workdir(f, path))
		return NULL;
	if (file == NULL && f->count == FILES_MAX)
		return NULL;
	if (file == NULL) {
		GROW(f->items, f->capacity, f->count + 1, 4);
		file = &f->items[f->count++];
		*file = (struct file){device_of(st), st->stx_ino,
				      .earlier_bytes = is_new(f, st) ? 0 : bytes};
	}
	free(file->path);
	file->path = st->stx_nlink > 0 ? must_strdup(path) : NULL;
	file->bytes = bytes;
	file->exists = true;
	return file;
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
		(void)add_file(f, &st, path);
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

/* It includes the children that the process has waited for. */
static uint64_t count_written(int32_t pid)
{
	char *io = procfs_read_protected(pid, "io");
	const char *line = strstr(io, "\nwchar:");
	const uint64_t bytes = line == NULL ? 0 : strtoull(strchr(line, ':') + 1, NULL, 10);

	free(io);
	return bytes;
}

void tmpfs_files_update(struct tmpfs_files *f, const struct procfs_snapshot *processes,
			const void *mark)
{
	uint64_t written = 0;
	uint32_t kept = 0;
	struct statx st;

	for (uint32_t i = 0; i < f->count; i++) {
		struct file *file = &f->items[i];

		file->exists = file->path != NULL &&
			       stat_same_file(file->path, file->device, file->inode, &st);
		if (file->exists)
			file->bytes = st.stx_blocks * BLOCK_BYTES;
	}
	for (uint32_t i = 0; i < processes->count; i++)
		if (processes->items[i].mark == mark)
			add_descriptors(f, processes->items[i].pid);
	for (uint32_t i = 0; i < f->count; i++) {
		if (f->items[i].exists)
			f->items[kept++] = f->items[i];
		else
			free(f->items[i].path);
	}
	f->count = kept;
	for (uint32_t i = 0; f->count > 0 && i < processes->count; i++)
		if (processes->items[i].mark == mark)
			written += count_written(processes->items[i].pid);
	f->written = max_u64(f->written, written);
}

bool tmpfs_files_has_workdir(const struct tmpfs_files *f)
{
	return f->workdir != NULL;
}

static uint64_t measure_tree(const char *path)
{
	char *roots[] = {must_strdup(path), NULL};
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	uint64_t bytes = 0;

	for (uint32_t i = 0; tree != NULL && i < WORKDIR_ENTRIES_MAX; i++) {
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

void tmpfs_files_begin_walk(struct tmpfs_files *f)
{
	if (f->workdir != NULL)
		f->workdir_bytes = measure_tree(f->workdir);
	for (uint32_t i = 0; i < f->count; i++)
		f->items[i].mapped = 0;
}

uint64_t tmpfs_files_add_mapping(struct tmpfs_files *f, int32_t pid,
				 const struct shared_mapping *mapping)
{
	struct file *file = find_file(f, mapping->device, mapping->inode);
	struct statx st;

	if (!is_tmpfs(f, pid, mapping->device))
		return 0;
	if (file == NULL && !stat_same_file(mapping->path, mapping->device, mapping->inode, &st))
		return mapping->share;
	if (file == NULL)
		file = add_file(f, &st, mapping->path);
	if (file != NULL) {
		file->mapped += mapping->share;
		file->most_mapped = max_u64(file->most_mapped, file->mapped);
	}
	return 0;
}

uint64_t tmpfs_files_bytes(const struct tmpfs_files *f)
{
	uint64_t unnamed = 0, named = 0, mapped = 0;

	for (uint32_t i = 0; i < f->count; i++) {
		const struct file *file = &f->items[i];
		const uint64_t growth = file->bytes - min_u64(file->earlier_bytes, file->bytes);

		if (file->path == NULL) {
			unnamed += growth;
		} else {
			named += growth;
			mapped += min_u64(file->most_mapped, growth);
		}
	}
	return f->workdir_bytes + unnamed + min_u64(named, f->written + mapped);
}
