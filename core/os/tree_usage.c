/* fts enters each directory and checks that it has not been swapped, so root can walk a job's tree. */
#include "core/os/tree_usage.h"

#include <fcntl.h>
#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"

#define BLOCK_BYTES 512u /* the unit of st_blocks */

void tree_usage_add_file(struct tree_usage *usage, struct disk_use use, const struct statx *st)
{
	disk_use_add(&usage->all, use);
	if (usage->since_s == 0 || (uint64_t)st->stx_ctime.tv_sec < usage->since_s)
		return;
	if (!(st->stx_mask & STATX_BTIME))
		disk_use_add(&usage->changed, use);
	else if ((uint64_t)st->stx_btime.tv_sec >= usage->since_s)
		disk_use_add(&usage->created, use);
	else
		usage->changed.bytes += use.bytes; /* its inode is not new */
}

static void add_entry(struct tree_usage *usage, const FTSENT *file)
{
	const struct stat *st = file->fts_statp;
	const uint64_t names = S_ISDIR(st->st_mode) || st->st_nlink == 0 ? 1 : st->st_nlink;
	const struct disk_use use = {(uint64_t)st->st_blocks * BLOCK_BYTES / names, names == 1};
	struct statx times = {.stx_ctime.tv_sec = st->st_ctim.tv_sec};

	/* Most files are old, and need no second system call. */
	if (usage->since_s != 0 && (uint64_t)st->st_ctim.tv_sec >= usage->since_s)
		(void)statx(AT_FDCWD, file->fts_accpath, AT_SYMLINK_NOFOLLOW,
			    STATX_CTIME | STATX_BTIME, &times);
	tree_usage_add_file(usage, use, &times);
}

static void add_tree(const char *name, struct tree_usage *usage)
{
	FTS *walk = fts_open((char *[]){(char *)name, NULL}, FTS_PHYSICAL | FTS_XDEV, NULL);

	if (!walk)
		return;
	for (const FTSENT *file; (file = fts_read(walk));) {
		if (file->fts_info == FTS_DP || file->fts_info == FTS_NS ||
		    file->fts_info == FTS_ERR)
			continue;
		add_entry(usage, file);
	}
	fts_close(walk);
}

void tree_usage_add(int parent, const char *name, struct tree_usage *usage)
{
	AUTO_FD previous = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (parent != AT_FDCWD && (previous < 0 || fchdir(parent) != 0))
		return;
	add_tree(name, usage);
	(void)!fchdir(previous);
}
