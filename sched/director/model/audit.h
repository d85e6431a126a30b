/* The audit: what a person moved, where, and when. One row for each, under its stamp, so that they stand in order; beyond
 * AUDIT_MAX the oldest goes with the batch that brings the newest.
 *
 *     audit/ + stamp, big-endian   [uid, node that was asked, what, text] */
#ifndef SCHED_DIRECTOR_MODEL_AUDIT_H
#define SCHED_DIRECTOR_MODEL_AUDIT_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/proto/listing.h"
#include "sched/job/state_key.h"
#include "sched/state/kv.h"

struct audit_record {
	uint32_t uid;
	struct id node;
	char action[AUDIT_ACTION_MAX];
	char text[AUDIT_TEXT_MAX];
};

MUST_USE enum err audit_record_encode(const struct audit_record *record, struct buffer *out);
MUST_USE enum err audit_record_decode(struct bytes encoded, struct audit_record *out);

struct state_key audit_key(uint64_t stamp_us);
/* The stamp behind the prefix of such a key. */
uint64_t audit_stamp(struct bytes name);
/* The key of the oldest row, when one more would be too many: false, none has to go. */
bool audit_find_evictable(const struct kv *map, struct bytes *key);

/* `limit` 0: all. Rows that can not be read are left out. */
void audit_write_listing(const struct kv *map, uint32_t limit, struct listing_builder *listing);

/* Moved; include these directly. */
extern const char *const audit_columns[];

#endif
