/* Job states and the legal transitions between them. */
#pragma once

/* The values are stored in records and must never be reused. The main transitions:
 *
 *   submit --> PENDING --> SCHEDULED --> QUEUED --> EXECUTING --> EXECUTED --> DONE
 *           (dependencies)  (time) ^        ^         |   |      (success)  (archived)
 *                                  |        +---------+   |
 *                                  |      lost, rejected  |
 *                                  +----------------------+
 *                                    retry after backoff
 *
 *   EXECUTING --step failed--> FAILED, via FAILING while other parallel steps remain
 *   EXECUTING --pause_before--> STOPPED
 *   EXECUTING --job_stop----> STOPPING   --step ends-------> STOPPED
 *   EXECUTING --job_abort---> ABORTING   --processes exit--> ABORTED
 *   EXECUTING --job_cancel--> CANCELLING --processes exit--> CANCELLED
 *
 *   STOPPED --job_resume--> QUEUED
 *   FAILED, ABORTED --job_retry--> QUEUED, at the same step
 *   EXECUTED, FAILED, ABORTED, CANCELLED --job_archive--> DONE
 *
 * A job bypasses PENDING and SCHEDULED if it has nothing to wait for. A successful job is archived
 * automatically unless it has `keep`. An unassigned job ends at once when it is cancelled or its
 * remaining steps are skipped. */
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
/* No attempt is running, and none will start without an operator action. */
bool job_state_is_ended(enum job_state state);
/* An attempt may be running on a worker. */
bool job_state_is_assigned(enum job_state state);
