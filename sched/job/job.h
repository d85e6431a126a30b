/* A job as the cluster's state holds it, its life, and the acts that change it. Acts compute; whoever calls them commits
 * the record that comes out.
 *
 * A flag stands beside the state and never in the record: `unknown`, the job's worker can not be reached. So the way
 * back is not lost.
 *
 * Invariants:
 *  1. A state changes by job_transition only, along the table in job.c.
 *  2. `number` rises by one whenever something begins again, never between two steps, and never falls. It is counted over the
 *     whole job: steps that run beside each other have one each.
 *  3. `worker` is set exactly while an attempt may be under way (job_state_is_assigned) and stays with the result after it.
 *  4. A job that is `queued` after it was once assigned says in `why` what became of its last attempt.
 *  5. A step is begun only after each before it ended well or was skipped; but for those of its own block (sched/job/parallel_steps.h). */
#ifndef SCHED_JOB_H
#define SCHED_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/job/array.h"
#include "sched/job/job_state.h"
#include "sched/job/spec.h"
#include "sched/job/step_results.h"
#include "sched/proto/worker_protocol.h"

#define JOB_REASON_MAX 128u

struct job {
	struct id id;
	enum job_state state;
	uint32_t step;
	uint32_t attempt;      /* of the last assignment; 0: never assigned */
	struct id worker;      /* of the last attempt */
	uint64_t worker_boot;  /* the agent's boot that the assignment was for */
	uint32_t rejections;   /* attempts that workers refused */
	uint32_t uid;          /* who submitted */
	uint64_t submitted_us; /* wall-clock stamps of the batches; 0: not yet */
	uint64_t assigned_us;
	uint64_t ended_us;
	struct job_spec spec;
	/* the last attempt's result */
	int32_t exit_code;
	int32_t signal;
	uint64_t started_us; /* by the worker's wall clock */
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	char reason
		[JOB_REASON_MAX]; /* a sentence: why it waits, failed or was cancelled; may be "" */
	/* of its steps */
	uint32_t failed_tries; /* of the current step that failed */
	struct id
		workdir_worker; /* the worker on which its steps share a directory; none: nowhere now */
	uint32_t
		workdir_attempt; /* the attempt that began there, and that the directory is named by */
	uint64_t due_us;         /* scheduled: not before, by the wall clock */
	struct bytes step_results; /* what became of each (sched/job/step_results.h) */
	/* of steps that run beside each other (sched/job/parallel_steps.h) */
	struct bytes parallel_steps; /* where each stands; none: no block is under way */
	bool restart_pending; /* packed with them: its directory is lost, when no step runs any more it begins again */
	bool is_step_view;          /* this is how one of them sees the job; never in a record */
	uint32_t last_attempt;      /* then: the number that was given last in all of the job */
	bool archived_unsuccessful; /* done: a person archived it, and it had not gone well */
	struct array_progress progress; /* of an array */
	struct id array_id;             /* whose element it is; none: nobody's */
	uint32_t array_index;           /* which of them */
};

/* It stands for many, which run in its place: sched/job/array.h. */
bool job_is_array(const struct job *job);
bool job_is_element(const struct job *job);
/* It has ended, with success. */
bool job_succeeded(const struct job *job);
struct attempt job_attempt(const struct job *job);

/* The move must be legal. */
void job_transition(struct job *job, enum job_state to);

/* `room`, where an act takes it: what became of the steps is written there anew, for as long as the job is looked at. */

/* What a new one waits for: other jobs, its time, a person, or a worker. */
void job_submit(struct job *job);
/* All that it waited for have ended. */
void job_release(struct job *job);
/* Its time has come. */
void job_mark_due(struct job *job);
/* The next attempt, on `worker`. The job must be queued. */
void job_assign(struct job *job, struct id worker, uint64_t worker_boot, uint64_t stamp_us);
/* The attempt never began: the job waits for another. */
void job_requeue(struct job *job, const char *reason);
/* What was lost. */
enum job_loss {
	JOB_LOSS_WORKER,  /* the worker: with it goes the directory that steps share */
	JOB_LOSS_ATTEMPT, /* only that: its worker is there, and so is the directory */
};
/* The attempt surely ended and nobody has its result, or the worker is lost where its steps share a directory: `on_lost`
 * decides, and a job of several steps begins again with the first, or with this one where its directory is. */
void job_mark_lost(struct job *job, enum job_loss loss, const char *reason, uint64_t stamp_us,
		   struct buffer *scratch);
/* Steps ended well in a directory that was lost since: what goes on must begin anew. */
bool job_workdir_is_lost(const struct job *job);
/* The worker's result of the current attempt. Bytes are borrowed from the report. True: the same worker is to begin
 * job_attempt() now. A job that is scheduled after it waits job_retry_backoff_us(): the caller sets `due_us`. */
bool job_finish_attempt(struct job *job, const struct attempt_report *report, uint64_t stamp_us,
			struct buffer *scratch);
/* An array whose elements have all ended well. */
void job_complete_array(struct job *job, const char *reason, uint64_t stamp_us);
/* Failed without a result: exit code 125. */
void job_fail(struct job *job, const char *reason, uint64_t stamp_us);
/* Cancelled where it waits; `cancelling` where it runs. */
void job_cancel(struct job *job, const char *reason, uint64_t stamp_us);
/* `cancelling` and the attempt surely ended without a report. */
void job_force_cancel(struct job *job, const char *reason, uint64_t stamp_us);

/* --- a person's acts --- */

enum job_action {
	JOB_ACTION_CANCEL,
	JOB_ACTION_STOP,
	JOB_ACTION_ABORT,
	JOB_ACTION_RESUME,
	JOB_ACTION_RETRY,
	JOB_ACTION_SKIP,
	JOB_ACTION_ARCHIVE,
	JOB_ACTION_COUNT,
};

const char *job_action_name(enum job_action action);
/* What is wrong with this act in that state, as a sentence; "": nothing, it is so already; NULL: it may be done. */
const char *job_action_check(enum job_action action, enum job_state state);

/* Each only where job_action_check says NULL. */
void job_stop(struct job *job);
void job_abort(struct job *job);
void job_resume(struct job *job);
void job_retry(struct job *job);
void job_archive(struct job *job);
/* NULL when it is done; else a sentence: this step runs, or ended well. */
const char *job_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct buffer *scratch);

/* Its steps share a directory of their own. */
bool job_has_shared_workdir(const struct job *job);
/* This step asks for a worker of its own: it runs wherever its `on` holds, in a directory of its own, and the job then
 * returns to where its steps share one. */
bool job_step_has_own_placement(const struct job *job, uint32_t step);
/* What a step asks of its worker: the group, and the labels as a packed array. */
const char *job_step_group(const struct job *job, uint32_t step);
struct bytes job_step_constraints(const struct job *job, uint32_t step);
/* How long it rests before the next try of a step, after `tries` that failed. */
uint64_t job_retry_backoff_us(const struct job *job);
/* Something ran where they do: the directory is there. */
bool job_workdir_exists(const struct job *job);

/* For blocks. */
/* The steps before `behind` ended well or were skipped: the next one, or that was all. True: its worker begins that now. */
bool job_advance(struct job *job, uint32_t from_step, const char *reason, uint64_t stamp_us);
/* They were skipped while nothing ran: what waited, or had failed, does so at the next one. */
void job_advance_idle(struct job *job, uint32_t from_step, uint64_t stamp_us);
/* Why a step can not be skipped; "": it is already; NULL: it can. */
const char *job_skip_check(enum step_state state, bool running);
/* Back to the first step, wherever that will be. */
void job_reset_steps(struct job *job, struct buffer *scratch);
/* The first from this one on that is not skipped; how many there are, when there is none. */
uint32_t job_next_step(const struct job *job, uint32_t from_step);
/* A step's name, or its number. Into `out`, returned. */
#define STEP_LABEL_MAX (NAME_MAX_LEN + 8u)
const char *job_step_label(const struct job *job, uint32_t step, char out[STEP_LABEL_MAX]);

#endif
