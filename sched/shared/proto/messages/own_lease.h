/* A job's own lease replaces its worker's for the job's attempts.
 *
 *     request       SIGTERM  SIGKILL   the director gives the attempt up
 *        |-------------|--------|-------|
 *        0            3/4 L     L    1.1 L + 200 ms after its grant
 *
 * It counts from the worker's last request that the director has granted, so it needs no messages of
 * its own. The worker asks more often while it holds such an attempt. The attempt gets no grace for its
 * age, and none of the worker's restart grace. Only an extension (lease_terms.h) prolongs it, because
 * that ends as soon as the restart is over. A stopped machine may never return, and the job cannot move
 * meanwhile, so the director gives such attempts a shorter extension than the others. */
#pragma once

#include <stdint.h>

/* From SIGTERM to the lease's end, unless kill_after is shorter. */
static inline uint32_t own_lease_notice_ms(uint32_t lease_ms)
{
	return lease_ms / 4;
}

/* So five eighths of the lease remain for a failover. */
static inline uint64_t own_lease_renewal_us(uint32_t lease_ms)
{
	return lease_ms * UINT64_C(1000) / 8;
}

/* What the keeper and the agent must know about an attempt, also after the agent's restart. */
struct own_lease {
	uint32_t ms; /* 0 if the attempt has its worker's lease */
	bool is_always;
};

#define FIELDS_OWN_LEASE(member) FIELD_U32(member.ms), FIELD_BOOL(member.is_always)
