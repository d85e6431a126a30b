/* The job listings, and the released order of their columns. */
#include "sched/shared/api/job_columns.h"

const struct column job_columns[] = {JOB_COLUMNS(COLUMN_ENTRY)};
const struct column step_columns[] = {STEP_COLUMNS(COLUMN_ENTRY)};

#define SHARED_JSON_ORDER                                                                          \
	JOB_COLUMN_NAME, JOB_COLUMN_COMMAND, JOB_COLUMN_STATE, JOB_COLUMN_WORKER_ID,               \
		JOB_COLUMN_STEP, JOB_COLUMN_STEP_COUNT, JOB_COLUMN_SUCCEEDED, JOB_COLUMN_ARRAY_ID, \
		JOB_COLUMN_ARRAY_INDEX, JOB_COLUMN_ARRAY_FIRST, JOB_COLUMN_ARRAY_LAST,             \
		JOB_COLUMN_ARRAY_STEP, JOB_COLUMN_MAX_PARALLEL, JOB_COLUMN_ARRAY_TOTAL,            \
		JOB_COLUMN_ARRAY_WAITING, JOB_COLUMN_ARRAY_RUNNING, JOB_COLUMN_ARRAY_SUCCEEDED,    \
		JOB_COLUMN_ARRAY_FAILED

#define LIST_VIEW                                                                                  \
	VIEW_OF(job_columns),                                                                      \
		.json_needs_query = true,                                                          \
		VIEW_ORDER(JOB_COLUMN_ID, JOB_COLUMN_NAME_TEXT, JOB_COLUMN_STATE_TEXT,             \
			   JOB_COLUMN_WORKER, JOB_COLUMN_ATTEMPT, JOB_COLUMN_EXIT_CODE,            \
			   JOB_COLUMN_AGE, JOB_COLUMN_REASON, JOB_COLUMN_SUBMITTED,                \
			   JOB_COLUMN_PRIORITY, JOB_COLUMN_UID, JOB_COLUMN_UNREACHABLE,            \
			   JOB_COLUMN_STEP_TEXT, JOB_COLUMN_ARRAY, JOB_COLUMN_OWNER,               \
			   JOB_COLUMN_KIND, SHARED_JSON_ORDER, JOB_COLUMN_STARTED,                 \
			   JOB_COLUMN_ENDED, JOB_COLUMN_LINE)

const struct column_view job_list_view = {LIST_VIEW};
const struct column_view job_list_expanded_view = {LIST_VIEW};
const struct column_view job_list_with_arrays_view = {
	LIST_VIEW, .also_in_table = &job_columns[JOB_COLUMN_ARRAY]};
const struct column_view job_list_with_values_view = {
	LIST_VIEW, .also_in_table = &job_columns[JOB_COLUMN_VALUES_TEXT]};

const struct column_view job_detail_view = {
	VIEW_OF(job_columns), .is_detail = true,
	VIEW_ORDER(JOB_COLUMN_ID, JOB_COLUMN_NAME_TEXT, JOB_COLUMN_STATE_TEXT,
		   JOB_COLUMN_UNREACHABLE, JOB_COLUMN_WORKER, JOB_COLUMN_ATTEMPT,
		   JOB_COLUMN_EXIT_CODE, JOB_COLUMN_SIGNAL, JOB_COLUMN_REASON,
		   JOB_COLUMN_COMMAND_TEXT, JOB_COLUMN_PRIORITY, JOB_COLUMN_ON_LOST, JOB_COLUMN_UID,
		   JOB_COLUMN_RUN_AS, JOB_COLUMN_TIMEOUT, JOB_COLUMN_SUBMITTED, JOB_COLUMN_ASSIGNED,
		   JOB_COLUMN_STARTED, JOB_COLUMN_ENDED, JOB_COLUMN_STDOUT_BYTES,
		   JOB_COLUMN_STDERR_BYTES, JOB_COLUMN_LIMITS, JOB_COLUMN_ARRAY,
		   JOB_COLUMN_FAILED_TEXT, JOB_COLUMN_OWNER, JOB_COLUMN_KIND, JOB_COLUMN_LINE,
		   JOB_COLUMN_UPLOAD_BYTES, JOB_COLUMN_STDIN_BYTES, JOB_COLUMN_DOWNLOAD,
		   JOB_COLUMN_CPU_TIME_TEXT, JOB_COLUMN_PEAK_MEMORY_TEXT, SHARED_JSON_ORDER,
		   JOB_COLUMN_GROUP, JOB_COLUMN_SERVICE, JOB_COLUMN_CONSTRAINTS,
		   JOB_COLUMN_TIMEOUT_MS, JOB_COLUMN_MEMORY_LIMIT, JOB_COLUMN_CPU_LIMIT,
		   JOB_COLUMN_PROCESS_LIMIT, JOB_COLUMN_FAILED_INDEXES, JOB_COLUMN_ARRAY_INDEXES,
		   JOB_COLUMN_RESOURCES, JOB_COLUMN_CPU_TIME_MS, JOB_COLUMN_PEAK_MEMORY)};

const struct column_view step_list_view = {VIEW_OF(step_columns)};
