/* The audit log of operator actions. Records are keyed by big-endian stamp, so key order is time
 * order. At AUDIT_MAX, the batch that adds a record also deletes the oldest.
 *
 *     audit/STAMP   [uid, node that received the request, action, text, optional owner] */
#ifndef SCHED_DIRECTOR_MODEL_AUDIT_H
#define SCHED_DIRECTOR_MODEL_AUDIT_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/job/state_key.h"
#include "sched/state/kv.h"

struct audit_record {
	uint32_t uid;
	struct id node;
	char action[AUDIT_ACTION_MAX];
	char text[AUDIT_TEXT_MAX];
	char owner[NAME_MAX_LEN + 1]; /* the user or token that acted; empty for a local user */
};

MUST_USE enum err audit_record_encode(const struct audit_record *record, struct buffer *out);
MUST_USE enum err audit_record_decode(struct bytes encoded, struct audit_record *out);

struct state_key audit_key(uint64_t stamp_us);
/* Decode the part of a key after its prefix. */
uint64_t audit_stamp(struct bytes name);
/* Returns true, with the oldest record's key, if the log is full. */
bool audit_find_evictable(const struct kv *map, struct bytes *key);

#endif
