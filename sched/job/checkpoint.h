/* The checkpoint of a job (`--checkpoint PATH`): files that pass from one attempt to the next.
 *
 *     SIGTERM, and all processes exit     witan-files packs PATH into CHECKPOINT_FILE
 *     the worker reports the end          the director leaves the report unacknowledged,
 *                                         copies the file to the schedulers, and commits its id
 *     the worker repeats its report       the director records the end of the attempt
 *     the next assignment has the id      witan-files verifies and unpacks it
 *
 * The attempt thus counts as running until the copy has succeeded or failed. No later attempt can
 * start before that, a drain waits for it, and a new director starts over with the next report.
 * Other jobs get its slot, its resources and its share of limits from the first report.
 *
 * If there is no room for it and the job does not run again by itself, the worker keeps the file
 * like results. The director tries again at each audit, for a drain, and before a resume or retry. */
#pragma once

#include "sched/proto/files/job_files.h"

/* Stored format. */
enum checkpoint_outcome {
	CHECKPOINT_STORED,
	CHECKPOINT_NOT_SAVED,
	CHECKPOINT_NO_QUOTA, /* only in older records, for either limit below */
	CHECKPOINT_DISK_FAILED,
	CHECKPOINT_DAMAGED,
	CHECKPOINT_OVER_OWNER_LIMIT,
	CHECKPOINT_OVER_FILES_MAX,
	/* For an enum save_failure. No file is left that the job could wait for. */
	CHECKPOINT_SAVE_KILLED,
	CHECKPOINT_SAVE_NO_ROOM,
	CHECKPOINT_SAVE_IO_ERROR,
	CHECKPOINT_OUTCOME_COUNT,
};

struct job_checkpoint {
	struct blob_id blob;             /* the latest that was stored */
	uint32_t attempt;                /* that saved `blob` */
	uint32_t checked_attempt;        /* the latest whose file the director has looked for */
	enum checkpoint_outcome outcome; /* of `checked_attempt` */
	/* The latest attempt that saved result files, which include those before its checkpoint. 0 if
	 * no worker has said so, as in older records. */
	uint32_t results_attempt;
	bool has_no_results; /* none were saved, or their owner has released them */
};

/* Whether the worker of `checked_attempt` has failed to pack its checkpoint. */
bool checkpoint_save_has_failed(const struct job_checkpoint *checkpoint);
/* Whether the attempt has saved a checkpoint that only its worker has. */
bool checkpoint_is_unstored(const struct job_checkpoint *checkpoint, uint32_t attempt);

struct job;

/* Whether the job awaits a resume or retry, and would start over because its only checkpoint is unstored. */
bool checkpoint_blocks_job(const struct job *job);
/* For a job that awaits a resume or retry: the worker that has its latest checkpoint, for which the
 * schedulers had no room. Otherwise id_none. */
struct id checkpoint_holder(const struct job *job);

struct checkpoint_text {
	char s[160];
};

/* For users: why the latest attempt left no new checkpoint, or "". */
struct checkpoint_text checkpoint_reason(const struct job_checkpoint *checkpoint);
/* For a blocked job: the command that runs it again, and from where it continues. */
struct checkpoint_text checkpoint_remedy(const struct job *job);
