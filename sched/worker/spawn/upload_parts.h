/* Passes the parts of an incremental upload to witan-files, which cannot open them by name. */
#pragma once

#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/os_error.h"

/* Our end of the socket of an early start. */
struct part_sender;

/* `fd` is the open root, and becomes the socket that sched/shared/proto/files/blob_parts.h describes. The caller
 * closes it, also after a failure. The parts are not verified here: witan-files does that. Unless
 * `early` is NULL only the root is passed, and the caller owns `*early` after a success. */
bool upload_parts_open(struct bytes data_dir, const struct blob_id *root, int *fd,
		       struct part_sender **early, struct os_error *error);
/* Pass what has not been passed of the first `count` parts (sched/shared/proto/files/part_order.h). The last one
 * is passed only for KEEPER_ALL_PARTS. Never blocks. */
bool part_sender_pass(struct part_sender *s, uint32_t count, struct os_error *error);
void part_sender_close(struct part_sender *s); /* accepts NULL */
/* Describe the failure to open a blob, and return false. A missing one was deleted as damaged since
 * the worker looked, so errno becomes one for which the attempt is refused, and does not fail. */
bool blob_open_failed(struct os_error *error, const char *path);
