/* The columns of RPC_ACTIVITY: what ran, runs and is planned on each worker.
 *
 * The reservations come first, then the running attempts, then those that ended at or after the
 * query's since_us. An attempt that ends between two pages may appear twice. */
#pragma once

#include "core/proto/column.h"

/* In the order of the listing. */
enum activity_state { ACTIVITY_RESERVED, ACTIVITY_RUNNING, ACTIVITY_ENDED, ACTIVITY_STATE_COUNT };

/* Ends with NULL. */
extern const char *const activity_state_names[];

/* clang-format off */
#define ACTIVITY_COLUMNS(X) \
	X(ACTIVITY_COLUMN_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "A reservation is room that the plan keeps for a waiting job", \
	      .required = true, .choices = activity_state_names)) \
	X(ACTIVITY_COLUMN_JOB, TEXT, "JOB ID", IN_TABLE, \
	  API("job_id", "The job's id; an array's, in a reservation for its next element", \
	      .required = true)) \
	X(ACTIVITY_COLUMN_NAME, TEXT, "NAME", IN_TABLE, \
	  API("name", "The job's name, or else the start of its command", .required = true)) \
	X(ACTIVITY_COLUMN_INDEX, NUMBER, "INDEX", IN_TABLE, \
	  API("array_index", "Null unless the job is an array element")) \
	X(ACTIVITY_COLUMN_OWNER, TEXT, "OWNER", IN_TABLE, \
	  API("owner", "For display", .required = true)) \
	X(ACTIVITY_COLUMN_WORKER, TEXT, "WORKER", IN_TABLE, \
	  API("worker", "Its worker's name, or the id if that was removed", .required = true)) \
	X(ACTIVITY_COLUMN_WORKER_ID, TEXT, "WORKER ID", IN_JSON, \
	  API("worker_id", "The node id of its worker", .required = true)) \
	X(ACTIVITY_COLUMN_ATTEMPT, NUMBER, "ATTEMPT", IN_TABLE, \
	  API("attempt", "Its number; null for a reservation")) \
	X(ACTIVITY_COLUMN_STEP, NUMBER, "STEP", IN_TABLE, \
	  API("step", "The step or task, from 1; null for a reservation")) \
	X(ACTIVITY_COLUMN_START, TIME, "START", IN_TABLE, \
	  API("start_at", "When it started, or is planned to", .required = true)) \
	X(ACTIVITY_COLUMN_END, TIME, "END", IN_TABLE, \
	  API("end_at", "When it ended, times out or is planned to end; null if that is unknown")) \
	X(ACTIVITY_COLUMN_CAUSE, TEXT, "CAUSE", IN_TABLE, \
	  API("cause", "Why it ended; null until then", .choices = attempt_cause_names)) \
	X(ACTIVITY_COLUMN_SHARE, NUMBER, "WORKER PERCENT", IN_JSON, \
	  API("worker_percent", "The largest part that it reserves of its worker's present CPU, " \
	      "memory or a named resource; 100 if it runs alone, which its tasks share. Null if the worker was removed"))
/* clang-format on */

enum activity_column { ACTIVITY_COLUMNS(COLUMN_ENUM) };
extern const struct column activity_columns[];
extern const struct column_view activity_view;
