/* The audit log of operator actions. Records are keyed by big-endian position, in the order of
 * their commits. At AUDIT_MAX, the batch that adds a record also deletes the oldest.
 *
 * A position is the record's time, unless the log has a later position from a clock that was ahead.
 * The record then takes the next position, and holds its time.
 *
 *     audit/POSITION   [uid, node that received the request, action, text, optional owner and time] */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/state/kv.h"

struct audit_record {
	uint32_t uid;
	struct id node;
	char action[AUDIT_ACTION_MAX];
	char text[AUDIT_TEXT_MAX];
	char owner[NAME_MAX_LEN + 1]; /* the user or token that acted; empty for a local user */
	uint64_t time_us;             /* 0 if the position is the time */
};

MUST_USE enum err audit_record_encode(const struct audit_record *record, struct buffer *out);
MUST_USE enum err audit_record_decode(struct bytes encoded, struct audit_record *out);

struct state_key audit_key(uint64_t position);
uint64_t audit_record_time_us(const struct audit_record *record, uint64_t position);
/* The highest position in the map, or `known` if none is higher. */
uint64_t audit_last_position(const struct kv *map, uint64_t known);
/* The position for a record of `time_us` that follows `last`. Sets the record's time if needed. */
uint64_t audit_place(struct audit_record *record, uint64_t time_us, uint64_t last);
/* Whether the log has a record of exactly this time, or may have evicted it. */
bool audit_may_have_recorded(const struct kv *map, uint64_t time_us);
/* Returns true, with the oldest record's key, if the log is full. */
bool audit_find_evictable(const struct kv *map, struct bytes *key);
