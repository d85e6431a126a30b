/* The column tables of the director's listings of stored records, other than jobs and workers. */
#pragma once

#include "core/proto/column.h"

/* clang-format off */

/* The `parts` of API fields. */
enum { PART_JOB_FILE = 1 };

/* RPC_SERVICES */
#define SERVICE_COLUMNS(X) \
	X(SERVICE_NAME, TEXT, "NAME", IN_TABLE, API_SOURCE("name")) \
	X(SERVICE_PARAMETERS_TEXT, TEXT, "PARAMETERS", IN_TABLE, NO_API) \
	X(SERVICE_STEP_COUNT, NUMBER, "STEPS", IN_TABLE, \
	  API("step_count", "Null if this version cannot read the file")) \
	X(SERVICE_PARAMETERS, TEXTS, "PARAMETER NAMES", IN_JSON, API("parameters", "Their names")) \
	X(SERVICE_UPDATED, TIME, "PUT", IN_TABLE, API_SOURCE("updated_at")) \
	X(SERVICE_UID, NUMBER, "UID", IN_TABLE, API_SOURCE("uid")) \
	X(SERVICE_OWNER, TEXT, "OWNER", IN_TABLE, API_SOURCE("user"))
enum service_column { SERVICE_COLUMNS(COLUMN_ENUM) };
extern const struct column service_columns[];
extern const struct column_view service_view;

/* RPC_CALENDARS and RPC_CALENDAR. Only the latter fills the last column, the job file. */
#define CALENDAR_COLUMNS(X) \
	X(CALENDAR_NAME, TEXT, "NAME", IN_TABLE, API_SOURCE("name")) \
	X(CALENDAR_NEXT_TEXT, TEXT, "NEXT", IN_TABLE, NO_API) \
	X(CALENDAR_LAST_TEXT, TEXT, "LAST", IN_TABLE, NO_API) \
	X(CALENDAR_CRON, TEXT, "CRON", IN_TABLE, API("cron", "The schedule", .required = true)) \
	X(CALENDAR_TIMEZONE, TEXT, "TIMEZONE", IN_TABLE, \
	  API("timezone", "Of the schedule", .required = true)) \
	X(CALENDAR_RUNS, TEXT, "RUNS", IN_TABLE, NO_API) \
	X(CALENDAR_SERVICE, TEXT, "SERVICE", IN_JSON, \
	  API("service", "Null if the entry has its own job file")) \
	X(CALENDAR_SETTINGS_TEXT, TEXT, "SETTINGS", IN_WIDE, NO_API) \
	X(CALENDAR_SETTINGS, MAP, "SETTING LIST", IN_JSON, \
	  API("parameters", "Values for the job file's parameters")) \
	X(CALENDAR_CATCHUP, TEXT, "CATCHUP", IN_WIDE, \
	  API("catchup", "Which missed runs are made up", .required = true, \
	      .choices = catchup_names)) \
	X(CALENDAR_OVERLAP, BOOL, "OVERLAP", IN_WIDE, \
	  API("overlap", "It runs even while its previous job is active", .required = true)) \
	X(CALENDAR_PAUSED, BOOL, "PAUSED", IN_WIDE, \
	  API("paused", "It is paused", .required = true)) \
	X(CALENDAR_NEXT, TIME, "NEXT AT", IN_JSON, API("next_at", "The next run")) \
	X(CALENDAR_LAST, TIME, "LAST AT", IN_JSON, API("last_at", "The last run")) \
	X(CALENDAR_LAST_JOB, TEXT, "JOB", IN_WIDE, API("last_job", "The job of the last run")) \
	X(CALENDAR_REASON, TEXT, "REASON", IN_TABLE, \
	  API("reason", "Why the last run created no job")) \
	X(CALENDAR_UPDATED, TIME, "PUT", IN_WIDE, API_SOURCE("updated_at")) \
	X(CALENDAR_UID, NUMBER, "UID", IN_WIDE, API_SOURCE("uid")) \
	X(CALENDAR_OWNER, TEXT, "OWNER", IN_WIDE, API_SOURCE("user")) \
	X(CALENDAR_FAILED, BOOL, "FAILED", IN_WIDE, NO_API) \
	X(CALENDAR_ACCOUNT_PROBLEM, TEXT, "ACCOUNT PROBLEM", IN_CLIENT, NO_API) \
	X(CALENDAR_FILE, TEXT, "FILE", IN_WIDE, \
	  API("file", "Null if the entry runs a service", .parts = PART_JOB_FILE))
enum calendar_column { CALENDAR_COLUMNS(COLUMN_ENUM) };
extern const struct column calendar_columns[];
extern const struct column_view calendar_view;

/* RPC_AUDIT */
#define AUDIT_COLUMNS(X) \
	X(AUDIT_TIME, TIME, "WHEN", IN_TABLE, \
	  API("time", "When it was recorded", .required = true)) \
	X(AUDIT_PRINCIPAL, TEXT, "PRINCIPAL", IN_TABLE, \
	  API("user", "The user or token; null for a local user")) \
	X(AUDIT_UID, NUMBER, "UID", IN_TABLE, API("uid", "Identifies a local user")) \
	X(AUDIT_NODE, TEXT, "NODE", IN_TABLE, API("node", "The node that received the request")) \
	X(AUDIT_ACTION, TEXT, "WHAT", IN_TABLE, API("action", "Such as drain", .required = true)) \
	X(AUDIT_DETAIL, TEXT, "TEXT", IN_TABLE, API("detail", "What it applied to"))
enum audit_column { AUDIT_COLUMNS(COLUMN_ENUM) };
extern const struct column audit_columns[];
extern const struct column_view audit_view;

/* RPC_USERS */
#define USER_COLUMNS(X) \
	X(USER_NAME, TEXT, "NAME", IN_TABLE, API_SOURCE("name")) \
	X(USER_ROLE, TEXT, "ROLE", IN_TABLE, API_SOURCE("role")) \
	X(USER_SESSIONS, NUMBER, "SESSIONS", IN_TABLE, \
	  API("sessions", "Current logins", .required = true)) \
	X(USER_CREATED, TIME, "CREATED", IN_TABLE, \
	  API("created_at", "When it was added", .required = true)) \
	X(USER_ACCOUNT, TEXT, "ACCOUNT", IN_TABLE, API("account", "The linked Unix account"))
enum user_column { USER_COLUMNS(COLUMN_ENUM) };
extern const struct column user_columns[];
extern const struct column_view user_view;

/* RPC_TOKENS */
#define TOKEN_COLUMNS(X) \
	X(TOKEN_NAME, TEXT, "NAME", IN_TABLE, API_SOURCE("name")) \
	X(TOKEN_ROLE, TEXT, "ROLE", IN_TABLE, API_SOURCE("role")) \
	X(TOKEN_CREATOR, TEXT, "CREATOR", IN_TABLE, API("creator", "Who created it")) \
	X(TOKEN_CREATED, TIME, "CREATED", IN_TABLE, \
	  API("created_at", "When it was created", .required = true)) \
	X(TOKEN_EXPIRES, TIME, "EXPIRES", IN_TABLE, API("expires_at", "Null for never")) \
	X(TOKEN_ACCOUNT, TEXT, "ACCOUNT", IN_TABLE, API("account", "The linked Unix account"))
enum token_column { TOKEN_COLUMNS(COLUMN_ENUM) };
extern const struct column token_columns[];
extern const struct column_view token_view;

/* RPC_INVITES */
#define INVITE_COLUMNS(X) \
	X(INVITE_ID, TEXT, "ID", IN_TABLE, API("id", "Its public name", .required = true)) \
	X(INVITE_ROLE, TEXT, "ROLE", IN_TABLE, \
	  API("role", "worker, scheduler, member or any", .required = true)) \
	X(INVITE_USED, NUMBER, "USED", IN_TABLE, \
	  API("used", "Machines that it has admitted", .required = true)) \
	X(INVITE_USES_LEFT, NUMBER, "LEFT", IN_TABLE, API("uses_left", "Null for unlimited")) \
	X(INVITE_CREATED, TIME, "CREATED", IN_TABLE, \
	  API("created_at", "When it was created", .required = true)) \
	X(INVITE_EXPIRES, TIME, "EXPIRES", IN_TABLE, API("expires_at", "Null for never")) \
	X(INVITE_CREATOR, TEXT, "CREATOR", IN_TABLE, API("creator", "Who created it")) \
	X(INVITE_CERTIFIED_LABELS, TEXT, "CERTIFIED", IN_TABLE, API_SOURCE("certified_labels")) \
	X(INVITE_LOGIN_USERS, NUMBER, "LOGIN_USERS", IN_TABLE, \
	  API("login_user_count", "Local users that its machines may act for; null for none"))
enum invite_column { INVITE_COLUMNS(COLUMN_ENUM) };
extern const struct column invite_columns[];
extern const struct column_view invite_view;

/* RPC_KEYS has a row for each node. The columns before its name are the same in every row. */
#define KEYS_COLUMNS(X) \
	X(KEYS_MODE, TEXT, "mode", IN_TABLE, NO_API) \
	X(KEYS_GENERATION, NUMBER, "generation", IN_TABLE, NO_API) \
	X(KEYS_ROTATION, TEXT, "rotation", IN_TABLE, NO_API) \
	X(KEYS_STORE_KEYS, NUMBER, "store_keys", IN_TABLE, NO_API) \
	X(KEYS_EXPIRES, TIME, "expires", IN_TABLE, NO_API) \
	X(KEYS_NODE_NAME, TEXT, "name", IN_TABLE, NO_API) \
	X(KEYS_NODE_ID, TEXT, "id", IN_TABLE, NO_API) \
	X(KEYS_NODE_ROLE, TEXT, "role", IN_TABLE, NO_API) \
	X(KEYS_NODE_STATE, TEXT, "state", IN_TABLE, NO_API)
enum keys_column { KEYS_COLUMNS(COLUMN_ENUM) };
extern const struct column keys_columns[];
extern const struct column_view keys_view;

/* clang-format on */
