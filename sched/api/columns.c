/* The columns of each director listing, in order. */
#include "sched/api/columns.h"

#include <stddef.h>

#include "sched/api/resource_columns.h"

/* A column that the default table omits. */
#define WIDE(name) ("+" name)

#define JOB_LIST_COLUMNS                                                                           \
	COLUMN_ID, COLUMN_NAME, COLUMN_STATE, COLUMN_WORKER, COLUMN_ATTEMPT, COLUMN_CODE,          \
		COLUMN_AGE, WIDE("REASON"), WIDE("SUBMITTED"), WIDE("PRIORITY"), WIDE("UID"),      \
		WIDE(COLUMN_UNKNOWN), WIDE(COLUMN_STEP)

const char *const job_list_columns[] = {JOB_LIST_COLUMNS, WIDE(COLUMN_ARRAY), WIDE("OWNER"),
					WIDE("KIND"), NULL};
const char *const job_list_array_columns[] = {JOB_LIST_COLUMNS, COLUMN_ARRAY, WIDE("OWNER"),
					      WIDE("KIND"), NULL};

const char *const job_detail_columns[] = {COLUMN_ID,
					  COLUMN_NAME,
					  COLUMN_STATE,
					  COLUMN_UNKNOWN,
					  COLUMN_WORKER,
					  COLUMN_ATTEMPT,
					  COLUMN_CODE,
					  "SIGNAL",
					  "REASON",
					  "COMMAND",
					  "PRIORITY",
					  "ON LOST",
					  "UID",
					  "USER",
					  "TIMEOUT",
					  "SUBMITTED",
					  "ASSIGNED",
					  "BEGAN",
					  "ENDED",
					  "OUT BYTES",
					  "ERR BYTES",
					  "LIMITS",
					  COLUMN_ARRAY,
					  "FAILED ELEMENTS",
					  "OWNER",
					  "KIND",
					  "LINE",
					  "UPLOAD BYTES",
					  "STDIN BYTES",
					  "DOWNLOAD",
					  JOB_RESOURCE_COLUMNS NULL};

const char *const job_step_columns[] = {COLUMN_STEP,   COLUMN_NAME,       COLUMN_STATE,
					COLUMN_WORKER, COLUMN_ATTEMPT,    COLUMN_CODE,
					"TOOK",        "COMMAND",         WIDE("BEGAN"),
					WIDE("ENDED"), WIDE("OUT BYTES"), WIDE("ERR BYTES"),
					NULL};

const char *const worker_list_columns[] = {COLUMN_ID,
					   COLUMN_NAME,
					   "ADDRESS",
					   COLUMN_STATE,
					   COLUMN_SLOTS,
					   "JOBS",
					   COLUMN_LAST_HEARD,
					   "VERSION",
					   COLUMN_WHY,
					   WIDE("ENABLED"),
					   WIDE(COLUMN_LEASE_OVER),
					   WIDE(COLUMN_GOSSIP),
					   WORKER_RESOURCE_COLUMNS NULL};

const char *const placement_columns[] = {
	COLUMN_ANSWER,     COLUMN_WORKER,     "TAKES IT",
	COLUMN_WHY,        COLUMN_SLOTS,      "LOAD",
	"PRIORITY",        WIDE(COLUMN_ID),   WIDE(COLUMN_STATE),
	WIDE(COLUMN_FITS), WIDE(COLUMN_LEFT), WORKER_RESOURCE_COLUMNS NULL};

const char *const explanation_columns[] = {COLUMN_ANSWER, NULL};

const char *const group_list_columns[] = {COLUMN_NAME, "POLICY", "MEMBERS",         "WORKERS",
					  "ACTIVE",    "MOST",   WIDE("LAST TURN"), NULL};

const char *const service_list_columns[] = {COLUMN_NAME, "PARAMETERS", "STEPS", "PUT",
					    "UID",       "OWNER",      NULL};

const char *const audit_columns[] = {"WHEN", "UID", "NODE", "WHAT", "TEXT", "PRINCIPAL", NULL};

const char *const calendar_columns[] = {COLUMN_NAME,
					"NEXT",
					"LAST",
					"CRON",
					"TIMEZONE",
					"RUNS",
					"REASON",
					WIDE("JOB"),
					WIDE("SETTINGS"),
					WIDE("CATCHUP"),
					WIDE("OVERLAP"),
					WIDE("PAUSED"),
					WIDE("PUT"),
					WIDE("UID"),
					WIDE("OWNER"),
					WIDE(COLUMN_FILE),
					NULL};

/* --- data columns --- */

#define JOB_DATA_COLUMNS                                                                           \
	COLUMN_JOB_NAME, "ARGV", "STATUS", "WORKER ID", "STEP NUMBER", "STEP COUNT", "SUCCEEDED",  \
		"ARRAY ID", "ARRAY INDEX", "ARRAY FIRST", "ARRAY LAST", "ARRAY STEP",              \
		"ARRAY MAX PARALLEL", "ARRAY TOTAL", "ARRAY WAITING", "ARRAY RUNNING",             \
		"ARRAY SUCCEEDED", "ARRAY FAILED"

const char *const job_list_data_columns[] = {JOB_DATA_COLUMNS, "BEGAN", "ENDED", "LINE", NULL};

const char *const job_detail_data_columns[] = {JOB_DATA_COLUMNS,
					       "GROUP",
					       "SERVICE",
					       "CONSTRAINTS",
					       "TIMEOUT MS",
					       "MEMORY BYTES",
					       "CPU PERCENT",
					       "PROCESSES",
					       "FAILED INDEXES",
					       COLUMN_ARRAY_INDEXES,
					       JOB_RESOURCE_DATA_COLUMNS NULL};

const char *const job_step_data_columns[] = {"ARGV", "WORKER ID", NULL};

const char *const worker_data_columns[] = {"STATUS",
					   "DRAINED",
					   "SLOTS USED",
					   "SLOTS TOTAL",
					   COLUMN_LAST_CONTACT_MS,
					   COLUMN_LEASE_REMAINING_MS,
					   WORKER_RESOURCE_DATA_COLUMNS NULL};

const char *const placement_data_columns[] = {"SLOTS USED", "SLOTS TOTAL", "LOAD PERCENT",
					      WORKER_RESOURCE_DATA_COLUMNS NULL};

const char *const group_data_columns[] = {"CONSTRAINTS", "MEMBER NAMES", "MEMBER PRIORITIES", NULL};

const char *const service_data_columns[] = {"PARAMETER NAMES", NULL};

const char *const calendar_data_columns[] = {"NEXT AT", "LAST AT", "SERVICE", "SETTING LIST", NULL};
