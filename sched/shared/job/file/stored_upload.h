/* The `upload_id` key, by which the text of a service or calendar entry refers to its files. */
#pragma once

#include "sched/shared/proto/files/job_files.h"

/* The key's value; of size 0 if there is no valid one. */
struct blob_id stored_upload_find(struct bytes text);
/* Append the valid job file `text` to `out`, with the key replaced, or added after an `upload`. */
MUST_USE enum err stored_upload_set(struct bytes text, const struct blob_id *id,
				    struct buffer *out);
