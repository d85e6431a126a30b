/* The blobs that the replicated state refers to, which schedulers keep and backups include. */
#pragma once

#include "core/base/limits.h"
#include "sched/shared/proto/files/job_files.h"

/* What refers to a blob in the replicated state. Lower values are evicted first. */
enum blob_need {
	NEED_NONE,
	NEED_CACHE,  /* a copy of output: it does not expire, but its room counts as free */
	NEED_RETRY,  /* a job that has failed */
	NEED_ACTIVE, /* such as an unfinished job, a service or a calendar entry: never evicted */
};

struct file_reference {
	struct blob_id id; /* its size is 0 if there is none */
	enum blob_need need;
};

enum reference_role {
	REFERENCE_UPLOAD,
	REFERENCE_INPUT, /* standard input, or the copy of a result */
	REFERENCE_CHECKPOINT,
	REFERENCE_SPARE_CHECKPOINT, /* one that a worker holds */
	REFERENCE_COUNT,
};

struct record_references {
	struct file_reference items[REFERENCE_COUNT];
	bool is_unstored; /* it has a file that is to be pinned, but that only a worker has */
};

struct record_references references_in_record(struct bytes key, struct bytes record);
/* The same, without a result copy that no scheduler is known to have. */
struct record_references references_to_restore(struct bytes key, struct bytes record);
static inline bool reference_is_pinned(const struct file_reference *reference)
{
	return reference->id.size > 0 && reference->need == NEED_ACTIVE;
}

struct holder_text {
	char s[NAME_MAX_LEN + 32];
};

/* For users: what the record with this key is, such as "service report". It must refer to a blob. */
struct holder_text references_holder_text(struct bytes key);
