/* Remembers what the hash of a sweep's shared files (result_origin.h) was made of, and the hash after each
 * `witan job rerun`. So the rows that run again get the version that `--resume` would compute, whichever
 * command gathers them. The record is in the user's cache, like that of upload_origin.h. */
#pragma once

#include <limits.h>

#include "core/base/bytes.h"
#include "core/base/id.h"

#define SHARED_FILES_RECORD_MAX (4u << 20)
#define UNKNOWN_SHARED_FILES    2u /* equals no hash, because those are odd */

struct shared_files {
	uint64_t upload;             /* the digest of the job's shared upload; 0 if it has none */
	char unread_table[PATH_MAX]; /* which that digest leaves out; absolute, or "" */
	struct bytes in_place;       /* absolute paths, each ending with NUL */
	struct bytes mounts;         /* of the image */
	struct bytes reruns;         /* see shared_files_save_rerun() */
};

/* What a `job rerun` has found. */
struct rerun_files {
	uint64_t upload; /* as in `shared_files` */
	uint64_t shared; /* the hash of all; 0 for those that were submitted */
};

/* The result borrows from `record`. */
bool shared_files_decode(struct bytes record, struct shared_files *out);
/* After a submission. A job that --key has found keeps its record. A failure is silent; `--resume` then
 * asks about the rows that have run again. */
void shared_files_save(struct id job, const struct shared_files *files);
/* The result borrows from `storage`. It is zeroed if there is no record. */
struct shared_files shared_files_load(struct id job, struct buffer *storage);
/* Record that what is assigned after `after_us`, by the director's clock, runs with these files. */
void shared_files_save_rerun(struct id job, uint64_t after_us, struct rerun_files found);
/* The same with unknown files, before the request: it may be accepted although the command never learns
 * of that. Returns what shared_files_save_rerun() needs to undo it. */
struct rerun_files shared_files_begin_rerun(struct id job, uint64_t after_us);
/* The hash for a row that was assigned at this time, or 0 if no rerun came before it. The time of its
 * start will not do, because that is by the worker's clock. */
uint64_t shared_files_of_rerun(const struct shared_files *files, uint64_t assigned_us);
