/* Job states and the legal transitions between them. */
#ifndef SCHED_JOB_JOB_STATE_H
#define SCHED_JOB_JOB_STATE_H

#include <stdbool.h>

/* Numbers are part of the record's form: none is ever used for another state.
 *
 *   (submit) --> PENDING --job_release, when those have ended that it waits for--> SCHEDULED, QUEUED, STOPPED
 *   (submit) --> SCHEDULED --job_mark_due--> QUEUED --job_assign--> EXECUTING --job_finish_attempt--> EXECUTED -> DONE
 *                   ^                     ^ ^                  | | | |  the last step was good    job_archive, or
 *                   |  a step is tried    | +---- job_requeue -+ | | |                            by itself
 *                   +- again, later ------|--- (lost, refused) --+ | |
 *                                         |                        | +-- a step failed --> FAILED --job_archive--> DONE
 *                              job_resume | job_retry              |                         |
 *                                         +--------- STOPPED <-----+ paused before a step    | job_retry: from that step
 *                                                       ^                                    +--> QUEUED
 *   EXECUTING --job_stop--> STOPPING --at the step's end+
 *   EXECUTING --job_abort--> ABORTING --its processes are gone--> ABORTED --job_retry--> QUEUED
 *   EXECUTING --job_cancel--> CANCELLING --the same--> CANCELLED --job_archive--> DONE
 *
 *   EXECUTING --a step failed, others of its block are left--> FAILING --they have ended--> FAILED
 *
 * What runs nowhere is cancelled, and skipped to its end, at once. */
enum job_state {
	JOB_NONE,
	JOB_PENDING,
	JOB_SCHEDULED,
	JOB_QUEUED,
	JOB_EXECUTING,
	JOB_STOPPING,
	JOB_STOPPED,
	JOB_FAILING,
	JOB_FAILED,
	JOB_ABORTING,
	JOB_ABORTED,
	JOB_EXECUTED,
	JOB_DONE,
	JOB_CANCELLING,
	JOB_CANCELLED,
	JOB_STATE_COUNT,
};

const char *job_state_name(enum job_state state);
bool job_can_transition(enum job_state from, enum job_state to);
/* No attempt is under way and none will begin by itself. */
bool job_state_is_ended(enum job_state state);
/* An attempt may be under way on job->worker. */
bool job_state_is_assigned(enum job_state state);

#endif
