/* Reads /proc/PID/fd. */
#include "sched/worker/os/unlinked_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "core/base/grow.h"
#include "core/os/fd.h"
#include "sched/worker/os/procfs.h"

#define FILES_MAX   65536u
#define BLOCK_BYTES 512u

struct search {
	dev_t device;
	struct tree_usage *usage;
	uint64_t *inodes; /* that have been counted, because descriptors are inherited */
	size_t count, capacity;
};

static bool is_first_sighting(struct search *s, uint64_t inode)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->inodes[i] == inode)
			return false;
	GROW(s->inodes, s->capacity, s->count + 1, 16);
	s->inodes[s->count++] = inode;
	return true;
}

/* A job that only reads a file has not filled the disk with it. */
static bool is_open_for_writing(int directory, const char *name)
{
	struct stat link;

	return fstatat(directory, name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
	       (link.st_mode & S_IWUSR);
}

static void add_descriptor(struct search *s, int directory, const char *name)
{
	struct statx st;

	/* Without the flag, a file server that hangs would be asked. */
	if (statx(directory, name, AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) != 0 ||
	    !S_ISREG(st.stx_mode) || st.stx_nlink != 0 || !is_open_for_writing(directory, name))
		return;
	if (makedev(st.stx_dev_major, st.stx_dev_minor) != s->device || s->count == FILES_MAX ||
	    !is_first_sighting(s, st.stx_ino))
		return;
	AUTO_FD fd = openat(directory, name, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

	tree_usage_add_file(fd, st.stx_blocks * BLOCK_BYTES, s->usage);
}

static void add_descriptors(struct search *s, const char *path)
{
	DIR *descriptors = opendir(path);

	if (descriptors == NULL)
		return;
	for (const struct dirent *entry; (entry = readdir(descriptors)) != NULL;)
		add_descriptor(s, dirfd(descriptors), entry->d_name);
	closedir(descriptors);
}

/* Root may lack CAP_SYS_PTRACE, so it reads as the process's user. Others cannot switch. */
static void add_process(struct search *s, pid_t pid)
{
	char path[32];
	struct stat owner;

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	if (stat(path, &owner) != 0)
		return;
	const gid_t gid = (gid_t)setfsgid(owner.st_gid);
	const uid_t uid = (uid_t)setfsuid(owner.st_uid);

	add_descriptors(s, path);
	setfsuid(uid);
	setfsgid(gid);
}

void unlinked_files_add(pid_t root, dev_t device, struct tree_usage *usage)
{
	struct search search = {.device = device, .usage = usage};
	struct procfs_snapshot processes = {0};

	procfs_snapshot_add(&processes, root);
	procfs_snapshot_add_descendants(&processes);
	struct procfs_process *first = procfs_find(&processes, root);

	if (first != NULL)
		first->mark = &search;
	procfs_spread_marks(&processes);
	for (uint32_t i = 0; i < processes.count; i++)
		if (processes.items[i].mark != NULL)
			add_process(&search, processes.items[i].pid);
	procfs_snapshot_fini(&processes);
	free(search.inodes);
}
