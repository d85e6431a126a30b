/* Director API for maintenance windows: their record, the request that changes one, and the listings.
 * sched/director/placement/window_fit.h says what a window does to jobs. */
#pragma once

#include "core/base/limits.h"
#include "core/proto/column.h"

#define WINDOWS_MAX             64u
#define WINDOW_WORKERS_MAX      4096u
#define WINDOW_WORKERS_SIZE_MAX (128u << 10) /* of their encoded names */
#define WINDOW_REASON_MAX       120u
#define WINDOW_DAYS_MAX         1000u /* for its length, and for the time until its start */
#define WINDOW_LENGTH_MAX_US    (WINDOW_DAYS_MAX * UINT64_C(86400000000))

/* Stored under `window/NAME`. The times are of the wall clock, and whole milliseconds. */
struct window_record {
	uint64_t start_us, end_us;
	struct bytes workers; /* a msgpack array of names; if it is empty, all workers */
	char reason[WINDOW_REASON_MAX + 1];
};

MUST_USE enum err window_record_encode(const struct window_record *record, struct buffer *out);
/* `workers` borrows from `value`. */
MUST_USE enum err window_record_decode(struct bytes value, struct window_record *out);

/* --- RPC_WINDOW_CHANGE --- */

/* Both enums are wire format. */
enum window_action {
	WINDOW_ACTION_ADD,
	WINDOW_ACTION_SET,
	WINDOW_ACTION_CANCEL,
	WINDOW_ACTION_COUNT,
};

/* The members of a request that are given. An existing window keeps the others, and its length. */
enum window_fields {
	WINDOW_FIELD_START = 1,
	WINDOW_FIELD_END = 2,
	WINDOW_FIELD_LENGTH = 4,
	WINDOW_FIELD_WORKERS = 8,
	WINDOW_FIELD_REASON = 16,
	WINDOW_FIELDS_ALL = 31,
};

struct window_request {
	enum window_action action;
	char name[NAME_MAX_LEN + 1];
	uint32_t fields;
	uint64_t start_us; /* 0 for now */
	uint64_t end_us, length_us;
	struct bytes workers; /* as in the record; no bytes also mean all */
	char reason[WINDOW_REASON_MAX + 1];
};

MUST_USE enum err window_request_encode(const struct window_request *request, struct buffer *out);
/* `workers` borrows from `body`. */
MUST_USE enum err window_request_decode(struct bytes body, struct window_request *out);

/* Apply a request to add or set to `record`, which is zero for a new window. Returns NULL or an error
 * message. */
const char *window_request_apply(const struct window_request *request, uint64_t wall_us,
				 struct window_record *record);

/* --- RPC_WINDOW_JOBS --- */

struct window_name {
	char name[NAME_MAX_LEN + 1];
};

MUST_USE enum err window_name_encode(const struct window_name *request, struct buffer *out);
MUST_USE enum err window_name_decode(struct bytes body, struct window_name *out);

/* clang-format off */

/* RPC_WINDOWS, ordered by their start. */
#define WINDOW_COLUMNS(X) \
	X(WINDOW_NAME, TEXT, "NAME", IN_TABLE, API("name", "Its name", .required = true)) \
	X(WINDOW_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "scheduled or active", .required = true)) \
	X(WINDOW_START, TIME, "START", IN_TABLE, API("start_at", "When it begins", .required = true)) \
	X(WINDOW_END, TIME, "END", IN_TABLE, API("end_at", "When it ends", .required = true)) \
	X(WINDOW_WORKERS_TEXT, TEXT, "WORKERS", IN_TABLE, NO_API) \
	X(WINDOW_JOBS, NUMBER, "JOBS", IN_TABLE, \
	  API("jobs", "How many jobs may still run there when it begins, or do so now", \
	      .required = true)) \
	X(WINDOW_REASON, TEXT, "REASON", IN_TABLE, API("reason", "As the admin gave it")) \
	X(WINDOW_ALL, BOOL, "ALL", IN_JSON, \
	  API("all", "It is for all workers, including those that join later", .required = true)) \
	X(WINDOW_WORKERS, TEXTS, "WORKER NAMES", IN_JSON, API("workers", "Otherwise, their names"))

/* RPC_WINDOW_JOBS: a row for each job and worker, ordered by the job's id. */
#define WINDOW_JOB_COLUMNS(X) \
	X(WINDOW_JOB_ID, TEXT, "ID", IN_TABLE, API("id", "The job's id", .required = true)) \
	X(WINDOW_JOB_NAME, TEXT, "NAME", IN_TABLE, API("name", "Its name")) \
	X(WINDOW_JOB_OWNER, TEXT, "OWNER", IN_TABLE, API("owner", "For display", .required = true)) \
	X(WINDOW_JOB_WORKER, TEXT, "WORKER", IN_TABLE, \
	  API("worker", "The worker's name", .required = true)) \
	X(WINDOW_JOB_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "The job's; queued if it waits there for its next step", .required = true)) \
	X(WINDOW_JOB_TIMEOUT, TIME, "TIMEOUT AT", IN_TABLE, \
	  API("timeout_at", "Null if it has no timeout, or is queued"))

/* clang-format on */

enum window_column { WINDOW_COLUMNS(COLUMN_ENUM) };
extern const struct column window_columns[];
extern const struct column_view window_view;

enum window_job_column { WINDOW_JOB_COLUMNS(COLUMN_ENUM) };
extern const struct column window_job_columns[];
extern const struct column_view window_job_view;
