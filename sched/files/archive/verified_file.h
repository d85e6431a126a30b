/* Reads a blob from the worker's cache, and hands out only bytes that match its id. The file may be
 * damaged at any time, and the node's user can change it, even under the launcher. So it is hashed
 * when it is opened, and each block is then compared with what that pass saw. Errors are printed. */
#pragma once

#include "sched/files/archive/tar_reader.h"
#include "sched/shared/proto/files/job_files.h"

struct verified_file;

/* `what` names it for users. An id of size 0 accepts any content, for agents that pass none.
 * Returns NULL after an error. */
struct verified_file *verified_file_open(int fd, const struct blob_id *id, const char *what);
void verified_file_close(struct verified_file *file); /* accepts NULL */
void verified_file_seek(struct verified_file *file, uint64_t offset);
/* Returns the length of the next piece, 0 at the end, or -1. `data` is valid until the next call. */
ssize_t verified_file_read(struct verified_file *file, const void **data);
/* For an archive that begins at the current offset. */
struct tar_source verified_file_tar_source(struct verified_file *file, enum tar_formats formats);
