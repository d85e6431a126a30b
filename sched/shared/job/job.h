/* A job and its state transitions. The functions only change the struct; the caller commits the
 * resulting record. See sched/shared/job/job_state.h for the state diagram.
 *
 * "Unknown" (the worker is unreachable) is a flag that the director derives. It is never stored, so
 * the job keeps its state for when the worker returns.
 *
 * Invariants:
 *  1. After the initial state, `state` changes only through job_transition.
 *  2. `attempt` increases with every assignment and retry, but not when a worker continues with
 *     the next step. Each parallel step gets its own number. A number that a worker has seen is
 *     never used again.
 *  3. `worker` is set while the job is assigned, and is kept with the final result.
 *  4. A job that is queued again explains in `reason` what happened to its last attempt.
 *  5. A step starts only after all earlier steps outside its own parallel block have succeeded or
 *     were skipped. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/job/always.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/checkpoint.h"
#include "sched/shared/job/job_state.h"
#include "sched/shared/job/records/step_results.h"
#include "sched/shared/job/records/unpacked_files.h"
#include "sched/shared/job/shortages.h"
#include "sched/shared/job/spec/submit_request.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define JOB_FREE_TRIALS_MAX 10u
#define JOB_REASON_MAX      128u

/* Attempts that ended without a result because their worker or keeper failed. They are counted for
 * the whole job, because a loss can send it back to its first step. */
struct job_losses {
	uint32_t count;
	/* The job's latest attempt when `count` last grew. Parallel steps up to that number ran at
	 * the time, and count as the same loss. */
	uint32_t last_attempt;
	bool limit_reached; /* on_lost = restart no longer applies */
};

#define RESULTS_NO_TERM UINT64_MAX

/* See sched/director/control/results/result_retention.h. */
struct job_results {
	uint32_t keep_s; /* the longest output_keep_s of its workers; 0 if they did not say */
	uint64_t bytes;  /* of its largest archive */
	/* The job's `ended_us` when its owner confirmed or deleted them, or 0. An array's also
	 * cover the elements that had ended by then, and so outlast a retry. */
	uint64_t confirmed_us, deleted_us;
	/* The array's elements that have left the history, and are confirmed or deleted. */
	uint32_t released_count;
	struct unpacked_files unpacked;
	/* The end of their term in running time (result_terms.h), or RESULTS_NO_TERM. It is 0 if the
	 * job has not ended or ended below SCHEMA_TERMS, and for an element that was not read. */
	uint64_t until_us;
	bool was_read; /* the term is that of a read */
	/* See sched/director/control/results/unread_output.h. All but the first are an array's. */
	uint64_t output_bytes;       /* of an element's output that its worker was told to keep */
	uint64_t output_released_us; /* that of elements which had ended by then is cache */
	uint64_t output_until_us;    /* the end of its term in running time; 0 before it begins */
	bool is_output_unwanted;     /* that of further elements is cache too, until a retry */
	/* The last attempt whose worker has cached its directory, or 0 if none is to stay. */
	uint32_t directory_attempt;
};

/* Of the attempts whose files outlast them; see output_verdict.h. */
struct job_writes {
	bool is_measured;
	struct pattern_set unwritten;
};

struct job {
	struct id id;
	enum job_state state;
	uint32_t step;
	uint32_t attempt;      /* latest attempt number; 0 if never assigned */
	struct id worker;      /* worker of the latest attempt */
	uint64_t worker_boot;  /* boot of the agent that received the assignment */
	uint32_t rejections;   /* assignments that workers rejected */
	uint32_t uid;          /* submitter */
	uint64_t submitted_us; /* wall-clock batch stamps; 0 until the event happens */
	uint64_t assigned_us;
	uint64_t ended_us;
	uint64_t real_end_us; /* 0 unless the director heard of the end late; see job_ended_us() */
	struct job_spec spec;
	char owner[NAME_MAX_LEN + 1];   /* a user or token; empty for a local user */
	char account[NAME_MAX_LEN + 1]; /* see sched/shared/auth/owner.h */

	struct device_masks devices; /* of the latest attempt */
	uint32_t port_shift;         /* how many taken ports the latest attempt has skipped */
	bool fits_workers; /* its running attempts were not oversize when they were assigned */
	struct resource_usage usage; /* CPU time of all reported attempts, and their highest peak */
	struct job_losses losses;    /* since submission or the last `job retry` */
	struct job_shortages shortages; /* likewise */

	struct bytes history; /* see sched/shared/job/records/attempt_history.h */
	uint64_t ready_us;    /* when it could first start, if that was not at its submission */
	bool requeue;         /* JOB_ABORTING: queue it again once the attempt has ended */
	bool preempted;       /* the director has aborted the latest attempt to make room */
	bool start_announced; /* it has had a start event, and no end or requeue since */
	/* A drain has moved its results: the schedulers keep them until this wall-clock time. */
	uint64_t results_kept_until_us;
	struct job_results results;
	struct job_checkpoint checkpoint;
	struct job_writes writes;
	struct job_always always;
	struct job_lineage origin;
	bool had_secrets; /* its record has dropped them; see job_numbers_knows_secrets() */

	/* Result of the latest attempt. */
	int32_t exit_code;
	int32_t signal;
	uint64_t started_us; /* by the worker's wall clock */
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	/* Why the job is waiting, failed or was cancelled. The text is for display, and may be empty.
	 * job_set_reason() and job_explain() set both. */
	enum end_reason end_reason;
	char reason[JOB_REASON_MAX];

	/* Step progress. */
	uint32_t failed_tries; /* failures of the current step */
	/* The worker with the directory that the steps share, or id_none. */
	struct id workdir_worker;
	/* The attempt that created that directory; part of its name. */
	uint32_t workdir_attempt;
	uint64_t due_us;           /* wall-clock start time of a scheduled job */
	struct bytes step_results; /* see sched/shared/job/records/step_results.h */

	/* Parallel steps; see sched/shared/job/parallel_steps.h. */
	struct bytes parallel_steps; /* empty unless a block is in progress */
	/* The workdir is lost: restart the job once no step is assigned. Encoded as part of
	 * parallel_steps. */
	bool restart_pending;
	bool is_step_view; /* set by parallel_view_step; never stored */
	bool was_drained;  /* not stored: job_mark_drained() has just ended its attempt */
	bool was_given_back; /* not stored: just refused for a fault of the worker, or during a stop */
	bool failed_trial; /* not stored: the attempt that has just failed tried a paused worker */
	bool ran_alone; /* not stored: no other job ran beside the attempt that a shortage has stopped */
	bool tracks_results; /* not stored: the next step result is to say what was saved */
	bool ended_first;    /* not stored: this task's command ended before the job was stopped */
	struct output_gaps gaps; /* not stored: of the attempt that has just ended */
	uint32_t last_attempt;   /* in a step view: the whole job's latest attempt */

	bool archived_unsuccessful;     /* JOB_DONE, but did not succeed */
	enum job_state archived_state;  /* its state before that; see job_final_state() */
	struct array_progress progress; /* arrays only */
	struct id array_id;             /* parent of an array element, otherwise id_none */
	uint32_t array_index;
	/* Of an element; see sched/director/control/arrays/elements.h. */
	bool awaits_turn; /* it is pending or stopped, and only its array can start it */
	bool has_own_priority, has_own_timeout; /* that value no longer follows its array's */
};

/* An array never runs itself; its elements do. See sched/shared/job/arrays/array.h. */
bool job_is_array(const struct job *job);
bool job_is_element(const struct job *job);
bool job_succeeded(const struct job *job);
/* Whether it has dependencies that are not met or inputs that are not ready, or awaits its turn. */
bool job_must_wait(const struct job *job);
struct attempt job_attempt(const struct job *job);
/* When the last attempt that has ended began, also if it was lost and so left no result. */
uint64_t job_started_us(const struct job *job);
/* The end that users see. `ended_us` is when it was recorded, which orders jobs and their results. */
uint64_t job_ended_us(const struct job *job);
/* For a job that has ended a second or more after its last attempt: that attempt's end. Otherwise 0. */
uint64_t job_ran_until_us(const struct job *job);

/* The state, except that a job that was archived without success has the one in which it ended. */
enum job_state job_final_state(const struct job *job);

void job_set_reason(struct job *job, enum end_reason reason, const char *text);
/* Set a text that decides nothing. */
__attribute__((format(printf, 2, 3))) void job_explain(struct job *job, const char *format, ...);
/* Set the reason of `from`, which may be a view of the job, or its array. */
void job_copy_reason(struct job *job, const struct job *from);

/* The transition must be legal. */
void job_transition(struct job *job, enum job_state to);

/* Functions with a `scratch` buffer may re-encode the step results into it. The job then borrows
 * from that buffer. `stamp_us` is the stamp of the batch that will commit the change. */

/* Set the state of a new job: pending, scheduled, stopped (pause_before) or queued. */
void job_submit(struct job *job);
/* Release a pending job whose dependencies are all met. */
void job_release(struct job *job);
/* Queue a scheduled job. */
void job_mark_due(struct job *job);
/* Make the next attempt number greater than `number`. Call directly before job_assign(). */
void job_skip_attempts(struct job *job, uint32_t number);
/* Start a new attempt on `worker`. The job must be queued. */
void job_assign(struct job *job, struct id worker, uint64_t worker_boot, uint64_t stamp_us);
/* Undo an assignment whose attempt never started. */
void job_requeue(struct job *job, const char *reason);
/* For a job with `always`, whose attempt has ended after `ran_us`. If it becomes scheduled, the caller
 * must set `due_us` from job_start_delay_us(). */
void job_start_again(struct job *job, uint64_t ran_us, const char *reason);
/* Undo job_assign(), including its attempt number. No worker may have been told of the attempt. */
void job_withdraw(struct job *job);
enum job_loss {
	JOB_LOSS_WORKER,  /* the worker is lost, and any shared workdir on it */
	JOB_LOSS_ATTEMPT, /* the worker and the workdir remain */
};

/* Count the loss of the current attempt against `limit` (0: none). Call before job_mark_lost(). */
void job_count_loss(struct job *job, uint32_t limit);
bool job_restarts_when_lost(const struct job *job);
/* Whether the shortage that has just been counted lets the job start again. */
bool job_restarts_after_shortage(const struct job *job);
/* Apply `on_lost` after an attempt has certainly ended without a result, or the worker with the
 * shared workdir was lost. A restart begins at the current step if the workdir remains, otherwise
 * at the first. */
void job_mark_lost(struct job *job, enum job_loss loss, const char *reason, uint64_t stamp_us,
		   struct buffer *scratch);
/* The same after a drain's deadline. If the job ends by that, it keeps the step's output and files. */
void job_mark_drained(struct job *job, const struct attempt_report *report, const char *reason,
		      uint64_t stamp_us, struct buffer *scratch);
/* True if steps succeeded in a workdir that no longer exists, so the job must start over. */
bool job_workdir_is_lost(const struct job *job);
/* Apply the result of the current attempt; the job borrows from `report`. Returns true if the same
 * worker should now start job_attempt(). If the job becomes scheduled, the caller must set `due_us`
 * from job_start_delay_us(). */
bool job_finish_attempt(struct job *job, const struct attempt_report *report, uint64_t stamp_us,
			struct buffer *scratch);
/* The same for the view of a gang's task, except that the caller stores the step's result. */
struct step_result job_finish_task(struct job *view, const struct attempt_report *report,
				   uint64_t stamp_us);
/* End an array whose elements have all succeeded. */
void job_complete_array(struct job *job, uint64_t stamp_us);
/* Fail a job that has no result, with exit code 125. */
void job_fail(struct job *job, const char *reason, uint64_t stamp_us);
/* An assigned job becomes JOB_CANCELLING; any other is cancelled at once. */
void job_cancel(struct job *job, const char *reason, uint64_t stamp_us);
/* The same for a job that is not assigned, and whose reason decides something. */
void job_cancel_for(struct job *job, enum end_reason reason, const char *text, uint64_t stamp_us);
/* Finish cancelling a job whose attempt has certainly ended without a report. */
void job_force_cancel(struct job *job, const char *reason, uint64_t stamp_us);

/* --- operator actions --- */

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
/* Returns NULL if the action is allowed, "" if it would change nothing, otherwise an error
 * message. */
const char *job_action_check(enum job_action action, enum job_state state);

bool job_is_being_preempted(const struct job *job);
/* A preemption is not the user's doing, so a job takes the same actions as it did before. */
enum job_state job_state_for_actions(const struct job *job);

/* These require that job_action_check returned NULL. */
void job_stop(struct job *job);
void job_abort(struct job *job);
void job_resume(struct job *job);
void job_retry(struct job *job);
/* The attempt that `job requeue` aborted has ended. */
void job_finish_requeue(struct job *job);
void job_archive(struct job *job);
/* Returns NULL on success, or an error message if the step is running or has succeeded. */
const char *job_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct buffer *scratch);

/* True if the job has more than one step. */
bool job_has_shared_workdir(const struct job *job);
/* True for a task, or a step with its own constraints. It then runs on any matching worker, in a separate
 * directory, and later steps return to the shared workdir. */
bool job_step_has_own_placement(const struct job *job, uint32_t step);
/* The worker group and the encoded constraints that apply to a step. */
const char *job_step_group(const struct job *job, uint32_t step);
struct bytes job_step_constraints(const struct job *job, uint32_t step);
/* Call before a failed trial is counted. Gives the job its last retry back, if its owner lets it be
 * repeated and it has had fewer than JOB_FREE_TRIALS_MAX attempts that used no retry. */
void job_spare_last_retry(struct job *job);
/* Delay before the next try of the current step. Requires failed_tries > 0. */
uint64_t job_retry_backoff_us(const struct job *job);
/* Whether a scheduled job waits after a failed try or a shortage, and for how long. */
bool job_has_start_delay(const struct job *job);
uint64_t job_start_delay_us(const struct job *job);
/* Whether that delay follows a shortage, and may end once a job beside the stopped attempt has ended. */
bool job_waits_for_neighbours(const struct job *job);
/* True unless a shared workdir or affinity ties a retry of the current step to its worker. */
bool job_retry_may_move(const struct job *job);
/* Where the last recorded attempt of the current step failed, or id_none if it did not. For a
 * multi-node job, that is the worker of the first task that failed. */
struct id job_failed_worker(const struct job *job);
/* True if a step has already ended in the shared workdir. */
bool job_workdir_exists(const struct job *job);

/* --- step sequencing --- */

/* Move to the first unskipped step at or after `from_step`, or end the job if there is none.
 * Returns true if the current worker should start that step now. */
bool job_advance(struct job *job, uint32_t from_step, const char *reason, uint64_t stamp_us);
/* Like job_advance, after the current step was skipped while nothing was running. A waiting or
 * failed job stays so, at the next step. */
void job_advance_idle(struct job *job, uint32_t from_step, uint64_t stamp_us);
/* Check whether a step can be skipped. The result is as for job_action_check. */
const char *job_skip_check(enum step_state state, bool running);
/* Start over: forget the workdir and the step results. Skipped steps stay skipped. */
void job_reset_steps(struct job *job, struct buffer *scratch);
/* The first unskipped step at or after `from_step`, or the step count if there is none. */
uint32_t job_next_step(const struct job *job, uint32_t from_step);
/* A step's label is its name, or else its 1-based number. job_step_label returns `out`. */
#define STEP_LABEL_MAX (NAME_MAX_LEN + 8u)
const char *job_step_label(const struct job *job, uint32_t step, char out[STEP_LABEL_MAX]);
