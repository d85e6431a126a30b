/* Decides which attempt of which step a reader of a job's output takes next.
 *
 * By default that is the last attempt of every step, in the order of the steps. With an attempt's
 * number, it is every step that ran in that attempt: consecutive steps can share a number, and the
 * tasks of a multi-node job always do. Steps count from 0. */
#pragma once

#include "sched/shared/api/job_steps.h"
#include "sched/shared/proto/exec/output_index.h"

/* Where a reader is. It holds nothing about a scheduler, so a reader can resume through any. */
struct output_position {
	uint32_t step;
	uint32_t attempt; /* 0 before the first */
	uint64_t offset[STREAM_COUNT];
};

struct output_selection {
	const char *step; /* the name or number of the only step to read; "" for all */
	uint32_t attempt; /* 0 for the last of each step */
	bool follow;      /* wait for output that is not written yet */
	bool skip_stream[STREAM_COUNT];
	bool needs_times;              /* only a worker knows when the output was written */
	bool tail;                     /* start in the last started step, or in each task */
	uint64_t tail_bytes;           /* with `tail`: this far before its end */
	uint64_t since_us;             /* skip output before this wall-clock time */
	struct output_position resume; /* continue here, unless its attempt is 0 */
	uint64_t reader;               /* with the next: see output_hold.h */
	uint32_t hold_s;
	struct bytes silent_workers; /* ids: these are asked, but have been waited for already */
	bool waits_for_no_worker;
};

/* The last attempt of an ended step or job, if it left no result, for example because it was lost. */
struct unreported_attempt {
	uint32_t number; /* 0: none */
	struct id worker;
};

struct output_attempts {
	const struct output_selection *selection;
	const struct job_status *status;
	struct output_position at;
	uint32_t highest_attempt; /* of the job, when `at` was chosen */
	bool is_rewound;
	bool has_history;
	bool ran_in_attempt[STEPS_MAX]; /* from the job's history, for selection->attempt */
	struct unreported_attempt unreported[STEPS_MAX]; /* likewise, without that */
};

enum output_refusal {
	OUTPUT_ACCEPTED,
	OUTPUT_NO_SUCH_ATTEMPT,
	OUTPUT_NO_SUCH_STEP,
	OUTPUT_NO_SUCH_POSITION, /* to resume at */
};

/* Borrows `selection` and `status`, which the caller keeps up to date. */
enum output_refusal output_attempts_init(struct output_attempts *a,
					 const struct output_selection *selection,
					 const struct job_status *status);
/* Whether the status cannot tell the steps of the selected attempt, because it has only the last
 * attempt of each. Or whether it may lack a last attempt, which ended without a report. */
bool output_attempts_needs_history(const struct output_attempts *a);
/* Takes the response to RPC_JOB_ATTEMPTS, or no bytes if there is none. */
void output_attempts_add_history(struct output_attempts *a, struct bytes listing);
/* Move `at` to the next attempt that has started. Returns false if there is none yet. */
bool output_attempts_advance(struct output_attempts *a);
/* Advance from this step next, whatever the selection's tail says. */
void output_attempts_rewind(struct output_attempts *a, uint32_t step);
/* Whether a later status can have an attempt to advance to. */
bool output_attempts_expects_more(const struct output_attempts *a);
/* Whether the attempt at `at` is assigned to a worker and has no result yet. */
bool output_attempts_is_live(const struct output_attempts *a);
/* The worker of the last attempt of the step at `at`. */
struct id output_attempts_last_worker(const struct output_attempts *a);
/* Whether the attempt at `at`, of a job with several steps, has ended without a result. */
bool output_attempts_is_unreported(const struct output_attempts *a);
/* Whether the job has moved on from the attempt at `at`: its step will run, or has run, again. */
bool output_attempts_is_superseded(const struct output_attempts *a);
