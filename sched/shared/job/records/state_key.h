/* Keys of the replicated state. The prefix of a key identifies the kind of its record:
 *
 *     job/ID          sched/shared/job/records/codec.h
 *     worker/ID       sched/shared/job/records/worker_record.h
 *     scheduler/ID    sched/director/control/workers/scheduler_records.h
 *     removed/ID      sched/director/control/workers/removals.h
 *     drain/NAME      sched/shared/job/records/worker_record.h
 *     key/KEY         sched/shared/job/spec/idempotency.h
 *     lines/ID+N      sched/shared/job/arrays/lines.h
 *     copy/ID+STEP    sched/shared/job/records/result_copy.h
 *     service/NAME    sched/shared/job/file/service.h
 *     calendar/NAME   sched/shared/calendar/calendar.h, as is fired/NAME
 *     manual/NAME     sched/director/control/services/calendar_overlap.h
 *     failed/NAME     sched/director/control/services/calendar_failures.h
 *     streak/NAME     sched/director/control/services/service_failures.h
 *     event/N, events sched/director/control/jobs/event_log.h
 *     group/NAME      sched/shared/api/groups.h
 *     window/NAME     sched/shared/api/windows.h
 *     limit/OWNER     sched/shared/auth/owner_limits.h
 *     share/OWNER     sched/shared/api/limits.h
 *     pause/...       sched/director/model/failure_streak.h
 *     turn/NAME       id of the worker last selected in a group; `turn` for the group `all`
 *     role, held      sched/director/model/role_codec.h
 *     audit/STAMP     sched/director/model/audit.h
 *     user/NAME       sched/shared/auth/records.h, as is token/HASH
 *     invite/NAME     sched/shared/auth/invite_record.h
 *     certified/ID    sched/shared/auth/certified_record.h
 *     identity/...    sched/shared/auth/account_records.h
 *     usage/...       sched/director/model/usage_record.h
 *     trust           core/proto/trust_bundle.h
 *     numbers         sched/shared/job/records/job_number.h
 *     grace, served   sched/shared/job/records/grace_record.h
 *     running         sched/shared/job/records/running_time_record.h
 *     policy          sched/shared/api/policy.h
 *     fence           sched/shared/job/records/fence_record.h
 *     level           sched/shared/state/schema_version.h
 *
 * An ID is 16 raw bytes. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/state/kv.h"

#define STATE_KEY_MAX (8u + JOB_KEY_MAX)
struct state_key {
	uint8_t data[STATE_KEY_MAX];
	size_t len;
};

enum state_kind {
	STATE_OTHER,
	STATE_JOB,
	STATE_WORKER,
	STATE_IDEMPOTENCY,
	STATE_ROUND_ROBIN,
	STATE_SCHEMA_VERSION,
	STATE_ROLE,
	STATE_HELD,
	STATE_AUDIT,
	STATE_LIMIT,
	STATE_SHARE,
	STATE_PAUSE,
	STATE_GROUP,
	STATE_GROUP_ROUND_ROBIN,
	STATE_SERVICE,
	STATE_CALENDAR,
	STATE_FIRED,
	STATE_MANUAL_RUN,
	STATE_USER,
	STATE_TOKEN,
	STATE_INVITE,
	STATE_USAGE,
	STATE_LINES,
	STATE_TRUST,
	STATE_CERTIFIED,
	STATE_RESULT_COPY,
	STATE_IDENTITY,
	STATE_NUMBERS,
	STATE_GRACE,
	STATE_EVENT,
	STATE_EVENT_HEAD,
	STATE_CALENDAR_FAILED,
	STATE_REMOVAL,
	STATE_SCHEDULER,
	STATE_DRAIN,
	STATE_SERVICE_STREAK,
	STATE_WINDOW,
	STATE_SERVED,
	STATE_RUNNING_TIME,
	STATE_POLICY,
	STATE_FENCE,
	STATE_KIND_COUNT,
};

struct state_key state_key_job(struct id job);
struct state_key state_key_worker(struct id worker);
struct state_key state_key_scheduler(struct id node);
struct state_key state_key_removal(struct id node);
struct state_key state_key_certified(struct id node);
struct state_key state_key_idempotency(const char *key);
/* Pass "" for the group `all`. */
struct state_key state_key_round_robin(const char *group);
struct state_key state_key_role(void);
struct state_key state_key_held(void);
struct state_key state_key_token(const uint8_t hash[32]);
/* For the logs, STATE_AUDIT and STATE_EVENT. Their positions start above 0. */
struct state_key state_key_at(enum state_kind kind, uint64_t position);
/* Decode the part of such a key after its prefix. */
uint64_t state_key_position(struct bytes name);
/* For kinds whose prefix is followed by a name. */
struct state_key state_key_named(enum state_kind kind, const char *name);
struct bytes state_key_bytes(const struct state_key *key);
/* Returns false if there is no such record. `value` borrows from the map. */
bool state_find(const struct kv *map, struct state_key key, struct bytes *value);
/* Find a log's record after `position`, and advance that. Returns false at the end. */
bool state_log_next(const struct kv *map, enum state_kind kind, uint64_t *position,
		    struct bytes *value);
/* Pass the prefix to kv_next to start iterating over the records of a kind. */
struct bytes state_key_prefix(enum state_kind kind);
/* Classify `key` and set `name` to the part after the prefix. Returns STATE_OTHER for an unknown or
 * malformed key. */
enum state_kind state_key_kind(struct bytes key, struct bytes *name);
/* Find the first key of an unknown kind; false if there is none. Examines only one key of each
 * known kind. */
bool state_key_find_unknown(const struct kv *map, struct bytes *key);
