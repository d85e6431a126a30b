/* Sends content to the director, and waits for its second copy. After a failover it starts over.
 * Functions print their errors and return the exit code. */
#ifndef CLI_JOB_UPLOAD_H
#define CLI_JOB_UPLOAD_H

#include "cli/client/local.h"
#include "sched/proto/job_files.h"

/* The director's files_max, or BLOB_SIZE_MAX if it does not tell. Prints nothing. */
uint64_t upload_size_max(struct client *c);
/* Report that standard input exceeds that limit. */
int upload_refuse_input(uint64_t limit);
/* `paths` holds NUL-terminated strings, relative to `directory`. */
int upload_paths(struct client *c, const char *directory, struct bytes paths, bool no_wait,
		 struct blob_id *out);
/* Upload a whole regular file. An empty one gives an id of size 0. */
int upload_file(struct client *c, int fd, bool no_wait, struct blob_id *out);

#endif
