/* The record `running`, which stores the clock of sched/director/control/role/running_time.h. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

struct running_time_record {
	uint64_t time_us;
};

MUST_USE enum err running_time_record_encode(const struct running_time_record *record,
					     struct buffer *out);
MUST_USE enum err running_time_record_decode(struct bytes value, struct running_time_record *out);
