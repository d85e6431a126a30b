/* Applies the rule of sched/shared/proto/exec/here.h to real files. These functions neither allocate nor take
 * locks, because a job's process calls them between vfork and exec. */
#pragma once

#include "sched/shared/proto/exec/here.h"

/* Both set errno on failure. */
bool same_directory_identify(int fd, struct here_inode *inode, uint64_t *device);
bool same_directory_read_boot(uint8_t out[HERE_BOOT_SIZE]);

/* In rising order of how close the directory comes. */
enum directory_match {
	DIRECTORY_MISSING,
	DIRECTORY_UNREADABLE, /* its file system fails */
	DIRECTORY_FORBIDDEN,
	DIRECTORY_OTHER,
	DIRECTORY_UNPROVEN, /* its inode number agrees, but nothing shows that its file system does */
	DIRECTORY_SAME,
};

/* Make `path` the working directory, and compare it with the submitter's. If a transient error may have
 * lowered the result, sets `*transient_errnum`, and otherwise leaves it. */
enum directory_match same_directory_enter(const char *path, const struct here_proof *proof,
					  int *transient_errnum);
/* For any result but DIRECTORY_SAME. */
const char *same_directory_explain(enum directory_match match, const struct here_proof *proof);
