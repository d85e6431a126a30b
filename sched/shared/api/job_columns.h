/* The columns of the job listings (core/proto/column.h). sched/director/rpc/job_rows.c has their
 * getters. */
#pragma once

#include "core/proto/column.h"

/* The failed elements that an array's row lists: twice what the history retains by default. It keeps
 * the row within a frame while pruning lags behind. */
#define FAILED_INDEXES_MAX (2u * HISTORY_MAX)

/* The API's part of a job that also describes it to a waiting client. */
#define JOB_OUTCOME 1u

/* RPC_JOBS, and RPC_JOB as the detail.
 *
 * The key `user` has two meanings, both released: in the CLI's JSON it is the account that the job
 * runs as (JOB_COLUMN_RUN_AS), and in the API it is the owner (JOB_COLUMN_OWNER). */
#define JOB_COLUMNS(X)                                                                             \
	X(JOB_COLUMN_ID, TEXT, "ID", IN_BOTH(IN_TABLE),                                            \
	  API("id", "The job's id", .required = true, .parts = JOB_OUTCOME))                       \
	X(JOB_COLUMN_STATE, TEXT, "STATUS", IN_BOTH(IN_JSON),                                      \
	  API("state", "Its state", .required = true, .choices = states, .parts = JOB_OUTCOME))    \
	X(JOB_COLUMN_SUCCEEDED, BOOL, "SUCCEEDED", IN_BOTH(IN_JSON),                               \
	  API("succeeded", "Null until it has ended", .parts = JOB_OUTCOME))                       \
	X(JOB_COLUMN_EXIT_CODE, NUMBER, "CODE", IN_BOTH(IN_TABLE),                                 \
	  API("exit_code", "Null until its command has ended", .parts = JOB_OUTCOME))              \
	X(JOB_COLUMN_REASON, TEXT, "REASON", IN_WIDE | IN_DETAIL(IN_TABLE),                        \
	  API("reason", "Why it waits, or how it ended", .parts = JOB_OUTCOME))                    \
	X(JOB_COLUMN_WORKER, TEXT, "WORKER", IN_BOTH(IN_TABLE),                                    \
	  API("worker", "The name of its worker", .parts = JOB_OUTCOME))                           \
	X(JOB_COLUMN_UNREACHABLE, BOOL, "UNKNOWN", IN_WIDE | IN_DETAIL(IN_TABLE),                  \
	  API("unreachable", "Its worker cannot be reached", .required = true,                     \
	      .parts = JOB_OUTCOME))                                                               \
	X(JOB_COLUMN_ATTEMPT, NUMBER, "ATTEMPT", IN_BOTH(IN_TABLE),                                \
	  API("attempt", "0 before the first; counts across steps", .required = true,              \
	      .parts = JOB_OUTCOME))                                                               \
	X(JOB_COLUMN_STEP, NUMBER, "STEP NUMBER", IN_BOTH(IN_JSON),                                \
	  API("step", "The current step, from 1", .required = true, .parts = JOB_OUTCOME))         \
	X(JOB_COLUMN_STEP_COUNT, NUMBER, "STEP COUNT", IN_BOTH(IN_JSON),                           \
	  API("step_count", "The number of steps", .required = true, .parts = JOB_OUTCOME))        \
	X(JOB_COLUMN_NAME, TEXT, "JOB NAME", IN_BOTH(IN_JSON), API("name", "Null if it has none")) \
	X(JOB_COLUMN_COMMAND, TEXTS, "ARGV", IN_BOTH(IN_JSON),                                     \
	  API("command", "Of the current step; shortened above 64 KiB"))                           \
	X(JOB_COLUMN_OWNER, TEXT, "OWNER", IN_WIDE | IN_DETAIL(IN_TABLE),                          \
	  API("user", "The owner; null for a local user"))                                         \
	X(JOB_COLUMN_UID, NUMBER, "UID", IN_WIDE | IN_DETAIL(IN_TABLE),                            \
	  API("uid", "Identifies a local user"))                                                   \
	X(JOB_COLUMN_ACCOUNT, TEXT, "ACCOUNT", IN_WIDE | IN_DETAIL(IN_TABLE),                      \
	  API("account", "The owner's Unix account; null for root, or if it has none"))            \
	X(JOB_COLUMN_WORKER_ID, TEXT, "WORKER ID", IN_BOTH(IN_JSON),                               \
	  API("worker_id", "The node id of its worker"))                                           \
	X(JOB_COLUMN_PRIORITY, NUMBER, "PRIORITY", IN_WIDE | IN_DETAIL(IN_TABLE),                  \
	  API("priority", "Higher runs first", .required = true))                                  \
	X(JOB_COLUMN_SUBMITTED, TIME, "SUBMITTED", IN_WIDE | IN_DETAIL(IN_TABLE),                  \
	  API("submitted_at", "When it was accepted", .required = true))                           \
	X(JOB_COLUMN_STARTED, TIME, "BEGAN", IN_JSON | IN_DETAIL(IN_TABLE),                        \
	  API("started_at", "When it started"))                                                    \
	X(JOB_COLUMN_ENDED, TIME, "ENDED", IN_JSON | IN_DETAIL(IN_TABLE),                          \
	  API("ended_at", "When it ended"))                                                        \
	X(JOB_COLUMN_ARRAY, SUMMARY, "ARRAY", IN_WIDE | IN_DETAIL(IN_TABLE),                       \
	  API("array", "Null unless it is an array", .schema = &array_schema))                     \
	X(JOB_COLUMN_ARRAY_ID, TEXT, "ARRAY ID", IN_BOTH(IN_JSON),                                 \
	  API("array_id", "The array that it is an element of"))                                   \
	X(JOB_COLUMN_ARRAY_INDEX, NUMBER, "ARRAY INDEX", IN_BOTH(IN_JSON),                         \
	  API("array_index", "Its index there"))                                                   \
	X(JOB_COLUMN_ARRAY_FIRST, NUMBER, "ARRAY FIRST", IN_BOTH(IN_JSON),                         \
	  API("first", "The first index", .required = true, .parent = "array"))                    \
	X(JOB_COLUMN_ARRAY_LAST, NUMBER, "ARRAY LAST", IN_BOTH(IN_JSON),                           \
	  API("last", "The last index", .required = true, .parent = "array"))                      \
	X(JOB_COLUMN_ARRAY_STEP, NUMBER, "ARRAY STEP", IN_BOTH(IN_JSON),                           \
	  API("step", "The increment", .required = true, .parent = "array"))                       \
	X(JOB_COLUMN_MAX_PARALLEL, NUMBER, "ARRAY MAX PARALLEL", IN_BOTH(IN_JSON),                 \
	  API("max_parallel", "Limit on active elements", .parent = "array"))                      \
	X(JOB_COLUMN_ARRAY_TOTAL, NUMBER, "ARRAY TOTAL", IN_BOTH(IN_JSON),                         \
	  API("total", "All elements", .required = true, .parent = "array"))                       \
	X(JOB_COLUMN_ARRAY_WAITING, NUMBER, "ARRAY WAITING", IN_BOTH(IN_JSON),                     \
	  API("waiting", "Not yet started", .required = true, .parent = "array"))                  \
	X(JOB_COLUMN_ARRAY_RUNNING, NUMBER, "ARRAY RUNNING", IN_BOTH(IN_JSON),                     \
	  API("running", "Running", .required = true, .parent = "array"))                          \
	X(JOB_COLUMN_ARRAY_SUCCEEDED, NUMBER, "ARRAY SUCCEEDED", IN_BOTH(IN_JSON),                 \
	  API("succeeded", "Succeeded", .required = true, .parent = "array"))                      \
	X(JOB_COLUMN_ARRAY_FAILED, NUMBER, "ARRAY FAILED", IN_BOTH(IN_JSON),                       \
	  API("failed", "Failed", .required = true, .parent = "array"))                            \
	X(JOB_COLUMN_LINE, TEXT, "LINE", IN_JSON | IN_DETAIL(IN_TABLE),                            \
	  API("line", "Its line, if that array has `each_line`"))                                  \
	X(JOB_COLUMN_VALUES, MAP, "COLUMN VALUES", IN_BOTH(IN_JSON),                               \
	  API("values", "Its row, if that array has `each_row` or `each`"))                        \
	X(JOB_COLUMN_COLUMNS, TEXTS, "COLUMNS", IN_DETAIL(IN_JSON),                                \
	  API("columns", "The names of those values, in order; also for the array"))               \
	X(JOB_COLUMN_KIND, TEXT, "KIND", IN_WIDE | IN_DETAIL(IN_TABLE),                            \
	  API("kind", "Null if it has none"))                                                      \
	X(JOB_COLUMN_END_CAUSE, TEXT, "END CAUSE", IN_BOTH(IN_CLIENT),                             \
	  API("end_cause", "Null until it has ended", .choices = end_cause_names))                 \
	X(JOB_COLUMN_NUMBER, NUMBER, "NUMBER", IN_WIDE | IN_DETAIL(IN_TABLE),                      \
	  API("number", "Names the job as nNUMBER; null if it has none"))                          \
	X(JOB_COLUMN_EXPECTED_START, TIME, "EXPECTED START", IN_JSON | IN_DETAIL(IN_TABLE),        \
	  API("expected_start_at", "When a waiting job should start; null if that is unknown"))    \
	X(JOB_COLUMN_START_IS_ESTIMATE, BOOL, "START IS ESTIMATE", IN_JSON | IN_DETAIL(IN_TABLE),  \
	  API("start_is_estimate",                                                                 \
	      "False if only timeouts determine the expected start; null without one"))            \
	X(JOB_COLUMN_FAILURE, TEXT, "FAILURE", IN_WIDE | IN_DETAIL(IN_TABLE),                      \
	  API("failure", "How it ended, unless it succeeded; for display"))                        \
	X(JOB_COLUMN_SIGNAL, NUMBER, "SIGNAL", IN_DETAIL(IN_TABLE),                                \
	  API("signal", "The signal that ended it"))                                               \
	X(JOB_COLUMN_ON_LOST, TEXT, "ON LOST", IN_DETAIL(IN_TABLE),                                \
	  API("on_lost", "restart, fail or hold", .required = true))                               \
	X(JOB_COLUMN_UPLOAD_BYTES, NUMBER, "UPLOAD BYTES", IN_DETAIL(IN_TABLE),                    \
	  API("upload_bytes", "The size of its uploaded archive"))                                 \
	X(JOB_COLUMN_STDIN_BYTES, NUMBER, "STDIN BYTES", IN_DETAIL(IN_TABLE),                      \
	  API("stdin_bytes", "The size of its standard input"))                                    \
	X(JOB_COLUMN_DOWNLOAD, TEXT, "DOWNLOAD", IN_DETAIL(IN_TABLE),                              \
	  API("download", "The paths of its result files, for display"))                           \
	X(JOB_COLUMN_INPUTS, TEXT, "INPUTS", IN_DETAIL(IN_TABLE),                                  \
	  API("inputs", "The jobs whose result files it gets, for display"))                       \
	X(JOB_COLUMN_RESULTS, TEXT, "RESULTS", IN_DETAIL(IN_TABLE),                                \
	  API("results", "Where its result files are, for display; null if it has none"))          \
	X(JOB_COLUMN_RESULTS_UNTIL, TIME, "RESULTS UNTIL", IN_DETAIL(IN_TABLE),                    \
	  API("results_expire_at", "The end of their term. Null if they stay until they are "      \
				   "fetched, and once they are confirmed or deleted"))             \
	X(JOB_COLUMN_REPLICATION, TEXT, "REPLICATION", IN_DETAIL(IN_TABLE),                        \
	  API("replication", "Of its result files: pending, replicated, copied or failed; null "   \
			     "if none is needed"))                                                 \
	X(JOB_COLUMN_REPLICATION_REASON, TEXT, "REPLICATION REASON", IN_DETAIL(IN_TABLE),          \
	  API("replication_reason", "Why they are not replicated"))                                \
	X(JOB_COLUMN_CHECKPOINT, TEXT, "CHECKPOINT", IN_DETAIL(IN_TABLE),                          \
	  API("checkpoint", "The path that passes from one attempt to the next"))                  \
	X(JOB_COLUMN_CHECKPOINT_ATTEMPT, NUMBER, "CHECKPOINT ATTEMPT", IN_DETAIL(IN_TABLE),        \
	  API("checkpoint_attempt", "The attempt that saved the stored checkpoint"))               \
	X(JOB_COLUMN_CHECKPOINT_BYTES, NUMBER, "CHECKPOINT BYTES", IN_DETAIL(IN_TABLE),            \
	  API("checkpoint_bytes", "The size of the stored checkpoint"))                            \
	X(JOB_COLUMN_CHECKPOINT_REASON, TEXT, "CHECKPOINT REASON", IN_DETAIL(IN_TABLE),            \
	  API("checkpoint_reason", "Why the latest attempt left no new checkpoint"))               \
	X(JOB_COLUMN_RUN_AS, TEXT, "USER", IN_DETAIL(IN_TABLE),                                    \
	  API("run_as", "The account on the worker, if not the default"))                          \
	X(JOB_COLUMN_GROUP, TEXT, "GROUP", IN_CLIENT | IN_DETAIL(IN_JSON),                         \
	  API("group", "Its worker group"))                                                        \
	X(JOB_COLUMN_SERVICE, TEXT, "SERVICE", IN_DETAIL(IN_JSON),                                 \
	  API("service", "The service that it is a run of"))                                       \
	X(JOB_COLUMN_CONSTRAINTS, TEXTS, "CONSTRAINTS", IN_DETAIL(IN_JSON),                        \
	  API("constraints", "Conditions on the worker's labels"))                                 \
	X(JOB_COLUMN_TIMEOUT_MS, NUMBER, "TIMEOUT MS", IN_CLIENT | IN_DETAIL(IN_JSON),             \
	  API("timeout_ms", "For each attempt"))                                                   \
	X(JOB_COLUMN_ASSIGNED, TIME, "ASSIGNED", IN_DETAIL(IN_TABLE),                              \
	  API("assigned_at", "When it got its worker"))                                            \
	X(JOB_COLUMN_STDOUT_BYTES, NUMBER, "OUT BYTES", IN_DETAIL(IN_TABLE),                       \
	  API("stdout_bytes", "Known at the end", .required = true))                               \
	X(JOB_COLUMN_STDERR_BYTES, NUMBER, "ERR BYTES", IN_DETAIL(IN_TABLE),                       \
	  API("stderr_bytes", "Known at the end", .required = true))                               \
	X(JOB_COLUMN_LIMITS, SUMMARY, "LIMITS", IN_DETAIL(IN_TABLE),                               \
	  API("limits", "Its resource limits", .required = true, .schema = &limit_schema))         \
	X(JOB_COLUMN_MEMORY_LIMIT, NUMBER, "MEMORY BYTES", IN_CLIENT | IN_DETAIL(IN_JSON),         \
	  API("memory_bytes", "For all its processes", .parent = "limits"))                        \
	X(JOB_COLUMN_CPU_LIMIT, NUMBER, "CPU PERCENT", IN_DETAIL(IN_JSON),                         \
	  API("cpu_percent", "100 per core", .parent = "limits"))                                  \
	X(JOB_COLUMN_PROCESS_LIMIT, NUMBER, "PROCESSES", IN_DETAIL(IN_JSON),                       \
	  API("processes", "Processes and threads", .parent = "limits"))                           \
	X(JOB_COLUMN_ARRAY_INDEXES, TEXT, "ARRAY INDEXES", IN_DETAIL(IN_JSON),                     \
	  API("array_indexes", "All indexes of an array, such as 1-100 or 1,3,7-9"))               \
	X(JOB_COLUMN_RESOURCES, COUNTS, "RESOURCES", IN_CLIENT | IN_DETAIL(IN_JSON),               \
	  API("resources", "Units that it reserves of each named resource"))                       \
	X(JOB_COLUMN_CPU_TIME_MS, NUMBER, "CPU TIME MS", IN_DETAIL(IN_JSON),                       \
	  API("cpu_time_ms", "Used by its attempts that have ended"))                              \
	X(JOB_COLUMN_PEAK_MEMORY, NUMBER, "PEAK MEMORY BYTES", IN_DETAIL(IN_JSON),                 \
	  API("peak_memory_bytes", "The highest of those attempts"))                               \
	X(JOB_COLUMN_FAILED_INDEXES, NUMBERS, "FAILED INDEXES", IN_DETAIL(IN_JSON),                \
	  API("failed_indexes", "The failed elements of an array"))                                \
	X(JOB_COLUMN_IMAGE, TEXT, "IMAGE", IN_DETAIL(IN_TABLE),                                    \
	  API("image", "Its container image, with the digest once that is resolved"))              \
	X(JOB_COLUMN_MOUNTS, TEXTS, "MOUNTS", IN_DETAIL(IN_JSON),                                  \
	  API("mounts", "The worker's paths that appear in the image"))                            \
	X(JOB_COLUMN_ATTRIBUTES, MAP, "ATTRIBUTES", IN_DETAIL(IN_JSON),                            \
	  API("attributes", "Those that are set, for display, as a job file names them"))          \
	X(JOB_COLUMN_ACTIONS, TEXTS, "ACTIONS", IN_DETAIL(IN_JSON),                                \
	  API("actions", "What the caller can do to it now, such as cancel or retry"))             \
	X(JOB_COLUMN_ARRAY_CANCELLED, NUMBER, "ARRAY CANCELLED", IN_BOTH(IN_JSON),                 \
	  API("cancelled", "Cancelled", .parent = "array"))                                        \
	X(JOB_COLUMN_ARRAY_ERRORED, NUMBER, "ARRAY ERRORED", IN_BOTH(IN_JSON),                     \
	  API("errored", "Failed, and not cancelled", .parent = "array"))                          \
	X(JOB_COLUMN_ARRAY_REMAINING, NUMBER, "ARRAY REMAINING", IN_BOTH(IN_JSON),                 \
	  API("remaining", "Waiting, and not cancelled", .parent = "array"))                       \
	X(JOB_COLUMN_ERRORED_INDEXES, NUMBERS, "ERRORED INDEXES", IN_DETAIL(IN_JSON),              \
	  API("errored_indexes", "The failed elements that were not cancelled"))                   \
	X(JOB_COLUMN_FENCE, NUMBER, "FENCE", IN_BOTH(IN_JSON),                                     \
	  API("fence", "With always: WITAN_FENCE of its latest attempt"))                          \
	X(JOB_COLUMN_RESTARTS, NUMBER, "RESTARTS", IN_BOTH(IN_JSON),                               \
	  API("restarts", "With always: how often it has started again; otherwise null"))          \
	X(JOB_COLUMN_ARRAY_NEXT, NUMBER, "ARRAY NEXT INDEX", IN_BOTH(IN_CLIENT), NO_API)           \
	X(JOB_COLUMN_ARRAY_OUT_OF_TURN, NUMBER, "ARRAY OUT OF TURN", IN_DETAIL(IN_CLIENT), NO_API) \
	X(JOB_COLUMN_GANG_NODES, NUMBER, "GANG NODES", IN_BOTH(IN_CLIENT), NO_API)                 \
	X(JOB_COLUMN_TASK_CPU, NUMBER, "TASK CPU PERCENT", IN_BOTH(IN_CLIENT), NO_API)             \
	X(JOB_COLUMN_PAUSED, BOOL, "SCHEDULING PAUSED", IN_BOTH(IN_CLIENT), NO_API)                \
	X(JOB_COLUMN_WAIT_CAUSE, TEXT, "WAIT CAUSE", IN_BOTH(IN_CLIENT), NO_API)                   \
	X(JOB_COLUMN_RAN_UNTIL, TIME, "RAN UNTIL", IN_BOTH(IN_CLIENT), NO_API)                     \
	X(JOB_COLUMN_ARRAY_NUMBER, NUMBER, "ARRAY NUMBER", IN_CLIENT, NO_API)                      \
	X(JOB_COLUMN_UNEVEN_INDEXES, TEXT, "UNEVEN INDEXES", IN_CLIENT, NO_API)                    \
	X(JOB_COLUMN_REST_CANCELLED, BOOL, "REST CANCELLED", IN_CLIENT, NO_API)                    \
	X(JOB_COLUMN_STEP_WORKERS, TEXTS, "STEP WORKERS", IN_CLIENT, NO_API)                       \
	X(JOB_COLUMN_NAME_TEXT, TEXT, "NAME", IN_BOTH(IN_TABLE), NO_API)                           \
	X(JOB_COLUMN_STATE_TEXT, TEXT, "STATE", IN_BOTH(IN_TABLE), NO_API)                         \
	X(JOB_COLUMN_AGE, DURATION, "AGE", IN_TABLE, NO_API)                                       \
	X(JOB_COLUMN_STEP_TEXT, TEXT, "STEP", IN_WIDE, NO_API)                                     \
	X(JOB_COLUMN_COMMAND_TEXT, TEXT, "COMMAND", IN_DETAIL(IN_TABLE), NO_API)                   \
	X(JOB_COLUMN_TIMEOUT, DURATION, "TIMEOUT", IN_DETAIL(IN_TABLE), NO_API)                    \
	X(JOB_COLUMN_FAILED_TEXT, TEXT, "FAILED ELEMENTS", IN_DETAIL(IN_TABLE), NO_API)            \
	X(JOB_COLUMN_VALUES_TEXT, TEXT, "VALUES", IN_WIDE | IN_DETAIL(IN_TABLE), NO_API)           \
	X(JOB_COLUMN_CPU_TIME_TEXT, TEXT, "CPU TIME", IN_DETAIL(IN_TABLE), NO_API)                 \
	X(JOB_COLUMN_PEAK_MEMORY_TEXT, TEXT, "PEAK MEMORY", IN_DETAIL(IN_TABLE), NO_API)

/* RPC_JOB_STEPS. */
#define STEP_COLUMNS(X)                                                                            \
	X(STEP_COLUMN_NUMBER, NUMBER, "STEP", IN_TABLE,                                            \
	  API("step", "Its number, from 1", .required = true))                                     \
	X(STEP_COLUMN_NAME, TEXT, "NAME", IN_TABLE, API("name", "Null if it has none"))            \
	X(STEP_COLUMN_STATE, TEXT, "STATE", IN_TABLE,                                              \
	  API("state", "pending, good, failed, skipped, or a job state while it is current",       \
	      .required = true))                                                                   \
	X(STEP_COLUMN_COMMAND, TEXTS, "ARGV", IN_JSON,                                             \
	  API("command", "The program and its arguments"))                                         \
	X(STEP_COLUMN_WORKER, TEXT, "WORKER", IN_TABLE, API("worker", "Where it last ran"))        \
	X(STEP_COLUMN_WORKER_ID, TEXT, "WORKER ID", IN_JSON, NO_API)                               \
	X(STEP_COLUMN_ATTEMPT, NUMBER, "ATTEMPT", IN_TABLE,                                        \
	  API("attempt", "Its last attempt; 0 before the first", .required = true))                \
	X(STEP_COLUMN_EXIT_CODE, NUMBER, "CODE", IN_TABLE,                                         \
	  API("exit_code", "Null until it has ended"))                                             \
	X(STEP_COLUMN_DURATION, DURATION, "TOOK", IN_TABLE, NO_API)                                \
	X(STEP_COLUMN_COMMAND_TEXT, TEXT, "COMMAND", IN_TABLE, NO_API)                             \
	X(STEP_COLUMN_STARTED, TIME, "BEGAN", IN_WIDE, API("started_at", "When it started"))       \
	X(STEP_COLUMN_ENDED, TIME, "ENDED", IN_WIDE, API("ended_at", "When it ended"))             \
	X(STEP_COLUMN_STDOUT_BYTES, NUMBER, "OUT BYTES", IN_WIDE,                                  \
	  API("stdout_bytes", "Known at the end", .required = true))                               \
	X(STEP_COLUMN_STDERR_BYTES, NUMBER, "ERR BYTES", IN_WIDE,                                  \
	  API("stderr_bytes", "Known at the end", .required = true))                               \
	X(STEP_COLUMN_OPTIONS, TEXT, "OPTIONS", IN_WIDE,                                           \
	  API("options", "Its own attributes, for display"))                                       \
	X(STEP_COLUMN_SKIPPABLE, BOOL, "SKIPPABLE", IN_JSON,                                       \
	  API("skippable", "The caller can skip it now"))

enum job_column { JOB_COLUMNS(COLUMN_ENUM) };
enum step_column { STEP_COLUMNS(COLUMN_ENUM) };

extern const struct column job_columns[], step_columns[];
extern const struct column_view job_list_view, job_detail_view, step_list_view;
extern const struct column_view job_list_with_arrays_view; /* ARRAY is in the default table */
extern const struct column_view job_list_with_values_view; /* VALUES is */
/* For `expands_arrays`. Only this one fills UNEVEN INDEXES and STEP WORKERS, which can be long. */
extern const struct column_view job_list_expanded_view;

/* UPGRADE_FROM(0.6.0): remove this. Its director ignores job_list_request from `expands_arrays` on,
 * and has no such column. */
#define JOB_COLUMN_OF_SELECTIONS JOB_COLUMN_ARRAY_NUMBER
