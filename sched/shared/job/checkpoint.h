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
 * The worker goes on holding the file unless the schedulers have pinned their copy. If they have no
 * room, the director only hashes it, and schedulers relay it to the next attempt. */
#pragma once

#include "sched/shared/job/job_state.h"
#include "sched/shared/proto/files/job_files.h"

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
	CHECKPOINT_GIVEN_UP, /* a relayed one could not be read */
	CHECKPOINT_OUTCOME_COUNT,
};

/* The schedulers' copy of the latest checkpoint. Stored format. */
enum checkpoint_copy {
	CHECKPOINT_COPY_OLD,    /* from before SCHEMA_HELD_CHECKPOINTS: pinned until the job ends */
	CHECKPOINT_COPY_PINNED, /* while the job can continue or be retried */
	/* With these two, `worker` holds the original. */
	CHECKPOINT_COPY_SPARE, /* it may be evicted */
	CHECKPOINT_COPY_NONE,
	CHECKPOINT_COPY_COUNT,
};

struct job_checkpoint {
	struct blob_id blob;             /* the latest that was stored or hashed */
	uint32_t attempt;                /* that saved `blob` */
	uint32_t checked_attempt;        /* the latest whose file the director has looked for */
	enum checkpoint_outcome outcome; /* of `checked_attempt` */
	/* The latest attempt that saved result files, which include those before its checkpoint. 0 if
	 * no worker has said so, as in older records. */
	uint32_t results_attempt;
	bool has_no_results; /* none were saved, or their owner has released them */
	enum checkpoint_copy copy;
	struct id worker;   /* that saved `blob`, unless it is CHECKPOINT_COPY_OLD */
	bool awaits_worker; /* the job is stopped only until that is back */
	/* With CHECKPOINT_COPY_NONE: the latest that is pinned, if any, and the attempt that saved it. */
	struct blob_id earlier_blob;
	uint32_t earlier_attempt;
};

/* For a decoded record. */
bool checkpoint_is_valid(const struct job_checkpoint *checkpoint);
/* Whether the worker of `checked_attempt` has failed to pack its checkpoint. */
bool checkpoint_save_has_failed(const struct job_checkpoint *checkpoint);
/* Whether the attempt has saved or needed a checkpoint that no further attempt can get. */
bool checkpoint_is_unusable(const struct job_checkpoint *checkpoint, uint32_t attempt);
/* Whether readers of `blob` may have to turn to `worker`. */
bool checkpoint_is_relayed(const struct job_checkpoint *checkpoint);
/* The one that the schedulers keep for a job that has not ended. Its size may be 0. */
struct blob_id checkpoint_pinned_blob(const struct job_checkpoint *checkpoint);
void checkpoint_replace(struct job_checkpoint *checkpoint, const struct blob_id *blob,
			uint32_t attempt, struct id worker, enum checkpoint_copy copy);

struct job;

/* Call before each change of the job's state. */
void checkpoint_follow_transition(struct job *job, enum job_state to);
/* Go back from the held checkpoint to the earlier one, or to none. */
void checkpoint_give_up(struct job *job);
/* Whether the job runs again only after a resume or retry. */
bool checkpoint_awaits_user(const struct job *job);
/* Likewise, and that would go on without its latest checkpoint. */
bool checkpoint_needs_consent(const struct job *job);
/* Likewise, and there is no earlier one. */
bool checkpoint_blocks_job(const struct job *job);
/* The worker that has to keep the job's latest checkpoint, because no copy is pinned, or id_none. */
struct id checkpoint_holder(const struct job *job);
/* The attempt that saved it there. */
uint32_t checkpoint_held_attempt(const struct job *job);

struct checkpoint_text {
	char s[160];
};

/* For users: why the schedulers have no checkpoint of the latest attempt, or "". */
struct checkpoint_text checkpoint_reason(const struct job_checkpoint *checkpoint);
/* For a blocked job: the command that runs it again, and from where it continues. */
struct checkpoint_text checkpoint_remedy(const struct job *job);
