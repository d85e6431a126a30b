/* Makes the files and directories that a download has changed durable. A few are synced one by one,
 * because syncing their file system would wait for all that other programs have written. For many, that
 * one call costs far less. Errors are printed. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define PENDING_SYNCS_MAX 8u

/* Starts zeroed. */
struct pending_syncs {
	dev_t device;           /* of the file system being written; 0 if there is none */
	int directory_fd;       /* a directory in that, or -1 if it cannot be read */
	bool needs_file_system; /* `files` is incomplete */
	struct pending_file {
		int fd;
		ino_t inode; /* of a directory, so that it is listed once; otherwise 0 */
	} files[PENDING_SYNCS_MAX];
	size_t count;
};

/* Call before changing the current directory's entries. If that is in another file system than the
 * last, this syncs the last. */
bool pending_syncs_enter(struct pending_syncs *p);
/* `path` is a file or directory that has changed. */
void pending_syncs_add(struct pending_syncs *p, const char *path);
bool pending_syncs_flush(struct pending_syncs *p);
/* Syncs nothing. */
void pending_syncs_fini(struct pending_syncs *p);
