/* The node's listings, with the released order of their columns. */
#include "core/proto/node_columns.h"

const struct column status_columns[] = {STATUS_COLUMNS(COLUMN_ENTRY)};
const struct column_view status_view = {
	VIEW_OF(status_columns),
	VIEW_ORDER(STATUS_NAME, STATUS_ROLE, STATUS_ID, STATUS_ADDRESS, STATUS_CLUSTER,
		   STATUS_MEMBERS, STATUS_SCHEDULERS, STATUS_DIRECTOR, STATUS_TERM, STATUS_STATE,
		   STATUS_HELD, STATUS_VERSION, STATUS_UPTIME_S, STATUS_SCHEMA_VERSION,
		   STATUS_CLOCK_MS, STATUS_CLONE, STATUS_READY, STATUS_SELF_TEST,
		   STATUS_SELF_TEST_DETAIL, STATUS_LIMITS, STATUS_ISOLATION, STATUS_HEALTH,
		   STATUS_PROBLEM)};

const struct column member_columns[] = {MEMBER_COLUMNS(COLUMN_ENTRY)};
const struct column_view member_view = {VIEW_OF(member_columns), .json_needs_query = true,
					VIEW_ORDER(MEMBER_VIEW, MEMBER_ADDRESS)};

const struct column director_columns[] = {DIRECTOR_COLUMNS(COLUMN_ENTRY)};
const struct column_view director_view = {
	VIEW_OF(director_columns),
	VIEW_ORDER(DIRECTOR_STATE, DIRECTOR_ID, DIRECTOR_NAME, DIRECTOR_EPOCH, DIRECTOR_SINCE,
		   DIRECTOR_CAUSE, DIRECTOR_PREVIOUS, DIRECTOR_OUTAGE_MS, DIRECTOR_HELD,
		   DIRECTOR_FAULT_TOLERANCE, DIRECTOR_STORE, DIRECTOR_MEMBER_ID,
		   DIRECTOR_MEMBER_NAME, DIRECTOR_MEMBER_ROLE, DIRECTOR_MEMBER_VOTES,
		   DIRECTOR_MEMBER_POSITION, DIRECTOR_MEMBER_LAG, DIRECTOR_MEMBER_CONTACT_MS,
		   DIRECTOR_MEMBER_REPLICA, DIRECTOR_MEMBER_SCHEMA_VERSION,
		   DIRECTOR_MEMBER_HEALTHY)};

const struct column replica_columns[] = {REPLICA_COLUMNS(COLUMN_ENTRY)};
const struct column_view replica_view = {VIEW_OF(replica_columns)};

const struct column discovery_columns[] = {DISCOVERY_COLUMNS(COLUMN_ENTRY)};
const struct column_view discovery_view = {VIEW_OF(discovery_columns)};

const struct column history_columns[] = {HISTORY_COLUMNS(COLUMN_ENTRY)};
const struct column_view history_view = {
	VIEW_OF(history_columns),
	VIEW_ORDER(HISTORY_NUMBER, HISTORY_TIME, HISTORY_KIND, HISTORY_NODE, HISTORY_ADDRESS)};

const struct column query_columns[] = {QUERY_COLUMNS(COLUMN_ENTRY)};
const struct column_view query_view = {
	VIEW_OF(query_columns),
	VIEW_ORDER(QUERY_NODE, QUERY_PAYLOAD, QUERY_CODE, QUERY_TRUNCATED, QUERY_ELAPSED_US)};
