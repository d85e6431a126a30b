/* Director API for what jobs and workers use: usage totals, attempts and current load. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/auth/owner.h"

/* --- RPC_USAGE: [by, owner]. The query's since_us, until_us, worker and array apply too --- */

enum usage_grouping { USAGE_BY_DAY = 1, USAGE_BY_OWNER = 2, USAGE_BY_WORKER = 4 };

struct usage_request {
	uint32_t by;                   /* enum usage_grouping bits; 0 for one total */
	char owner[OWNER_KEY_MAX + 1]; /* as owner_parse() takes it; empty for all */
};

MUST_USE enum err usage_request_encode(const struct usage_request *request, struct buffer *out);
MUST_USE enum err usage_request_decode(struct bytes body, struct usage_request *out);

#define USAGE_BY_RULE "day, owner or worker, several of them with commas between, or total"
/* Add the bits of a list such as `owner,day`. Returns false if it breaks USAGE_BY_RULE. */
bool usage_grouping_parse(const char *text, uint32_t *by);

/* clang-format off */

/* The director shows the first four only where they apply. */
#define USAGE_COLUMNS(X) \
	X(USAGE_DAY, DATE, "DAY", IN_TABLE, \
	  API("day", "The first day, as YYYY-MM-DD in UTC; null unless grouped by day")) \
	X(USAGE_DAYS, NUMBER, "DAYS", IN_TABLE, \
	  API("days", "1, or a month's length if only monthly totals are left")) \
	X(USAGE_OWNER, TEXT, "OWNER", IN_TABLE, \
	  API("owner", "Null unless grouped by owner, and where that is no longer known")) \
	X(USAGE_WORKER, TEXT, "WORKER", IN_TABLE, \
	  API("worker", "Null unless grouped by worker, and where that is no longer known")) \
	X(USAGE_JOBS, NUMBER, "JOBS", IN_TABLE, \
	  API("jobs", "Jobs and array elements, at their first attempt", .required = true)) \
	X(USAGE_ATTEMPTS, NUMBER, "ATTEMPTS", IN_TABLE, \
	  API("attempts", "Attempts that ran; each step is one", .required = true)) \
	X(USAGE_WAIT_H, DECIMAL, "WAIT H", IN_TABLE, NO_API) \
	X(USAGE_RUN_H, DECIMAL, "RUN H", IN_TABLE, NO_API) \
	X(USAGE_RESERVED_CPU_H, DECIMAL, "RESERVED CPU H", IN_TABLE, NO_API) \
	X(USAGE_USED_CPU_H, DECIMAL, "USED CPU H", IN_TABLE, NO_API) \
	X(USAGE_RESERVED_GIB_H, DECIMAL, "RESERVED GIB H", IN_TABLE, NO_API) \
	X(USAGE_USED_GIB_H, DECIMAL, "USED GIB H", IN_TABLE, NO_API) \
	X(USAGE_RESERVED_GPU_H, DECIMAL, "RESERVED GPU H", IN_TABLE, NO_API) \
	X(USAGE_WAIT_MS, NUMBER, "WAIT MS", IN_CLIENT, \
	  API("wait_ms", "From when the jobs could start until they did", .required = true)) \
	X(USAGE_RUN_MS, NUMBER, "RUN MS", IN_CLIENT, \
	  API("run_ms", "The duration of the attempts", .required = true)) \
	X(USAGE_RESERVED_CPU_MS, NUMBER, "RESERVED CPU MS", IN_CLIENT, \
	  API("reserved_cpu_ms", "Reserved cores times duration", .required = true)) \
	X(USAGE_USED_CPU_MS, NUMBER, "USED CPU MS", IN_CLIENT, \
	  API("used_cpu_ms", "Measured CPU time", .required = true)) \
	X(USAGE_RESERVED_MIB_S, NUMBER, "RESERVED MIB S", IN_CLIENT, \
	  API("reserved_memory_mib_s", "Reserved memory times duration", .required = true)) \
	X(USAGE_USED_MIB_S, NUMBER, "USED MIB S", IN_CLIENT, \
	  API("used_memory_mib_s", "Peak memory times duration", .required = true)) \
	X(USAGE_RESERVED_GPU_MS, NUMBER, "RESERVED GPU MS", IN_CLIENT, \
	  API("reserved_gpu_ms", "Reserved GPUs times duration", .required = true))
enum usage_column { USAGE_COLUMNS(COLUMN_ENUM) USAGE_COLUMN_COUNT };
extern const struct column usage_columns[];
extern const struct column_view usage_view;

/* RPC_JOB_ATTEMPTS */
#define ATTEMPT_COLUMNS(X) \
	X(ATTEMPT_COLUMN_NUMBER, NUMBER, "ATTEMPT", IN_TABLE, \
	  API("attempt", "Its number; consecutive steps can share one", .required = true)) \
	X(ATTEMPT_COLUMN_STEP, NUMBER, "STEP", IN_TABLE, \
	  API("step", "The step that it ran, from 1", .required = true)) \
	X(ATTEMPT_COLUMN_WORKER, TEXT, "WORKER", IN_TABLE, \
	  API("worker", "Its worker's name, or the id if that was removed", .required = true)) \
	X(ATTEMPT_COLUMN_STARTED, TIME, "BEGAN", IN_TABLE, \
	  API("started_at", "When it started, or else when it was assigned")) \
	X(ATTEMPT_COLUMN_ENDED, TIME, "ENDED", IN_TABLE, API("ended_at", "Null while it runs")) \
	X(ATTEMPT_COLUMN_DURATION, DURATION, "TOOK", IN_TABLE, \
	  API("duration_ms", "Null while it runs")) \
	X(ATTEMPT_COLUMN_CAUSE, TEXT, "CAUSE", IN_TABLE, \
	  API("cause", "Why it ended; null while it runs", .choices = attempt_cause_names)) \
	X(ATTEMPT_COLUMN_EXIT_CODE, NUMBER, "CODE", IN_TABLE, \
	  API("exit_code", "Null unless its command has ended")) \
	X(ATTEMPT_COLUMN_WORKER_ID, TEXT, "WORKER ID", IN_JSON, \
	  API("worker_id", "The node id of its worker", .required = true)) \
	X(ATTEMPT_COLUMN_NOTE, TEXT, "NOTE", IN_JSON, \
	  API("note", "Null unless it succeeded, and the job has then failed for a missing output"))
enum attempt_column { ATTEMPT_COLUMNS(COLUMN_ENUM) };
extern const struct column attempt_columns[];
extern const struct column_view attempt_view;

/* RPC_WORKER_LOAD */
#define LOAD_COLUMNS(X) \
	X(LOAD_ID, TEXT, "ID", IN_TABLE, API("id", "The worker's node id", .required = true)) \
	X(LOAD_NAME, TEXT, "NAME", IN_TABLE, API("name", "The worker's name", .required = true)) \
	X(LOAD_CPU, NUMBER, "CPU PERCENT", IN_TABLE, \
	  API("cpu_percent", "Of all the machine's CPUs, 0 to 100; null until it is reported")) \
	X(LOAD_MEMORY, NUMBER, "MEMORY PERCENT", IN_TABLE, \
	  API("memory_percent", "Of the machine's memory, without caches; null until then"))
enum load_column { LOAD_COLUMNS(COLUMN_ENUM) };
extern const struct column load_columns[];
extern const struct column_view load_view;

/* clang-format on */
