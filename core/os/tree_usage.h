/* Measures what a directory tree takes of its file system. */
#pragma once

#include <stdint.h>

struct tree_usage {
	uint64_t bytes, inodes; /* a file with several names counts in part for each */
	/* The parts of `bytes` that may take no room, as far as XFS and btrfs tell. */
	uint64_t shared_bytes;    /* with other files */
	uint64_t uncertain_bytes; /* what compression may have saved, or may yet save */
	/* The caller may set this time of the wall clock. Files that have not changed since are old. */
	uint64_t old_before_us;
	uint64_t old_bytes, old_inodes; /* without the bytes that may take no room */
};

/* Add a file, or a directory and its contents. Follows no symbolic link, and skips what it cannot
 * read. It changes the current directory meanwhile, so the process must have one thread. */
void tree_usage_add(int parent, const char *name, struct tree_usage *usage);
/* Add a regular file of this size, which may have no name. `fd` is open for reading, or -1. */
void tree_usage_add_file(int fd, uint64_t bytes, struct tree_usage *usage);
