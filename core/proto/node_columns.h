/* The column tables of the listings that a node serves itself. */
#pragma once

#include "core/proto/column.h"

/* clang-format off */

/* RPC_STATUS. A worker leaves the cluster's state and health nil. */
#define STATUS_COLUMNS(X) \
	X(STATUS_NAME, TEXT, "name", IN_TABLE, \
	  API("name", "The scheduler that answered", .required = true)) \
	X(STATUS_ROLE, TEXT, "role", IN_TABLE, NO_API) \
	X(STATUS_ID, TEXT, "id", IN_TABLE, API("id", "Its node id", .required = true)) \
	X(STATUS_ADDRESS, TEXT, "address", IN_TABLE, \
	  API("address", "Its private address", .required = true)) \
	X(STATUS_VERSION, TEXT, "version", IN_WIDE, \
	  API("version", "Its version", .required = true)) \
	X(STATUS_UPTIME_S, NUMBER, "uptime_s", IN_WIDE, NO_API) \
	X(STATUS_UPTIME, DURATION, "uptime", IN_CLIENT, \
	  API("uptime_ms", "Its uptime", .required = true)) \
	X(STATUS_CLOCK_MS, NUMBER, "clock_ms", IN_WIDE, NO_API) \
	X(STATUS_CLOCK, TIME, "clock", IN_CLIENT, API("time", "Its clock", .required = true)) \
	X(STATUS_CLONE, TEXT, "copy", IN_WIDE, NO_API) \
	X(STATUS_READY, BOOL, "ready", IN_WIDE, \
	  API("ready", "It knows a director", .required = true)) \
	X(STATUS_SELF_TEST, TEXT, "self_test", IN_WIDE, NO_API) \
	X(STATUS_SELF_TEST_DETAIL, TEXT, "self_test_detail", IN_WIDE, NO_API) \
	X(STATUS_LIMITS, TEXT, "limits", IN_WIDE, NO_API) \
	X(STATUS_ISOLATION, TEXT, "isolation", IN_WIDE, NO_API) \
	X(STATUS_OTHER_USERS, TEXT, "other_users", IN_CLIENT, NO_API) \
	X(STATUS_ISOLATION_PROBLEM, TEXT, "isolation_problem", IN_CLIENT, NO_API) \
	X(STATUS_IMAGES, NUMBER, "image_capabilities", IN_CLIENT, NO_API) \
	X(STATUS_RUNS_AS, TEXT, "runs_as", IN_WIDE, NO_API) \
	X(STATUS_LAUNCHER_PROBLEM, TEXT, "launcher_problem", IN_CLIENT, NO_API) \
	X(STATUS_CAN_REBOOT, NUMBER, "can_reboot", IN_CLIENT, NO_API) \
	X(STATUS_OLD_KEEPER, BOOL, "old_keeper", IN_CLIENT, NO_API) \
	X(STATUS_JOB_RLIMITS, TEXT, "job_rlimits", IN_CLIENT, NO_API) \
	X(STATUS_HEALTH_PROBLEM, TEXT, "health_problem", IN_CLIENT, NO_API) \
	X(STATUS_CLUSTER, TEXT, "cluster", IN_TABLE, \
	  API("cluster", "The cluster's name", .required = true)) \
	X(STATUS_MEMBERS, NUMBER, "members", IN_TABLE, \
	  API("members", "Live nodes", .required = true)) \
	X(STATUS_SCHEDULERS, NUMBER, "schedulers", IN_TABLE, \
	  API("schedulers", "Live schedulers", .required = true)) \
	X(STATUS_DIRECTOR, TEXT, "director", IN_TABLE, API("director", "The director's name")) \
	X(STATUS_GENERATION, NUMBER, "generation", IN_WIDE, \
	  API("generation", "Increases with each confirmed loss", .required = true)) \
	X(STATUS_TERM, NUMBER, "epoch", IN_TABLE, \
	  API("term", "Increases with each election", .required = true)) \
	X(STATUS_SCHEMA_VERSION, NUMBER, "level", IN_WIDE, \
	  API("schema_version", "Of the replicated state")) \
	X(STATUS_STATE, TEXT, "state", IN_TABLE, \
	  API("state", "Of the director role, such as coupled", .required = true)) \
	X(STATUS_HELD, TEXT, "held", IN_TABLE, \
	  API("held", "Describes a hold for a stopped director")) \
	X(STATUS_HEALTH, TEXT, "health", IN_TABLE, \
	  API("health", "ok, degraded or unavailable", .required = true)) \
	X(STATUS_PROBLEM, TEXT, "problem", IN_TABLE, API("problem", "Why the health is not ok")) \
	X(STATUS_BACKEND, TEXT, "backend", IN_WIDE, NO_API) \
	X(STATUS_REPLICA, TEXT, "replica", IN_TABLE, NO_API)
enum status_column { STATUS_COLUMNS(COLUMN_ENUM) };
extern const struct column status_columns[];
extern const struct column_view status_view;

/* RPC_MEMBERS */
#define MEMBER_COLUMNS(X) \
	X(MEMBER_VIEW, TEXT, "view", IN_TABLE, NO_API) \
	X(MEMBER_ID, TEXT, "id", IN_TABLE, API("id", "The node id", .required = true)) \
	X(MEMBER_NAME, TEXT, "name", IN_TABLE, API("name", "The node's name", .required = true)) \
	X(MEMBER_ADDRESS, TEXT, "address", IN_TABLE, \
	  API("address", "Its gossip address in this view", .required = true)) \
	X(MEMBER_ROLES_TEXT, TEXT, "roles", IN_TABLE, NO_API) \
	X(MEMBER_ROLES, TEXTS, "role_list", IN_JSON, API("roles", "scheduler, worker or both")) \
	X(MEMBER_ZONE, TEXT, "zone", IN_TABLE, API("zone", "Its failure zone")) \
	X(MEMBER_STATE, TEXT, "state", IN_TABLE, \
	  API("state", "alive, suspect, dead or left", .required = true)) \
	X(MEMBER_STATE_AGE_S, NUMBER, "since_s", IN_TABLE, NO_API) \
	X(MEMBER_STATE_AGE, DURATION, "state_age", IN_CLIENT, \
	  API("state_age_ms", "Time in that state", .required = true)) \
	X(MEMBER_MAY_RESTART, BOOL, "may_restart", IN_CLIENT, NO_API) \
	X(MEMBER_LABELS_TEXT, TEXT, "labels", IN_WIDE, NO_API) \
	X(MEMBER_LABELS, MAP, "label_list", IN_JSON, API("labels", "Its labels")) \
	X(MEMBER_VERSION, TEXT, "version", IN_WIDE, API("version", "Its version")) \
	X(MEMBER_BOOT, NUMBER, "boot", IN_WIDE, NO_API) \
	X(MEMBER_MACHINE, TEXT, "machine", IN_WIDE, NO_API) \
	X(MEMBER_INCARNATION, NUMBER, "incarnation", IN_WIDE, \
	  API("incarnation", "Its SWIM incarnation number", .required = true)) \
	X(MEMBER_FINGERPRINT, TEXT, "fingerprint", IN_WIDE, NO_API) \
	X(MEMBER_MAY_SCHEDULE, BOOL, "may_schedule", IN_JSON, \
	  API("may_schedule", "It is a scheduler or a spare; null if unknown, with a shared key"))
enum member_column { MEMBER_COLUMNS(COLUMN_ENUM) };
extern const struct column member_columns[];
extern const struct column_view member_view;

/* RPC_DIRECTOR_STATUS has a row for each member of the store, or one row without a member. The
 * other columns are the same in every row, and the CLI prints the leading ones only once. */
#define DIRECTOR_SHARED_COLUMNS 11u
#define DIRECTOR_COLUMNS(X) \
	X(DIRECTOR_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "Of the role, such as coupled or no-quorum", .required = true)) \
	X(DIRECTOR_CONDITION, TEXT, "CONDITION", IN_WIDE, API("condition", "As in /v1/health")) \
	X(DIRECTOR_ID, TEXT, "DIRECTOR", IN_TABLE, API("id", "The director's node id")) \
	X(DIRECTOR_NAME, TEXT, "DIRECTOR NAME", IN_TABLE, API("name", "The director's name")) \
	X(DIRECTOR_EPOCH, TEXT, "EPOCH", IN_TABLE, NO_API) \
	X(DIRECTOR_GENERATION, NUMBER, "GENERATION", IN_CLIENT, \
	  API("generation", "Increases with each confirmed loss", .required = true)) \
	X(DIRECTOR_TERM, NUMBER, "TERM", IN_CLIENT, \
	  API("term", "Increases with each election", .required = true)) \
	X(DIRECTOR_SINCE, TIME, "SINCE", IN_TABLE, API("changed_at", "When the role last moved")) \
	X(DIRECTOR_CAUSE, TEXT, "HOW", IN_TABLE, API("cause", "Why it moved")) \
	X(DIRECTOR_PREVIOUS, TEXT, "FROM", IN_TABLE, \
	  API("previous", "The previous director's name")) \
	X(DIRECTOR_OUTAGE_MS, NUMBER, "TOOK MS", IN_TABLE, \
	  API("outage_ms", "How long there was no director")) \
	X(DIRECTOR_HELD, TEXT, "HELD", IN_TABLE, \
	  API("held", "Describes a hold for a stopped director")) \
	X(DIRECTOR_FAULT_TOLERANCE, TEXT, "SURVIVES", IN_TABLE, \
	  API("fault_tolerance", "Describes the failures that the store survives")) \
	X(DIRECTOR_STORE, TEXT, "STORE", IN_TABLE, API("store_id", "The store's id")) \
	X(DIRECTOR_MEMBER_ID, TEXT, "MEMBER", IN_TABLE, \
	  API("id", "The node id", .required = true, .parent = "members")) \
	X(DIRECTOR_MEMBER_NAME, TEXT, "NAME", IN_TABLE, \
	  API("name", "The node's name", .parent = "members")) \
	X(DIRECTOR_MEMBER_ROLE, TEXT, "ROLE", IN_TABLE, \
	  API("role", "Its part in the store, such as standby", .required = true, \
	      .parent = "members")) \
	X(DIRECTOR_MEMBER_VOTES, BOOL, "VOTES", IN_TABLE, \
	  API("votes", "It is a voter", .required = true, .parent = "members")) \
	X(DIRECTOR_MEMBER_HEALTHY, BOOL, "HEALTHY", IN_TABLE, \
	  API("healthy", "It is reachable and can write", .required = true, .parent = "members")) \
	X(DIRECTOR_MEMBER_POSITION, NUMBER, "MATCH", IN_TABLE, \
	  API("position", "The last log entry that it has", .parent = "members")) \
	X(DIRECTOR_MEMBER_LAG, NUMBER, "BEHIND", IN_TABLE, \
	  API("lag", "Log entries that it lacks", .parent = "members")) \
	X(DIRECTOR_MEMBER_CONTACT_MS, NUMBER, "HEARD_MS", IN_TABLE, \
	  API("last_contact_ms", "Time since it was last heard", .parent = "members")) \
	X(DIRECTOR_MEMBER_REPLICA, TEXT, "VOTER", IN_WIDE, NO_API) \
	X(DIRECTOR_MEMBER_SCHEMA_VERSION, NUMBER, "LEVEL", IN_WIDE, \
	  API("schema_version", "The newest that it supports and allows", .parent = "members"))
enum director_column { DIRECTOR_COLUMNS(COLUMN_ENUM) };
extern const struct column director_columns[];
extern const struct column_view director_view;

/* RPC_STORE_STATUS */
#define REPLICA_COLUMNS(X) \
	X(REPLICA_SIDE, TEXT, "side", IN_TABLE, \
	  API("side", "More than one side means a split brain")) \
	X(REPLICA_NODE, TEXT, "node", IN_TABLE, API_SOURCE("node")) \
	X(REPLICA_DIRECTOR, TEXT, "director", IN_TABLE, \
	  API("director", "The director of that side")) \
	X(REPLICA_SINCE, TIME, "since", IN_TABLE, API("director_since", "When it took the role")) \
	X(REPLICA_WAITING, NUMBER, "waiting", IN_TABLE, API("waiting", "Waiting jobs")) \
	X(REPLICA_RUNNING, NUMBER, "running", IN_TABLE, API("running", "Running jobs")) \
	X(REPLICA_ENDED, NUMBER, "ended", IN_TABLE, API("ended", "Ended jobs")) \
	X(REPLICA_LAST_ENTRY, NUMBER, "last_entry", IN_TABLE, \
	  API("last_entry", "The last committed log entry")) \
	X(REPLICA_CHANGED, TIME, "changed", IN_TABLE, \
	  API("changed_at", "When the state last changed")) \
	X(REPLICA_STORE, TEXT, "store", IN_WIDE, API("store_id", "The store's id")) \
	X(REPLICA_GENERATION, NUMBER, "generation", IN_WIDE, \
	  API("generation", "Increases with each confirmed loss"))
enum replica_column { REPLICA_COLUMNS(COLUMN_ENUM) };
extern const struct column replica_columns[];
extern const struct column_view replica_view;

/* RPC_DISCOVERY */
#define DISCOVERY_COLUMNS(X) \
	X(DISCOVERY_MECHANISM, TEXT, "mechanism", IN_TABLE, \
	  API("mechanism", "Such as static or dns", .required = true)) \
	X(DISCOVERY_TARGET, TEXT, "target", IN_TABLE, \
	  API("target", "The address, name or service that it queries")) \
	X(DISCOVERY_STATE, TEXT, "state", IN_TABLE, \
	  API("state", "The result of the last attempt", .required = true)) \
	X(DISCOVERY_ANSWERED, TEXT, "answered", IN_TABLE, NO_API) \
	X(DISCOVERY_NEXT, TEXT, "next", IN_TABLE, NO_API) \
	X(DISCOVERY_LAST_RESPONSE_MS, NUMBER, "last_response_ms", IN_JSON, \
	  API("last_response_ms", "Time since it responded")) \
	X(DISCOVERY_NEXT_ATTEMPT_MS, NUMBER, "next_attempt_ms", IN_JSON, \
	  API("next_attempt_ms", "Time until the next attempt")) \
	X(DISCOVERY_ERROR, TEXT, "error", IN_TABLE, API("error", "Why the last attempt failed"))
enum discovery_column { DISCOVERY_COLUMNS(COLUMN_ENUM) };
extern const struct column discovery_columns[];
extern const struct column_view discovery_view;

/* RPC_EVENTS */
#define HISTORY_COLUMNS(X) \
	X(HISTORY_NUMBER, NUMBER, "number", IN_WIDE, API_SOURCE("number")) \
	X(HISTORY_TIME, TIME, "when", IN_TABLE, \
	  API("time", "When this scheduler saw it", .required = true)) \
	X(HISTORY_KIND, TEXT, "what", IN_TABLE, \
	  API("kind", "started, joined, updated, left, failed, restarted, director, state or event", \
	      .required = true)) \
	X(HISTORY_NODE, TEXT, "name", IN_TABLE, API("node", "The node that it concerns")) \
	X(HISTORY_NODE_ID, TEXT, "id", IN_WIDE, API("node_id", "That node's id")) \
	X(HISTORY_ADDRESS, TEXT, "address", IN_TABLE, API("address", "That node's address")) \
	X(HISTORY_DETAIL, TEXT, "detail", IN_TABLE, \
	  API("detail", "For a user event, its name and payload")) \
	X(HISTORY_ID, TEXT, "history", IN_JSON, API_SOURCE("history"))
enum history_column { HISTORY_COLUMNS(COLUMN_ENUM) };
extern const struct column history_columns[];
extern const struct column_view history_view;

/* query_progress.listing. A node that did not respond has only its name and id. */
#define QUERY_COLUMNS(X) \
	X(QUERY_NODE, TEXT, "node", IN_TABLE, API("node", "The node's name", .required = true)) \
	X(QUERY_NODE_ID, TEXT, "id", IN_WIDE, API("node_id", "Its id", .required = true)) \
	X(QUERY_CODE, NUMBER, "code", IN_WIDE, \
	  API("code", "0 for success; null if it did not respond")) \
	X(QUERY_PAYLOAD, TEXT, "answer", IN_TABLE, API("payload", "Its response")) \
	X(QUERY_TRUNCATED, BOOL, "cut", IN_WIDE, API("truncated", "The response was too long")) \
	X(QUERY_ELAPSED_US, NUMBER, "took_us", IN_WIDE, \
	  API("took_us", "Time until the response arrived"))
enum query_column { QUERY_COLUMNS(COLUMN_ENUM) };
extern const struct column query_columns[];
extern const struct column_view query_view;

/* clang-format on */
