/* When the lease of a running attempt ends. The keeper enforces that, and the agent tells the operator.
 * All times are CLOCK_BOOTTIME, or 0. */
#pragma once

#include <stdint.h>

#include "core/base/minmax.h"
#include "sched/shared/proto/messages/lease_terms.h"
#include "sched/shared/proto/messages/own_lease.h"

struct attempt_lease {
	struct own_lease own;
	uint64_t renewed_us; /* when the worker sent its last request that was granted */
	uint64_t worker_expires_us;
	uint32_t worker_lease_ms;
	uint64_t grace_until_us, extended_until_us; /* see lease_terms.h */
};

/* Neither a grace nor an extension lets an attempt start. */
static inline uint64_t attempt_lease_start_deadline_us(struct attempt_lease lease)
{
	if (lease.own.ms == 0)
		return lease.worker_expires_us;
	return lease.renewed_us == 0 ? 0 : lease.renewed_us + lease.own.ms * UINT64_C(1000);
}

static inline uint64_t attempt_lease_expiry_us(struct attempt_lease lease)
{
	const uint64_t grace_until_us = lease.own.ms == 0 ? lease.grace_until_us : 0;

	return max_u64(attempt_lease_start_deadline_us(lease),
		       max_u64(grace_until_us, lease.extended_until_us));
}

/* When to send SIGTERM so that `kill_after_ms` ends as the lease expires. It is never sent more than half
 * of the worker's lease early, or a quarter of the attempt's own. */
static inline uint64_t attempt_lease_sigterm_us(struct attempt_lease lease, uint32_t kill_after_ms)
{
	const uint64_t longest_us = lease.own.ms > 0
					    ? own_lease_notice_ms(lease.own.ms) * UINT64_C(1000)
					    : lease.worker_lease_ms * UINT64_C(1000) / 2;
	const uint64_t lead_us = min_u64(kill_after_ms * UINT64_C(1000), longest_us);
	const uint64_t expiry_us = attempt_lease_expiry_us(lease);

	return expiry_us - min_u64(expiry_us, lead_us);
}

/* The extension that `terms` give to an attempt that they list. */
static inline uint64_t attempt_lease_extension_us(struct own_lease own,
						  const struct lease_terms *terms)
{
	return (own.ms > 0 ? terms->own_extension_ms : terms->extension_ms) * UINT64_C(1000);
}
