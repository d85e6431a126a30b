/* The record `fence`, which has the highest fence of any attempt (sched/director/control/jobs/fences.h). */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

struct fence_record {
	uint64_t highest;
};

MUST_USE enum err fence_record_encode(const struct fence_record *record, struct buffer *out);
MUST_USE enum err fence_record_decode(struct bytes value, struct fence_record *out);
