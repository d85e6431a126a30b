/* Column names of the director's listings (core/proto/listing.h). They become JSON keys, so they
 * must not change. */
#ifndef SCHED_API_COLUMNS_H
#define SCHED_API_COLUMNS_H

/* Columns that clients look up by name. */
#define COLUMN_ARRAY_INDEXES      "ARRAY INDEXES"
#define COLUMN_ARRAY              "ARRAY"
#define COLUMN_AGE                "AGE"
#define COLUMN_ANSWER             "ANSWER"
#define COLUMN_ATTEMPT            "ATTEMPT"
#define COLUMN_CODE               "CODE"
#define COLUMN_FILE               "FILE"
#define COLUMN_FITS               "FITS"
#define COLUMN_GOSSIP             "GOSSIP"
#define COLUMN_ID                 "ID"
#define COLUMN_JOB_NAME           "JOB NAME"
#define COLUMN_LAST_CONTACT_MS    "LAST CONTACT MS"
#define COLUMN_LEASE_REMAINING_MS "LEASE REMAINING MS"
#define COLUMN_LAST_HEARD         "LAST HEARD"
#define COLUMN_LEASE_OVER         "LEASE OVER"
#define COLUMN_LEFT               "LEFT"
#define COLUMN_NAME               "NAME"
#define COLUMN_SLOTS              "SLOTS"
#define COLUMN_STATE              "STATE"
#define COLUMN_STEP               "STEP"
#define COLUMN_UNKNOWN            "UNKNOWN"
#define COLUMN_WHY                "WHY"
#define COLUMN_WORKER             "WORKER"

/* Each array ends with NULL. */
extern const char *const job_list_columns[];       /* RPC_JOBS */
extern const char *const job_list_array_columns[]; /* the same, with ARRAY shown by default */
extern const char *const job_detail_columns[];     /* RPC_JOB */
extern const char *const job_step_columns[];       /* RPC_JOB_STEPS */
extern const char *const worker_list_columns[];    /* RPC_WORKERS */
extern const char *const placement_columns[];      /* RPC_PLAN, RPC_JOB_EXPLAIN, RPC_GROUP */
extern const char *const explanation_columns[];    /* RPC_JOB_EXPLAIN without workers */
extern const char *const group_list_columns[];     /* RPC_GROUPS */
extern const char *const service_list_columns[];   /* RPC_SERVICES */
extern const char *const audit_columns[];          /* RPC_AUDIT */
/* RPC_CALENDARS and RPC_CALENDAR. Only the latter fills the last column, the job file. */
extern const char *const calendar_columns[];

/* The data columns of those listings. RPC_JOBS, RPC_GROUPS, RPC_SERVICES and RPC_CALENDARS include
 * them only if the request has a query. */
extern const char *const job_list_data_columns[];
extern const char *const job_detail_data_columns[];
extern const char *const job_step_data_columns[];
extern const char *const worker_data_columns[];
extern const char *const placement_data_columns[];
extern const char *const group_data_columns[];
extern const char *const service_data_columns[];
extern const char *const calendar_data_columns[];

#endif
