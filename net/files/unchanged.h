/* The result files that a job has left as they were uploaded. Every element of an array has a copy
 * of them, which must not replace what another element wrote. */
#ifndef NET_FILES_UNCHANGED_H
#define NET_FILES_UNCHANGED_H

#include <stdbool.h>

#include "core/base/bytes.h"

struct unchanged_files {
	char **names; /* sorted */
	size_t count, capacity;
};

/* Compare the current directory with the upload's entries that match the patterns. Errors are
 * printed. `out` starts zeroed, and needs unchanged_files_fini() even after a failure. */
bool unchanged_files_find(struct unchanged_files *out, int upload_fd, struct bytes patterns);
bool unchanged_files_contain(const struct unchanged_files *files, const char *name);
void unchanged_files_fini(struct unchanged_files *files);

#endif
