/* Passes the parts of an incremental upload to witan-files, which cannot open them by name. */
#pragma once

#include "sched/keeper/os_error.h"
#include "sched/proto/job_files.h"

/* `fd` is the open root, and becomes the socket that sched/proto/blob_parts.h describes. The caller
 * closes it, also after a failure. Nothing is verified here: witan-files does that. */
bool upload_parts_open(struct bytes data_dir, const struct blob_id *root, int *fd,
		       struct os_error *error);
/* Describe the failure to open a blob, and return false. A missing one was deleted as damaged since
 * the worker looked, so errno becomes one for which the attempt is refused, and does not fail. */
bool blob_open_failed(struct os_error *error, const char *path);
