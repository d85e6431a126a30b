/* The listings of stored records, with the released order of their columns. */
#include "sched/shared/api/record_columns.h"

const struct column service_columns[] = {SERVICE_COLUMNS(COLUMN_ENTRY)};
const struct column_view service_view = {VIEW_OF(service_columns), .json_needs_query = true};

const struct column calendar_columns[] = {CALENDAR_COLUMNS(COLUMN_ENTRY)};
const struct column_view calendar_view = {
	VIEW_OF(calendar_columns), .json_needs_query = true,
	VIEW_ORDER(CALENDAR_NAME, CALENDAR_NEXT_TEXT, CALENDAR_LAST_TEXT, CALENDAR_CRON,
		   CALENDAR_TIMEZONE, CALENDAR_RUNS, CALENDAR_REASON, CALENDAR_LAST_JOB,
		   CALENDAR_NEXT, CALENDAR_LAST)};

const struct column audit_columns[] = {AUDIT_COLUMNS(COLUMN_ENTRY)};
const struct column_view audit_view = {
	VIEW_OF(audit_columns),
	VIEW_ORDER(AUDIT_TIME, AUDIT_UID, AUDIT_NODE, AUDIT_ACTION, AUDIT_DETAIL)};

const struct column user_columns[] = {USER_COLUMNS(COLUMN_ENTRY)};
const struct column_view user_view = {VIEW_OF(user_columns)};

const struct column token_columns[] = {TOKEN_COLUMNS(COLUMN_ENTRY)};
const struct column_view token_view = {
	VIEW_OF(token_columns), VIEW_ORDER(TOKEN_NAME, TOKEN_ROLE, TOKEN_CREATED, TOKEN_EXPIRES)};

const struct column invite_columns[] = {INVITE_COLUMNS(COLUMN_ENTRY)};
const struct column_view invite_view = {VIEW_OF(invite_columns)};

const struct column keys_columns[] = {KEYS_COLUMNS(COLUMN_ENTRY)};
const struct column_view keys_view = {VIEW_OF(keys_columns)};
