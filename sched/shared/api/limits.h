/* The requests and the listing of owners' limits, and the record of an owner's recent use. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/auth/owner_limits.h"

/* RPC_LIMITS. Without either, it lists the defaults and every owner with limits, jobs or use. */
struct limits_request {
	char owner[OWNER_KEY_MAX + 1]; /* as typed, or LIMITS_DEFAULT_OWNER */
	bool for_caller;
};

/* RPC_LIMIT_SET */
struct limit_set_request {
	char owner[OWNER_KEY_MAX + 1];
	bool replace; /* remove the owner's limits first */
	struct owner_limits change;
};

/* Stored under `share/KEY` while fair share is on. */
struct share_record {
	uint64_t use_us;   /* of the whole cluster, decayed until saved_us */
	uint64_t saved_us; /* wall clock */
};

MUST_USE enum err limits_request_encode(const struct limits_request *request, struct buffer *out);
MUST_USE enum err limits_request_decode(struct bytes body, struct limits_request *out);
MUST_USE enum err limit_set_request_encode(const struct limit_set_request *request,
					   struct buffer *out);
MUST_USE enum err limit_set_request_decode(struct bytes body, struct limit_set_request *out);
MUST_USE enum err share_record_encode(const struct share_record *record, struct buffer *out);
MUST_USE enum err share_record_decode(struct bytes value, struct share_record *out);

/* clang-format off */

/* RPC_LIMITS. The limits are those in force, and nil if there is none. */
#define QUOTA_COLUMNS(X) \
	X(QUOTA_OWNER, TEXT, "OWNER", IN_TABLE, \
	  API("owner", "For display; `default` for the defaults", .required = true)) \
	X(QUOTA_KEY, TEXT, "KEY", IN_WIDE, \
	  API("key", "Names the owner unambiguously, such as account:alice", .required = true)) \
	X(QUOTA_RUNNING_TEXT, TEXT, "RUNNING", IN_TABLE, NO_API) \
	X(QUOTA_QUEUED_TEXT, TEXT, "QUEUED", IN_TABLE, NO_API) \
	X(QUOTA_CPU_TEXT, TEXT, "CPU", IN_TABLE, NO_API) \
	X(QUOTA_MEMORY_TEXT, TEXT, "MEMORY", IN_TABLE, NO_API) \
	X(QUOTA_RESOURCES_TEXT, TEXT, "RESOURCES", IN_TABLE, NO_API) \
	X(QUOTA_SHARE_TEXT, TEXT, "SHARE", IN_TABLE, NO_API) \
	X(QUOTA_USE_TEXT, TEXT, "USE", IN_TABLE, NO_API) \
	X(QUOTA_OTHER_TEXT, TEXT, "OTHER LIMITS", IN_TABLE, NO_API) \
	X(QUOTA_OWN_TEXT, TEXT, "OWN LIMITS", IN_WIDE, NO_API) \
	X(QUOTA_OWN, TEXTS, "OWN NAMES", IN_JSON, \
	  API("own", "The limits and resources that are set here, and do not come from the defaults")) \
	X(QUOTA_RUNNING, NUMBER, "RUNNING LIMIT", IN_JSON, API("running", "The limit on running jobs")) \
	X(QUOTA_QUEUED, NUMBER, "QUEUED LIMIT", IN_JSON, API("queued", "The limit on waiting jobs")) \
	X(QUOTA_CPU, NUMBER, "CPU PERCENT LIMIT", IN_JSON, \
	  API("cpu_percent", "The limit on reserved CPU; 100 per core")) \
	X(QUOTA_MEMORY, NUMBER, "MEMORY BYTES LIMIT", IN_JSON, \
	  API("memory_bytes", "The limit on reserved memory")) \
	X(QUOTA_PRIORITY, NUMBER, "PRIORITY LIMIT", IN_JSON, API("priority", "The highest priority")) \
	X(QUOTA_STORED_FILES, NUMBER, "STORED FILES BYTES LIMIT", IN_JSON, \
	  API("stored_files_bytes", "The limit on files in the cluster's file store")) \
	X(QUOTA_DEFAULT_TIMEOUT, NUMBER, "DEFAULT TIMEOUT MS", IN_JSON, \
	  API("default_timeout_ms", "For jobs without a timeout")) \
	X(QUOTA_MAX_TIMEOUT, NUMBER, "MAX TIMEOUT MS", IN_JSON, \
	  API("max_timeout_ms", "The longest timeout")) \
	X(QUOTA_WEIGHT, NUMBER, "WEIGHT", IN_JSON, API("weight", "In fair share", .required = true)) \
	X(QUOTA_FAIR_SHARE, BOOL, "FAIR SHARE", IN_JSON, \
	  API("fair_share", "Fair share is on", .required = true)) \
	X(QUOTA_HALF_LIFE, NUMBER, "HALF LIFE MS", IN_JSON, \
	  API("half_life_ms", "Of past use; null while fair share is off")) \
	X(QUOTA_RESOURCES, COUNTS, "RESOURCE LIMITS", IN_JSON, \
	  API("resources", "The limit on each named resource")) \
	X(QUOTA_RUNNING_USED, NUMBER, "RUNNING USED", IN_JSON, \
	  API("running_used", "Jobs, array elements and parallel steps; null for the defaults")) \
	X(QUOTA_QUEUED_USED, NUMBER, "QUEUED USED", IN_JSON, \
	  API("queued_used", "Waiting jobs; an array is one")) \
	X(QUOTA_CPU_USED, NUMBER, "CPU PERCENT USED", IN_JSON, \
	  API("cpu_percent_used", "Reserved by the running jobs")) \
	X(QUOTA_MEMORY_USED, NUMBER, "MEMORY BYTES USED", IN_JSON, \
	  API("memory_bytes_used", "Reserved by the running jobs")) \
	X(QUOTA_RESOURCES_USED, COUNTS, "RESOURCES USED", IN_JSON, \
	  API("resources_used", "Reserved by the running jobs")) \
	X(QUOTA_SHARE, NUMBER, "SHARE PERMILLE", IN_JSON, \
	  API("share_permille", "Its part of the weights of the owners with jobs or recent use")) \
	X(QUOTA_USE, NUMBER, "USE PERMILLE", IN_JSON, \
	  API("use_permille", "Its part of all recent use; null while fair share is off")) \
	X(QUOTA_DEFAULT_MEMORY, NUMBER, "DEFAULT MEMORY BYTES", IN_JSON, \
	  API("default_memory_bytes", "For jobs without a memory limit"))
enum quota_column { QUOTA_COLUMNS(COLUMN_ENUM) };
extern const struct column quota_columns[];
extern const struct column_view quota_view;

/* clang-format on */
