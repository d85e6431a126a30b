/* Sends content to the director, and waits for its second copy. The id that the director returns
 * must have the hash of what was sent. After a failover it starts over. Functions
 * print their errors and return the exit code. */
#pragma once

#include "cli/client/local.h"
#include "cli/job/files/upload_origin.h"
#include "sched/shared/proto/files/job_files.h"

/* The director's files_max, or BLOB_SIZE_MAX if it does not tell. Prints nothing. */
uint64_t upload_size_max(struct client *c);
/* Report that standard input exceeds that limit. */
int upload_refuse_input(uint64_t limit);
/* `paths` holds NUL-terminated strings, relative to `directory`. With `rereads`, even the files that
 * the cache shows as unchanged are read. Refuses an unfinished results directory. */
int upload_paths(struct client *c, const char *directory, struct bytes paths, bool rereads,
		 struct blob_id *out);
/* The same for a submission, which results_input_check() has passed before it changed its own results.
 * `rows` is empty unless they have files of their own (sched/shared/proto/files/prepare_protocol.h). */
int upload_for_submission(struct client *c, const struct upload_origin *shared, struct bytes rows,
			  bool rereads, struct blob_id *out, struct buffer *selections);
/* Upload the copy of standard input in `fd`. `id` has the size and hash of the original, and becomes
 * the upload's id. */
int upload_input(struct client *c, int fd, struct blob_id *id);
