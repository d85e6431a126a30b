/* The column tables of the director's listings of workers, their groups and their load. */
#pragma once

#include "core/proto/column.h"

/* clang-format off */

/* In WORKER_STATE_TEXT, in place of the status and after it. */
#define WORKER_TEXT_DRAINED  "drained"
#define WORKER_TEXT_DISABLED ", disabled"

/* The `parts` of API fields. */
enum { PART_CANDIDATE = 1, PART_QUEUE_DEPTH = 2, PART_SAMPLE = 4 };

/* RPC_WORKERS. The detail view lists the same workers as candidates for a job: RPC_PLAN,
 * RPC_JOB_EXPLAIN and RPC_GROUP. Its rows all have the same answer. */
#define WORKER_COLUMNS(X) \
	X(WORKER_ID, TEXT, "ID", IN_TABLE, API("id", "The node id", .required = true)) \
	X(WORKER_NAME, TEXT, "NAME", IN_TABLE, API("name", "The node's name", .required = true)) \
	X(WORKER_ADDRESS, TEXT, "ADDRESS", IN_TABLE, API("address", "Its private address")) \
	X(WORKER_STATE_TEXT, TEXT, "STATE", IN_TABLE | IN_DETAIL(IN_WIDE), NO_API) \
	X(WORKER_STATUS, TEXT, "STATUS", IN_JSON | IN_DETAIL(IN_CLIENT), \
	  API("state", "connected, disconnected, incompatible, unhealthy or draining", \
	      .required = true)) \
	X(WORKER_ENABLED, BOOL, "ENABLED", IN_WIDE | IN_DETAIL(IN_CLIENT), \
	  API("enabled", "It has not been disabled", .required = true)) \
	X(WORKER_DRAINED, BOOL, "DRAINED", IN_JSON, \
	  API("drained", "It is draining and has no jobs left", .required = true)) \
	X(WORKER_SLOTS_TEXT, TEXT, "SLOTS", IN_BOTH(IN_TABLE), NO_API) \
	X(WORKER_SLOTS_USED, NUMBER, "SLOTS USED", IN_JSON, \
	  API("slots_used", "Slots in use", .required = true)) \
	X(WORKER_SLOTS_TOTAL, NUMBER, "SLOTS TOTAL", IN_JSON, \
	  API("slots_total", "Slots offered", .required = true)) \
	X(WORKER_JOBS, NUMBER, "JOBS", IN_TABLE, \
	  API("jobs", "Jobs assigned to it", .required = true)) \
	X(WORKER_CPU_TEXT, TEXT, "CPU", IN_BOTH(IN_TABLE), NO_API) \
	X(WORKER_MEMORY_TEXT, TEXT, "MEMORY", IN_BOTH(IN_TABLE), NO_API) \
	X(WORKER_RESOURCES_TEXT, TEXT, "RESOURCES", IN_BOTH(IN_TABLE), NO_API) \
	X(WORKER_KINDS_TEXT, TEXT, "KINDS", IN_BOTH(IN_TABLE), NO_API) \
	X(WORKER_KINDS, COUNTS, "KIND COUNTS", IN_CLIENT, \
	  API("kinds", "The number of its jobs of each kind")) \
	X(WORKER_CPU_RESERVED, NUMBER, "CPU PERCENT RESERVED", IN_BOTH(IN_JSON), \
	  API("cpu_percent_reserved", "100 per core")) \
	X(WORKER_CPU_TOTAL, NUMBER, "CPU PERCENT TOTAL", IN_BOTH(IN_JSON), \
	  API("cpu_percent_total", "Including overcommit")) \
	X(WORKER_MEMORY_RESERVED, NUMBER, "MEMORY BYTES RESERVED", IN_BOTH(IN_JSON), \
	  API("memory_bytes_reserved", "By its jobs")) \
	X(WORKER_MEMORY_TOTAL, NUMBER, "MEMORY BYTES TOTAL", IN_BOTH(IN_JSON), \
	  API("memory_bytes_total", "Including overcommit")) \
	X(WORKER_RESOURCES_RESERVED, COUNTS, "RESOURCES RESERVED", IN_BOTH(IN_JSON), \
	  API("resources_reserved", "Units of each named resource in use")) \
	X(WORKER_RESOURCES_TOTAL, COUNTS, "RESOURCES TOTAL", IN_BOTH(IN_JSON), \
	  API("resources_total", "Units of each named resource offered")) \
	X(WORKER_LAST_CONTACT, DURATION, "LAST HEARD", IN_TABLE, NO_API) \
	X(WORKER_LAST_CONTACT_MS, NUMBER, "LAST CONTACT MS", IN_JSON, \
	  API("last_contact_ms", "Time since the director last heard from it")) \
	X(WORKER_LEASE, DURATION, "LEASE OVER", IN_WIDE, NO_API) \
	X(WORKER_LEASE_MS, NUMBER, "LEASE REMAINING MS", IN_JSON, \
	  API("lease_remaining_ms", "Time until its jobs count as lost")) \
	X(WORKER_VERSION, TEXT, "VERSION", IN_TABLE, API("version", "Its version")) \
	X(WORKER_REASON, TEXT, "WHY", IN_TABLE, API("reason", "Explains the state")) \
	X(WORKER_GOSSIP_STATE, TEXT, "GOSSIP", IN_WIDE, \
	  API("gossip_state", "alive, dead or left", .required = true)) \
	X(WORKER_CERTIFIED_TEXT, TEXT, "CERTIFIED", IN_WIDE, NO_API) \
	X(WORKER_CERTIFIED, MAP, "CERTIFIED LABELS", IN_CLIENT, \
	  API("certified_labels", "The labels that its invite certified")) \
	X(WORKER_RUNS_AS, TEXT, "RUNS AS", IN_WIDE, \
	  API("runs_as", "submitter, root or both, if it runs jobs as those accounts")) \
	X(WORKER_IS_UNREADY, BOOL, "UNREADY", IN_CLIENT, NO_API) \
	X(CANDIDATE_ANSWER, TEXT, "ANSWER", IN_DETAIL(IN_TABLE), API_SOURCE("summary")) \
	X(CANDIDATE_ID, TEXT, "ID", IN_DETAIL(IN_WIDE), \
	  API("id", "The node id", .required = true, .parts = PART_CANDIDATE)) \
	X(CANDIDATE_NAME, TEXT, "WORKER", IN_DETAIL(IN_TABLE), \
	  API("name", "The worker's name", .required = true, .parts = PART_CANDIDATE)) \
	X(CANDIDATE_VERDICT, TEXT, "TAKES IT", IN_DETAIL(IN_TABLE), \
	  API("verdict", "Whether it takes the job now: next, yes or no", .required = true, \
	      .parts = PART_CANDIDATE)) \
	X(CANDIDATE_REASON, TEXT, "WHY", IN_DETAIL(IN_TABLE), \
	  API("reason", "Why not", .parts = PART_CANDIDATE)) \
	X(CANDIDATE_FITS, BOOL, "FITS", IN_DETAIL(IN_WIDE), \
	  API("fits", "It meets the requirements, available or not", .required = true, \
	      .parts = PART_CANDIDATE)) \
	X(CANDIDATE_TAKES_ADMIN_EXEC, BOOL, "TAKES ADMIN EXEC", IN_DETAIL(IN_CLIENT), NO_API) \
	X(CANDIDATE_IS_UNABLE, BOOL, "UNABLE", IN_DETAIL(IN_CLIENT), NO_API) \
	X(CANDIDATE_HAS_LEFT, BOOL, "LEFT", IN_DETAIL(IN_WIDE), NO_API) \
	X(CANDIDATE_SLOTS_USED, NUMBER, "SLOTS USED", IN_DETAIL(IN_JSON), \
	  API("slots_used", "Slots in use", .required = true, .parts = PART_CANDIDATE)) \
	X(CANDIDATE_SLOTS_TOTAL, NUMBER, "SLOTS TOTAL", IN_DETAIL(IN_JSON), \
	  API("slots_total", "Slots offered", .required = true, .parts = PART_CANDIDATE)) \
	X(CANDIDATE_LOAD_TEXT, TEXT, "LOAD", IN_DETAIL(IN_TABLE), NO_API) \
	X(CANDIDATE_LOAD, NUMBER, "LOAD PERCENT", IN_DETAIL(IN_JSON), \
	  API("load_percent", "Of its scarcest resource", .required = true, \
	      .parts = PART_CANDIDATE)) \
	X(CANDIDATE_PRIORITY, NUMBER, "PRIORITY", IN_DETAIL(IN_TABLE), \
	  API("priority", "Within the group", .parts = PART_CANDIDATE))
enum worker_column { WORKER_COLUMNS(COLUMN_ENUM) };
extern const struct column worker_columns[];
extern const struct column_view worker_view, candidate_view;

/* RPC_GROUPS */
#define GROUP_COLUMNS(X) \
	X(GROUP_NAME, TEXT, "NAME", IN_TABLE, API("name", "Its name", .required = true)) \
	X(GROUP_POLICY, TEXT, "POLICY", IN_TABLE, \
	  API("policy", "How a worker is chosen", .required = true, .choices = group_policy_names)) \
	X(GROUP_CONSTRAINTS, TEXTS, "CONSTRAINTS", IN_JSON, \
	  API("constraints", "The labels that select its workers")) \
	X(GROUP_MEMBERS, SUMMARY, "MEMBERS", IN_TABLE, \
	  API("members", "Its listed workers", .list = true, .schema = &member_schema, \
	      .compute = zip_members)) \
	X(GROUP_MEMBER_NAMES, TEXTS, "MEMBER NAMES", IN_JSON, API_SOURCE("member_names")) \
	X(GROUP_MEMBER_PRIORITIES, NUMBERS, "MEMBER PRIORITIES", IN_JSON, \
	  API_SOURCE("member_priorities")) \
	X(GROUP_WORKERS, NUMBER, "WORKERS", IN_TABLE, \
	  API("workers", "Workers that belong to it now", .required = true)) \
	X(GROUP_ACTIVE_JOBS, NUMBER, "ACTIVE", IN_TABLE, \
	  API("active_jobs", "Jobs running in it", .required = true)) \
	X(GROUP_MAX_ACTIVE, NUMBER, "MOST", IN_TABLE, API("max_active", "The limit on those")) \
	X(GROUP_LAST_SELECTED, TEXT, "LAST TURN", IN_WIDE, NO_API) \
	X(GROUP_PACKS_GPUS, BOOL, "PACKS GPUS", IN_WIDE, \
	  API("packs_gpus", "It keeps GPUs free: with pack-gpus, and in `all` until a policy is set")) \
	X(GROUP_WAITING_SLOTS, NUMBER, "WAITING SLOTS", IN_WIDE, \
	  API("waiting_slots", "What its queued jobs would take now, given enough workers")) \
	X(GROUP_WAITING_CPU, NUMBER, "WAITING CPU PERCENT", IN_JSON, \
	  API("waiting_cpu_percent", "The same for CPU, at 100 per core")) \
	X(GROUP_WAITING_MEMORY, NUMBER, "WAITING MEMORY BYTES", IN_JSON, \
	  API("waiting_memory_bytes", "The same for memory")) \
	X(GROUP_WAITING_GPUS, NUMBER, "WAITING GPUS", IN_JSON, API("waiting_gpus", "The same for GPUs"))
enum group_column { GROUP_COLUMNS(COLUMN_ENUM) };
extern const struct column group_columns[];
extern const struct column_view group_view;

/* RPC_JOB_STATS has a row for each interval, oldest first. The last is in progress: it has the
 * current queue depth, and is the only one that counts workers and slots. */
#define STATS_COLUMNS(X) \
	X(STATS_TIME, TIME, "time", IN_TABLE, \
	  API("time", "Of the interval", .required = true, .parts = PART_SAMPLE)) \
	X(STATS_WAITING, NUMBER, "waiting", IN_TABLE, \
	  API("waiting", "Jobs that neither run nor have ended", .required = true, \
	      .parts = PART_QUEUE_DEPTH)) \
	X(STATS_QUEUED, NUMBER, "queued", IN_TABLE, \
	  API("queued", "Those of them that wait only for a slot", .required = true, \
	      .parts = PART_QUEUE_DEPTH)) \
	X(STATS_RUNNING, NUMBER, "running", IN_TABLE, \
	  API("running", "Jobs that use a slot on a worker", .required = true, \
	      .parts = PART_QUEUE_DEPTH)) \
	X(STATS_ENDED, NUMBER, "ended", IN_TABLE, \
	  API("ended", "Jobs in the history", .required = true)) \
	X(STATS_SUBMITTED, NUMBER, "submitted", IN_TABLE, \
	  API("submitted", "Jobs submitted in it", .required = true, .parts = PART_SAMPLE)) \
	X(STATS_SUCCEEDED, NUMBER, "succeeded", IN_TABLE, \
	  API("succeeded", "Jobs that succeeded in it", .required = true, .parts = PART_SAMPLE)) \
	X(STATS_FAILED, NUMBER, "failed", IN_TABLE, \
	  API("failed", "Jobs that failed in it", .required = true, .parts = PART_SAMPLE)) \
	X(STATS_WORKERS, NUMBER, "workers", IN_TABLE, \
	  API("workers", "Registered workers", .required = true)) \
	X(STATS_CONNECTED, NUMBER, "workers_connected", IN_TABLE, \
	  API("workers_connected", "Connected workers", .required = true)) \
	X(STATS_SLOTS_USED, NUMBER, "slots_used", IN_TABLE, \
	  API("slots_used", "Slots in use", .required = true)) \
	X(STATS_SLOTS_TOTAL, NUMBER, "slots_total", IN_TABLE, \
	  API("slots_total", "Slots offered", .required = true)) \
	X(STATS_INTERVAL_MS, NUMBER, "interval_ms", IN_TABLE, \
	  API("interval_ms", "The time between samples", .required = true))
enum stats_column { STATS_COLUMNS(COLUMN_ENUM) };
extern const struct column stats_columns[];
extern const struct column_view stats_view;

/* clang-format on */
