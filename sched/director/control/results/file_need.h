/* Decides what becomes of a job's stored files:
 *
 *     A file is either needed or cache. A needed file is never deleted, for age or for room.
 *
 * The answer follows from the records alone, so it survives a failover. The history (retention.h),
 * the copies (result_copies.h) and the workers (sched/shared/proto/results/result_checks.h) all ask here.
 * result_terms.h says when an owner's need ends by itself, and result_quota.h bounds what is needed. */
#pragma once

#include "sched/director/control/results/result_records.h"

enum file_kind {
	FILE_RESULTS,       /* the archives that result_sources.h lists */
	FILE_UNPACKED,      /* the directory of an attempt whose results could not be packed */
	FILE_CHECKPOINT,    /* the latest checkpoint */
	FILE_UNREAD_OUTPUT, /* what an element has printed; see unread_output.h */
	FILE_OUTPUT,        /* that, or the output of a job with one step and unfetched results */
	/* The part of FILE_OUTPUT that an acknowledgement has the worker mark, which costs a sync. The
	 * rest lies beside a needed archive, which keeps it there. */
	FILE_MARKED_OUTPUT,
};

enum file_verdict {
	FILE_NEEDED,
	FILE_CACHE,   /* it may go, for age or for room */
	FILE_DELETED, /* by its owner; it goes at once */
};

struct file_need {
	enum file_verdict verdict;
	/* Why it is needed. Neither is set for a job that has not ended, which needs its own files. */
	bool for_owner;     /* its owner has yet to fetch it */
	bool for_dependent; /* it is an input of a job that may still run */
	/* The schedulers are to have a copy, and not to evict it. With `replicate`, that lasts while
	 * the job is in the history, even if the file is cache. */
	bool is_pinned;
	bool is_spare; /* otherwise they are to have a copy that yields to uploads (spare_copies.h) */
};

/* Of the file that a copy or a move is about. */
static inline enum file_kind file_kind_of_copy(struct attempt attempt)
{
	return attempt_is_output(attempt) ? FILE_OUTPUT : FILE_RESULTS;
}

/* For a job, an element or an array. */
struct file_need file_need(const struct director *d, const struct job_entry *entry,
			   enum file_kind kind);

static inline bool file_is_needed(const struct director *d, const struct job_entry *entry,
				  enum file_kind kind)
{
	return file_need(d, entry, kind).verdict == FILE_NEEDED;
}
