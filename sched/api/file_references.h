/* The blobs that the replicated state refers to, which schedulers keep and backups include. */
#pragma once

#include "core/base/limits.h"
#include "sched/proto/files/job_files.h"

/* What refers to a blob in the replicated state. Lower values are evicted first. */
enum blob_need {
	NEED_NONE,
	NEED_RETRY,  /* a job that has failed */
	NEED_ACTIVE, /* an unfinished job, a service or a calendar entry: never evicted */
};

/* Sets the blob ids in `out`. A result copy is its `input`. */
enum blob_need references_in_record(struct bytes key, struct bytes record, struct job_files *out);
/* The same, without a result copy that no scheduler is known to have. */
enum blob_need references_to_restore(struct bytes key, struct bytes record, struct job_files *out);
bool references_any(const struct job_files *files);

struct holder_text {
	char s[NAME_MAX_LEN + 32];
};

/* For users: what the record with this key is, such as "service report". It must refer to a blob. */
struct holder_text references_holder_text(struct bytes key);
