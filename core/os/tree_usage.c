/* fts enters each directory and checks that it has not been swapped, so root can walk a job's tree. */
#include "core/os/tree_usage.h"

#include <fcntl.h>
#include <fts.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/btrfs_extents.h"
#include "core/os/fd.h"

#define BLOCK_BYTES  512u /* the unit of st_blocks */
#define EXTENT_BATCH 128u
#ifndef XFS_SUPER_MAGIC
#define XFS_SUPER_MAGIC 0x58465342
#endif

/* Returns the flags of extents whose size on the disk is unknown, or 0 if st_blocks is exact. */
static uint32_t uncertain_flags(const struct statfs *fs)
{
	if ((uint32_t)fs->f_type == BTRFS_SUPER_MAGIC)
		return FIEMAP_EXTENT_ENCODED | FIEMAP_EXTENT_DELALLOC;
	return fs->f_type == XFS_SUPER_MAGIC ? FIEMAP_EXTENT_ENCODED : 0;
}

/* A part of a file whose compressed extents are either all shared or all exclusive. */
struct compressed_range {
	uint64_t start, end, decoded_bytes;
	bool is_shared;
};

/* Shared extents are measured too, or they would look like growth once the other file has gone. */
static void measure_range(int fd, const struct compressed_range *range, struct tree_usage *file)
{
	if (range->decoded_bytes == 0)
		return;
	const uint64_t on_disk = min_u64(btrfs_compressed_disk_bytes(fd, range->start, range->end),
					 range->decoded_bytes);

	file->uncertain_bytes -= on_disk;
	if (range->is_shared)
		file->shared_bytes += on_disk;
}

static void add_compressed(int fd, const struct fiemap_extent *extent,
			   struct compressed_range *range, struct tree_usage *file)
{
	const bool is_shared = (extent->fe_flags & FIEMAP_EXTENT_SHARED) != 0;

	if (is_shared != range->is_shared) {
		measure_range(fd, range, file);
		*range = (struct compressed_range){.start = extent->fe_logical,
						   .is_shared = is_shared};
	}
	range->end = extent->fe_logical + extent->fe_length;
	range->decoded_bytes += extent->fe_length;
}

static void classify_extents(int fd, uint32_t uncertain, struct tree_usage *file)
{
	struct fiemap *map = must_malloc(sizeof(*map) + EXTENT_BATCH * sizeof(*map->fm_extents));
	struct compressed_range range = {0};
	uint64_t start = 0;

	do {
		*map = (struct fiemap){.fm_start = start,
				       .fm_length = FIEMAP_MAX_OFFSET - start,
				       .fm_extent_count = EXTENT_BATCH};
		if (ioctl(fd, FS_IOC_FIEMAP, map) != 0)
			break;
		for (uint32_t i = 0; i < map->fm_mapped_extents; i++) {
			const struct fiemap_extent *extent = &map->fm_extents[i];

			if (extent->fe_flags & uncertain)
				file->uncertain_bytes += extent->fe_length;
			else if (extent->fe_flags & FIEMAP_EXTENT_SHARED)
				file->shared_bytes += extent->fe_length;
			start = extent->fe_logical + extent->fe_length;
			if (extent->fe_flags & FIEMAP_EXTENT_ENCODED)
				add_compressed(fd, extent, &range, file);
		}
	} while (map->fm_mapped_extents == EXTENT_BATCH);
	free(map);
	measure_range(fd, &range, file);
}

/* The file may have grown since `bytes` was read. */
static void add_file(int fd, uint32_t uncertain, uint64_t bytes, uint64_t names, bool is_old,
		     struct tree_usage *usage)
{
	struct tree_usage file = {0};

	if (fd >= 0 && uncertain != 0)
		classify_extents(fd, uncertain, &file);
	const uint64_t shared_bytes = min_u64(file.shared_bytes, bytes);
	const uint64_t uncertain_bytes = min_u64(file.uncertain_bytes, bytes - shared_bytes);

	usage->bytes += bytes / names;
	usage->inodes += names == 1;
	usage->shared_bytes += shared_bytes / names;
	usage->uncertain_bytes += uncertain_bytes / names;
	if (is_old) {
		usage->old_bytes += (bytes - shared_bytes - uncertain_bytes) / names;
		usage->old_inodes += names == 1;
	}
}

void tree_usage_add_file(int fd, uint64_t bytes, struct tree_usage *usage)
{
	struct statfs fs;

	add_file(fd, fstatfs(fd, &fs) == 0 ? uncertain_flags(&fs) : 0, bytes, 1, false, usage);
}

static void add_entry(const FTSENT *file, uint32_t uncertain, struct tree_usage *usage)
{
	const struct stat *st = file->fts_statp;
	const uint64_t names = S_ISDIR(st->st_mode) || st->st_nlink == 0 ? 1 : st->st_nlink;
	const bool has_extents = uncertain != 0 && S_ISREG(st->st_mode) && st->st_blocks > 0;
	const int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	const uint64_t changed_us =
		(uint64_t)st->st_ctim.tv_sec * 1000000 + (uint64_t)st->st_ctim.tv_nsec / 1000;
	AUTO_FD fd = has_extents ? open(file->fts_accpath, flags) : -1;

	add_file(fd, uncertain, (uint64_t)st->st_blocks * BLOCK_BYTES, names,
		 changed_us < usage->old_before_us, usage);
}

static void add_tree(const char *name, struct tree_usage *usage)
{
	struct statfs fs;
	const uint32_t uncertain = statfs(name, &fs) == 0 ? uncertain_flags(&fs) : 0;
	FTS *walk = fts_open((char *[]){(char *)name, NULL}, FTS_PHYSICAL | FTS_XDEV, NULL);

	if (!walk)
		return;
	for (const FTSENT *file; (file = fts_read(walk));) {
		if (file->fts_info == FTS_DP || file->fts_info == FTS_NS ||
		    file->fts_info == FTS_ERR)
			continue;
		add_entry(file, uncertain, usage);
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
