/* Reads /proc/PID/fd, and walks the job's own directories. */
#include "sched/worker/os/tmpfs_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/directory.h"
#include "core/os/fd.h"

#define TREE_ENTRIES_MAX 100000u
#define TREE_DEPTH_MAX   64u
#define BLOCK_BYTES      512u

struct inode {
	uint64_t device, number;
};

static int compare_inodes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct inode));
}

static void add_inode(struct tmpfs_files *f, struct inode inode, uint64_t blocks)
{
	if (tfind(&inode, &f->inodes, compare_inodes) != NULL)
		return;
	struct inode *copy = must_malloc(sizeof(*copy));

	*copy = inode;
	if (tsearch(copy, &f->inodes, compare_inodes) != NULL)
		f->bytes += blocks * BLOCK_BYTES;
	else
		free(copy);
}

static bool stat_entry(int directory, const char *name, int flags, struct statx *st)
{
	return statx(directory, name, flags | AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT,
		     STATX_BASIC_STATS | STATX_BTIME, st) == 0;
}

static struct inode inode_of(const struct statx *st)
{
	return (struct inode){makedev(st->stx_dev_major, st->stx_dev_minor), st->stx_ino};
}

static bool is_on_tmpfs(DIR *directory, struct statx *st)
{
	struct statfs fs;

	return fstatfs(dirfd(directory), &fs) == 0 && fs.f_type == TMPFS_MAGIC &&
	       stat_entry(dirfd(directory), "", AT_EMPTY_PATH, st);
}

/* By descriptors, because the job can replace a directory with a symbolic link at any time. */
static void add_directory(struct tmpfs_files *f, const char *path)
{
	DIR *levels[TREE_DEPTH_MAX] = {directory_list(AT_FDCWD, path)};
	uint32_t depth = 1;
	struct statx root, st;

	if (levels[0] == NULL)
		return;
	const bool is_in_memory = is_on_tmpfs(levels[0], &root);

	for (uint32_t i = 0; is_in_memory && depth > 0 && i < TREE_ENTRIES_MAX; i++) {
		const struct dirent *entry = readdir(levels[depth - 1]);
		const int parent = dirfd(levels[depth - 1]);

		if (entry == NULL) {
			closedir(levels[--depth]);
			continue;
		}
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
		    !stat_entry(parent, entry->d_name, AT_SYMLINK_NOFOLLOW, &st) ||
		    inode_of(&st).device != inode_of(&root).device)
			continue;
		if (S_ISREG(st.stx_mode))
			add_inode(f, inode_of(&st), st.stx_blocks);
		if (S_ISDIR(st.stx_mode) && depth < TREE_DEPTH_MAX) {
			levels[depth] = directory_list(parent, entry->d_name);
			depth += levels[depth] != NULL;
		}
	}
	while (depth > 0)
		closedir(levels[--depth]);
}

/* The kernel's own tmpfs, for memfds and anonymous shared memory, is mounted nowhere. */
static bool is_memfd_device(struct tmpfs_files *f, dev_t device)
{
	if (f->memfd_device == 0) {
		AUTO_FD memfd = memfd_create("witan", MFD_CLOEXEC);
		struct stat st;

		if (fstat(memfd, &st) == 0)
			f->memfd_device = st.st_dev;
	}
	return device == f->memfd_device;
}

/* statfs() would ask a file server, which may hang. */
static bool is_tmpfs(struct tmpfs_files *f, int32_t pid, dev_t device)
{
	char number[32];

	if (is_memfd_device(f, device))
		return true;
	if (f->mounts_pid != pid) {
		free(f->mounts);
		f->mounts = procfs_read_protected(pid, "mountinfo");
		f->mounts_pid = pid;
	}
	snprintf(number, sizeof(number), " %u:%u /", major(device), minor(device));
	const char *mount = strstr(f->mounts, number);
	const char *type = mount != NULL ? strstr(mount, " - ") : NULL;

	return type != NULL && text_has_prefix(type, " - tmpfs ");
}

static bool stat_file(int directory, const char *name, struct statx *st)
{
	return stat_entry(directory, name, 0, st) && S_ISREG(st->stx_mode);
}

/* Before Linux 5.18, a tmpfs does not record when a file was created. */
static bool is_older_than_job(const struct tmpfs_files *f, const struct statx *st)
{
	if (!(st->stx_mask & STATX_BTIME))
		return st->stx_nlink > 0;
	return (uint64_t)st->stx_btime.tv_sec * 1000000 + st->stx_btime.tv_nsec / 1000 <
	       f->ownership->started_wall_us;
}

static bool is_below(const char *path, const char *directory)
{
	return directory[0] != '\0' && text_has_prefix(path, directory) &&
	       path[strlen(directory)] == '/';
}

/* Other programs may have opened a deleted file by its name, unless that was in an own directory. The
 * kernel calls a file from O_TMPFILE by its inode. */
static bool is_private(struct tmpfs_files *f, struct inode inode, const char *path)
{
	char unnamed[40];

	if (is_below(path, f->ownership->workdir) || is_below(path, f->ownership->tmpdir))
		return true;
	snprintf(unnamed, sizeof(unnamed), "#%llu (deleted)", (unsigned long long)inode.number);
	return is_memfd_device(f, inode.device) || strcmp(basename(path), unnamed) == 0;
}

static void add_descriptor(struct tmpfs_files *f, int32_t pid, int directory, const char *name)
{
	char path[PATH_MAX] = "";
	struct statx st;
	struct stat link;

	if (!stat_file(directory, name, &st) || st.stx_nlink > 0)
		return;
	const struct inode inode = inode_of(&st);

	if (!is_tmpfs(f, pid, inode.device))
		return;
	if (is_older_than_job(f, &st)) {
		add_inode(f, inode, 0);
		return;
	}
	/* The link's mode shows how the file was opened. */
	if (fstatat(directory, name, &link, AT_SYMLINK_NOFOLLOW) != 0 || !(link.st_mode & S_IWUSR))
		return;
	if (readlinkat(directory, name, path, sizeof(path) - 1) > 0 && is_private(f, inode, path))
		add_inode(f, inode, st.stx_blocks);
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

void tmpfs_files_find(struct tmpfs_files *f, const struct procfs_snapshot *processes)
{
	add_directory(f, f->ownership->workdir);
	add_directory(f, f->ownership->tmpdir);
	for (uint32_t i = 0; i < processes->count; i++)
		add_descriptors(f, processes->items[i].pid);
}

void tmpfs_files_fini(struct tmpfs_files *f)
{
	tdestroy(f->inodes, free);
	free(f->mounts);
}

/* A container has its own paths. */
static bool stat_mapped_file(int32_t pid, const char *path, struct statx *st)
{
	const struct procfs_reader previous = procfs_become_owner(pid);
	char in_its_root[PATH_MAX];

	snprintf(in_its_root, sizeof(in_its_root), "/proc/%d/root%s", (int)pid, path);
	const bool is_found = stat_file(AT_FDCWD, in_its_root, st);

	procfs_restore_reader(previous);
	return is_found || stat_file(AT_FDCWD, path, st);
}

bool tmpfs_files_lack_mapping(struct tmpfs_files *f, int32_t pid, dev_t device, uint64_t number,
			      const char *path)
{
	const struct inode inode = {device, number};
	struct statx st;

	if (tfind(&inode, &f->inodes, compare_inodes) != NULL || !is_tmpfs(f, pid, device))
		return false;
	if (is_memfd_device(f, device) || !stat_mapped_file(pid, path, &st))
		return true;
	const struct inode named = inode_of(&st);

	return compare_inodes(&named, &inode) != 0 || !is_older_than_job(f, &st);
}
