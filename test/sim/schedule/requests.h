/* Encodes the arguments of the requests that set up a workload. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "test/sim/schedule/workload.h"

#define FIRST_UID     1000u
#define KILL_AFTER_US (2 * SECOND_US)

/* Workers are numbered from 0, and named w0, w1 and so on. */
static inline struct id node_id(uint32_t node)
{
	return (struct id){{1, (uint8_t)(node >> 8), (uint8_t)node}};
}

/* RPC_SUBMIT, for the job or the array that begins at `first`. */
void request_submit(const struct workload *workload, uint32_t first, struct buffer *out);
/* RPC_GROUP_SET */
void request_group(const struct workload *workload, uint32_t group, struct buffer *out);
/* RPC_WINDOW_CHANGE. The run begins at `wall_base_us`. */
void request_window(const struct workload *workload, uint32_t window, uint64_t wall_base_us,
		    struct buffer *out);
/* RPC_LIMIT_SET */
void request_limits(const struct workload *workload, uint32_t owner, struct buffer *out);
void request_fair_share(struct buffer *out);
/* A new limit for an owner who has no jobs. */
void request_unused_limit(uint32_t value, struct buffer *out);
