/* The record that bounds the grace of all attempts
 * (sched/director/control/workers/outage_grace.h). */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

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
