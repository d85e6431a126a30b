/* Makes the files and directories that a download has changed durable. A few are synced one by one,
 * because syncing their file system would wait for all that other programs have written. For many,
 * that one call costs far less, except on FUSE, which does not pass it on. Failures set errno. `parent` may be AT_FDCWD. */
#pragma once

#include <stddef.h>
#include <sys/types.h>

#define PENDING_SYNCS_MAX 64u

/* Starts zeroed. */
struct pending_syncs {
	dev_t device;           /* of the file system being written; 0 if there is none */
	int directory_fd;       /* a directory in that, or -1 if it cannot be read */
	bool needs_file_system; /* `files` is incomplete */
	bool is_fuse;           /* what does not fit in `files` is synced at once */
	int error;              /* of the first of those syncs that has failed */
	struct pending_file {
		int fd;
		ino_t inode; /* of a directory, so that it is listed once; otherwise 0 */
	} files[PENDING_SYNCS_MAX];
	size_t count;
};

/* Call before adding `directory` or its entries. If that is in another file system than the last,
 * this syncs the last. */
bool pending_syncs_enter(struct pending_syncs *p, int directory);
/* `path` is a file or directory that has changed. */
void pending_syncs_add(struct pending_syncs *p, int parent, const char *path);
/* A new directory, and all that it holds. */
void pending_syncs_add_tree(struct pending_syncs *p, int parent, const char *name);
/* `directory` and those above it, up to one that has been added. Its path is durable only if each of
 * them is, and another command may have created them a moment ago. */
void pending_syncs_add_with_ancestors(struct pending_syncs *p, int directory);
bool pending_syncs_flush(struct pending_syncs *p);
/* Syncs nothing. */
void pending_syncs_fini(struct pending_syncs *p);
