/* The blobs that the replicated state refers to, which schedulers keep and backups can include. */
#pragma once

#include "sched/proto/files/job_files.h"

/* What refers to a blob in the replicated state. Lower values are evicted first. */
enum blob_need {
	NEED_NONE,
	NEED_RETRY,  /* a job that has failed */
	NEED_ACTIVE, /* an unfinished job, a service or a calendar entry: never evicted */
};

/* Sets the blob ids in `out`. A result copy is its `input`. */
enum blob_need references_in_record(struct bytes key, struct bytes record, struct job_files *out);
