/* Measures what a directory tree takes of its file system. */
#pragma once

#include <stdint.h>

struct statx;

struct disk_use {
	uint64_t bytes, inodes;
};

struct tree_usage {
	uint64_t since_s;    /* set by the caller: wall clock; 0: only `all` is wanted */
	struct disk_use all; /* a file with several names counts in part for each */
	/* The files that were created at or after `since_s`. */
	struct disk_use created;
	/* The other files that were changed since then. Any part of this may be new. */
	struct disk_use changed;
};

/* Add one file, whose size is `use`, and which statx() describes as `st`. */
void tree_usage_add_file(struct tree_usage *usage, struct disk_use use, const struct statx *st);

/* Add a file, or a directory and its contents. Follows no symbolic link, and skips what it cannot
 * read. It changes the current directory meanwhile, so the process must have one thread. */
void tree_usage_add(int parent, const char *name, struct tree_usage *usage);

static inline void disk_use_add(struct disk_use *sum, struct disk_use use)
{
	sum->bytes += use.bytes;
	sum->inodes += use.inodes;
}
