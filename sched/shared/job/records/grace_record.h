/* The two records about the leases of all attempts: `grace` bounds their grace
 * (sched/director/control/workers/outage_grace.h), and `served` their last grant (lease_history.h). */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"

struct grace_terms {
	uint64_t horizon_us; /* wall clock */
	uint32_t max_ms;
};

struct grace_record {
	struct grace_terms terms;
	uint64_t generation; /* of the store, when it was written */
};

MUST_USE enum err grace_record_encode(const struct grace_record *record, struct buffer *out);
MUST_USE enum err grace_record_decode(struct bytes value, struct grace_record *out);

#define UNSERVED_MAX 1024u

struct unserved_worker {
	struct id id;
	uint64_t wall_us;
};

struct served_record {
	uint64_t wall_us;
	struct unserved_worker unserved[UNSERVED_MAX];
	uint32_t unserved_count;
};

MUST_USE enum err served_record_encode(const struct served_record *record, struct buffer *out);
MUST_USE enum err served_record_decode(struct bytes value, struct served_record *out);
